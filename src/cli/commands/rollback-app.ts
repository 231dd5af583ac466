/**
 * `apps rollback`: the leader chooses an earlier release of an app and publishes it, and the command waits
 * for the members.
 */

import { InvalidArgumentError, Option } from 'commander';
import type { AnswerOf } from '../../daemon/methods/index.ts';
import { paramOfApp } from '../../node/protocol/index.ts';
import { releaseDigits, releaseName, releaseTitle } from '../../support/text/index.ts';
import { levelText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { type Output, safeSentence, showNotes } from '../output.ts';
import { addPublishOptions, type PublishCommandOptions } from '../publish-options.ts';
import { goBack } from '../releases/going-back.ts';
import { withReleaseOutcome } from '../releases/release-outcome.ts';
import { finishChange } from '../rollouts/finish-publish.ts';
import { levelOption } from './params.ts';

interface RollbackOptions extends PublishCommandOptions {
  readonly to?: number | string;
  readonly on?: string;
  readonly onAll?: true;
}

export function addRollbackCommand(apps: CtlCommand, run: Run): void {
  const command = apps
    .command('rollback')
    .description('go back to the last good release of an app, and wait until it runs (leader only)')
    .argument('<app>')
    .option('--to <release>', 'this release, as `history APP` lists it', releaseIn)
    .addOption(levelOption('for this member or group (default: where the app is set)'))
    .addOption(new Option('--on-all', 'for the whole grove').conflicts('on'))
    .option('--dry-run', 'name the release, and publish nothing');
  addPublishOptions(command).examples('shop', 'shop --to 14 --on sites').action(run(rollBack));
}

async function rollBack(context: CommandContext, app: string, options: RollbackOptions): Promise<void> {
  const { to, on, onAll } = options;
  const answer = await goBack(context, options, (publishing) =>
    context.request('/grove/rollback', { app, to, on, on_all: onAll, ...publishing }),
  ).catch((error: unknown) => {
    // The exit code is that of `apps deploy`.
    throw error instanceof CtlError && error.details?.needs_place ? usageError(error.message) : error;
  });
  showChoice(context.output, app, answer);
  const { release, place } = answer;
  const values = [{ name: paramOfApp(app), on: place.member?.fingerprint ?? place.group }];
  await withReleaseOutcome(context, { app, digest: release.digest }, (watched) =>
    finishChange(watched, answer, { ...options, wait: true, values }),
  );
}

function showChoice(output: Output, app: string, chosen: AnswerOf<'/grove/rollback'>): void {
  const { release, replaced, place, passed_over = [] } = chosen;
  const from = replaced && replaced.digest !== release.digest ? ` from ${releaseName(replaced)}` : '';
  const heading = `rollback of ${app} for ${levelText(place)}${from} to ${releaseTitle(release)}:`;
  output.line(safeSentence(heading));
  const notes = passed_over.map(({ text }) => text);
  showNotes(output, notes);
}

/** A digest may consist of decimal digits alone, so its length tells it from a version. */
function releaseIn(text: string): number | string {
  if (text.length >= releaseDigits && /^[0-9a-f]+$/i.test(text)) return text.toLowerCase();
  if (/^[1-9][0-9]*$/.test(text)) return Number(text);
  throw new InvalidArgumentError(
    'It must be the number or the digest of a release, as `history APP` lists it.',
  );
}

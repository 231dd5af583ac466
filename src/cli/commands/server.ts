/** `ping`, `status`, `reload`, `audit`, `fingerprint`. */

import { type Command, Option } from 'commander';
import { readNodeFingerprint } from '../../operator/index.ts';
import { spanText, untoldProblems } from '../../text/index.ts';
import type { CommandContext } from '../context.ts';
import { example, type Run } from '../help.ts';
import { dataDirectoryOf, ownKeyFingerprint } from '../local-files.ts';
import { fields, safe, showWarnings, table } from '../output.ts';
import { askRollout } from '../rollout-watch.ts';
import { wholeNumber } from './grove.ts';
import { groveSummary, showProblems } from './grove-text.ts';
import { showSentences } from './rollout.ts';

export function addServerCommands(program: Command, run: Run): void {
  program
    .command('ping')
    .description('check that the node answers')
    .addHelpText('after', example('seedling-ctl ping'))
    .action(run(ping));
  program
    .command('status')
    .description('the state of the grove and of this node, with problems and advice')
    .addHelpText('after', example('seedling-ctl --data-dir /var/lib/seedling status'))
    .action(run(status));
  program
    .command('reload')
    .description(
      'make the node read its config file and its apps directory again, and list the options that need a restart',
    )
    .addHelpText('after', example('seedling-ctl reload'))
    .action(run(reload));
  program
    .command('audit')
    .description('who asked this node for which change, newest first')
    .addOption(new Option('--limit <n>', 'at most this many entries (default: 50)').argParser(wholeNumber))
    .addHelpText('after', example('seedling-ctl audit --limit 200'))
    .action(run(audit));
  program
    .command('fingerprint')
    .description("the node's fingerprint, which an invite names")
    .option('--own', 'the fingerprint of the key that this command line uses with --host')
    .addHelpText('after', example('seedling-ctl fingerprint', 'seedling-ctl fingerprint --own'))
    .action(run(fingerprint));
}

async function ping({ request, output }: CommandContext): Promise<void> {
  output.result(await request('/server/ping'));
  output.line('the node answers');
}

// i[impl ctl.result-last]
/** The sentences about the grove come last, next to the prompt. */
async function status(context: CommandContext): Promise<void> {
  const { request, output } = context;
  const rollout = await askRollout(context);
  const node = await request('/server/status');
  output.result({ ...node, rollout });
  if (output.json) return;
  output.line(
    fields([
      ['node', `${node.hostname}, Grove ${node.version}, up ${spanText(node.uptime_secs * 1_000, 'fine')}`],
      ['fingerprint', node.spki_fingerprint],
      ['listening', node.listen.join(', ')],
      ['connections', node.connections],
      ...groveSummary(node.grove).filter(([, value]) => value !== node.spki_fingerprint),
    ]),
  );
  showProblems(output, {
    ...node.grove,
    problems: untoldProblems(node.grove.problems, rollout.brief?.failures),
  });
  output.line();
  showSentences(output, rollout, 'last');
}

// i[impl ctl.reload]
async function reload({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/server/reload');
  output.result(answer);
  if (output.json) return;
  const { applied, after_restart, apps, refused, warnings } = answer;
  showWarnings(output, warnings);
  if (applied.length + after_restart.length === 0) output.line('no option has changed');
  if (applied.length > 0) output.line(`in force now: ${safe(applied.join(', '))}`);
  if (after_restart.length > 0) output.line(`after a restart of the node: ${safe(after_restart.join(', '))}`);
  if (apps.length > 0) output.line(`definitions applied: ${safe(apps.join(', '), 2_000)}`);
  for (const message of refused) output.note(`${output.style.bad('problem:')} ${safe(message, 2_000)}`);
}

async function audit(
  { request, output }: CommandContext,
  { limit }: { readonly limit?: number },
): Promise<void> {
  const answer = await request('/server/audit', { limit });
  output.result(answer);
  if (output.json) return;
  const rows = answer.map(({ at, actor, user, method, summary }) => {
    return [at, user ?? actor.display, method, summary];
  });
  output.line(table(output.style, ['AT', 'BY', 'WHAT', 'SUMMARY'], rows));
}

/** Needs no running node with --data-dir: the fingerprint outlives the process. */
async function fingerprint(context: CommandContext, options: { readonly own?: true }): Promise<void> {
  const { output, io } = context;
  const found = options.own === true ? ownKeyFingerprint(io.env) : await nodeFingerprint(context);
  output.result({ fingerprint: found });
  output.line(found);
}

async function nodeFingerprint({ options, io, client }: CommandContext): Promise<string> {
  if (options.host !== undefined) return (await client()).fingerprint;
  return readNodeFingerprint(dataDirectoryOf(io, options));
}

/** `ping`, `status`, `reload`, `audit`, `fingerprint`. */

import { askRollout } from '../../deploy/operate/wait/await-change.ts';
import { auditLinesDefault, auditLinesMax, readNodeFingerprint } from '../../node/operator/index.ts';
import { spanText, untoldProblems } from '../../support/text/index.ts';
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { dataDirectoryOf, ownKeyFingerprint } from '../local-files.ts';
import { safe, safeSentence, showFields, shownAsJson, showTable, showWarnings } from '../output.ts';
import { showSentences } from '../rollouts/rollout-sentences.ts';
import { wholeNumber } from './grove.ts';
import { groveSummary, showProblems } from './grove-text.ts';

export function addServerCommands(program: CtlCommand, run: Run): void {
  program.command('ping').description('check that the node answers').examples('').action(run(ping));
  program
    .command('status')
    .description('the state of the grove and of this node, with problems and advice')
    .examples('seedling-ctl --data-dir /var/lib/seedling status')
    .action(run(status));
  program
    .command('reload')
    .description(
      'make the node read its config file and its apps directory again, and list the options that need a restart',
    )
    .examples('')
    .action(run(reload));
  program
    .command('audit')
    .description('who asked this node for which change, newest first')
    .option('--limit <n>', 'at most this many entries (default: 50)', wholeNumber)
    .option('--before <id>', 'only entries that are older than this one', wholeNumber)
    .examples('--limit 200', '--limit 10000')
    .action(run(audit));
  program
    .command('fingerprint')
    .description("the node's fingerprint, which an invite names")
    .option('--own', 'the fingerprint of the key that this command line uses with --host')
    .examples('', '--own')
    .action(run(fingerprint));
}

async function ping({ request, output }: CommandContext): Promise<void> {
  output.result(await request('/server/ping'));
  output.line('the node answers');
}

/** The sentences about the grove come last, next to the prompt. */
async function status(context: CommandContext): Promise<void> {
  const { request, output } = context;
  const rollout = await askRollout(context);
  const node = await request('/server/status');
  if (shownAsJson(output, { ...node, rollout })) return;
  showFields(output, [
    ['node', `${node.hostname}, Grove ${node.version}, up ${spanText(node.uptime_secs * 1_000, 'fine')}`],
    ['fingerprint', node.spki_fingerprint],
    ['listening', node.listen.join(', ')],
    ['connections', node.connections],
    ...groveSummary(node.grove).filter(([, value]) => value !== node.spki_fingerprint),
  ]);
  showProblems(output, {
    ...node.grove,
    problems: untoldProblems(node.grove.problems, rollout.brief?.failures),
  });
  output.line();
  showSentences(output, rollout, 'last');
}

async function reload({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/server/reload');
  if (shownAsJson(output, answer)) return;
  const { applied, after_restart, apps, refused, warnings } = answer;
  showWarnings(output, warnings);
  if (applied.length + after_restart.length === 0) output.line('no option has changed');
  if (applied.length > 0) output.line(`in force now: ${safe(applied.join(', '))}`);
  if (after_restart.length > 0) output.line(`after a restart of the node: ${safe(after_restart.join(', '))}`);
  if (apps.length > 0) output.line(`definitions applied: ${safeSentence(apps.join(', '))}`);
  for (const message of refused) output.note(`${output.style.bad('problem:')} ${safeSentence(message)}`);
}

async function audit(
  { request, output }: CommandContext,
  { limit = auditLinesDefault, before }: { readonly limit?: number; readonly before?: number },
): Promise<void> {
  const page = (most: number, before?: number) =>
    request('/server/audit', { limit: Math.min(most, auditLinesMax), before });
  let answer = await page(limit, before);
  while (limit > auditLinesMax && answer.length < limit) {
    const older = await page(limit - answer.length, answer.at(-1)?.id ?? 0);
    if (older.length === 0) break;
    answer = [...answer, ...older];
  }
  if (shownAsJson(output, answer)) return;
  const rows = answer.map(({ at, actor, user, method, summary }) => [
    at,
    user ?? actor.display,
    method,
    summary,
  ]);
  showTable(output, ['AT', 'BY', 'WHAT', 'SUMMARY'], rows);
  const oldest = answer.at(-1)?.id ?? 1;
  if (answer.length === limit && oldest > 1)
    output.note(`for older entries, add --before ${safe(String(oldest))}`);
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

/** `grove map`, `grove unmap`, `grove mappings`: which params of apps follow the grove. */
import { isOfGrove, sourceText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safe, shownAsJson, showTable } from '../output.ts';

export function addMappingCommands(grove: CtlCommand, run: Run): void {
  grove
    .command('map')
    .description('let an app param on this node follow a param')
    .argument('<app>', 'an app on this node')
    .argument('<app_param>', 'one of its app params')
    .argument('<param>', 'the param to follow')
    .examples('web greeting greeting')
    .action(run(map));
  grove
    .command('unmap')
    .description('let an app param stop following its param; it keeps its value')
    .argument('<app>')
    .argument('<app_param>')
    .examples('web greeting')
    .action(run(unmap));
  grove
    .command('mappings')
    .description('the app params that follow a param, and whether each has the newest value')
    .examples('')
    .action(run(mappings));
}

async function map(
  { request, output }: CommandContext,
  app: string,
  param: string,
  groveParam: string,
): Promise<void> {
  const answer = await request('/grove/map', { app, app_param: param, grove_param: groveParam });
  if (shownAsJson(output, answer)) return;
  const { applied, seq = 0, schedule } = answer;
  const runs = schedule === 'accepted' ? '; on_change runs' : '';
  const isAwaited = seq === null;
  const known = applied ? 'has its value now' : 'had its value already';
  const now = isAwaited ? 'gets its value as soon as the leader has sent this node the key' : known;
  output.line(`${safe(param)} of ${safe(app)} follows ${safe(groveParam)} and ${now}${runs}`);
}

async function unmap({ request, output }: CommandContext, app: string, param: string): Promise<void> {
  output.result(await request('/grove/unmap', { app, app_param: param }));
  output.line(`${safe(param)} of ${safe(app)} no longer follows the grove, and keeps its value`);
}

async function mappings({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/grove/mappings');
  if (shownAsJson(output, answer)) return;
  const rows = answer.map((mapping) => [
    mapping.app,
    mapping.app_param,
    isOfGrove(mapping) ? mapping.grove_param : `${mapping.grove_param} (from ${sourceText(mapping)})`,
    mapping.state,
    mapping.applied_seq === null ? '-' : String(mapping.applied_seq),
    mapping.last_error ?? '',
  ]);
  showTable(output, ['APP', 'PARAM', 'FOLLOWS', 'STATE', 'VERSION', 'REMARK'], rows);
}

/** What the leader says about maintenance windows when it publishes, from the members' last reports. */
import { findingOf, windowProblems } from '../../apps/index.ts';
import type { Finding } from '../../apps/rules/index.ts';
import {
  appsWithClosedWindow,
  changedNames,
  type ListedApp,
  listedAppsOf,
  openingText,
  paramOfApp,
  readableValues,
  windowsOf,
} from '../../protocol/index.ts';
import type { Member, Payload } from '../../protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { knownReports } from './grove-view.ts';
import { listText } from './trial-words.ts';

const notesMax = 10;

// i[impl window.undo]
/** Names the members whose rollback will wait for a window. Members that never ran the reverted change are omitted. */
export function windowNotes(
  parts: ControlSources,
  { before, after }: { readonly before: Payload; readonly after: Payload },
  payloadAt: (seq: number) => Payload | undefined,
): readonly string[] {
  const labels = new Map<string, Set<string>>();
  const params = new Set<string>();
  for (const { member, report } of membersWithWindows(parts, after)) {
    const names = changedNames(before, after, member.fp);
    const hasRunIt = (listed: ListedApp) => {
      if (listed.state === 'running') return report.seq < after.seq;
      if (names.includes(paramOfApp(listed.app))) return !listed.awaitsWindow || report.seq >= after.seq;
      const running = payloadAt(listed.seq ?? 0) ?? before;
      return changedNames(running, after, member.fp).some((name) => names.includes(name));
    };
    for (const { window } of appsWithClosedWindow(report, names).filter(hasRunIt)) {
      if (window?.opensAt === undefined || names.includes(window.param)) continue;
      labels.set(window.opensAt, (labels.get(window.opensAt) ?? new Set<string>()).add(member.label));
      params.add(window.param);
    }
  }
  if (params.size === 0) return [];
  const waits = [...labels].map(
    ([opensAt, some]) =>
      `${listText([...some].sort(), '')} will wait for a window that opens ${openingText(opensAt)}.`,
  );
  const commands = [...params]
    .map((param) => `\`seedling-ctl set ${param} always --on MEMBER\``)
    .join(' and ');
  return [
    ...waits.slice(0, notesMax),
    `To hurry a member, run ${commands}, and undo that afterwards. For one app, run \`seedling-ctl retry APP --on MEMBER\`. \`seedling-ctl rollout\` lists all who wait.`,
  ];
}

// i[impl window.checked]
/** For local apps whose window is one of `names`. Signed apps are checked by their definitions. */
export function localWindowFindings(
  parts: ControlSources,
  payload: Payload,
  names: readonly string[],
): readonly Finding[] {
  const found = new Map<string, Parameters<typeof findingOf>[0] & { members: Member[] }>();
  for (const { member, report } of membersWithWindows(parts, payload, names)) {
    for (const { app, window } of listedAppsOf(report)?.apps ?? []) {
      if (window === undefined || !names.includes(window.param)) continue;
      const values = readableValues(payload, member.fp);
      for (const problem of values.get(paramOfApp(app))?.value ? [] : windowProblems(window.param, values)) {
        const known = found.get(app + problem.text) ?? { ...problem, app, members: [] };
        found.set(app + problem.text, { ...known, members: [...known.members, member] });
      }
    }
  }
  return [...found.values()].map(findingOf);
}

function membersWithWindows(parts: ControlSources, { members }: Payload, among?: readonly string[]) {
  const { known } = knownReports(parts);
  return members.flatMap((member) => {
    const report = known.get(member.fp)?.report;
    return report !== undefined &&
      windowsOf(report).some((window) => window && (among?.includes(window.param) ?? true))
      ? [{ member, report }]
      : [];
  });
}

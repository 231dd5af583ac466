/** How the apps of a node stand, as numbers and codes that others may read. */
import type { AppStore, GroveStore } from '../../src/ports/index.ts';
import { reportProblemsMax } from '../../src/protocol/index.ts';
import type { ReportFacts } from '../../src/protocol/types.ts';

// g[impl report.apps]
export function reportedApps({
  apps,
  parked,
}: Pick<GroveStore, 'apps' | 'parked'>): Pick<ReportFacts, 'apps' | 'problems'> {
  const waiting = parked().map(({ reason }) => (reason === 'seq_jump' ? 'seq-jump' : 'created-in-future'));
  if (apps.appsCount() === 0)
    return { apps: { followed: 0, waiting: 0, failing: 0 }, problems: unique(waiting) };
  const failures = apps.failingApps();
  const misfits = apps.misfits();
  const failing = new Set([...failures, ...misfits].map(({ app }) => app));
  const untold = new Set([...apps.pending().map(({ app }) => app), ...apps.untoldApps()]);
  const told = [...untold].filter((app) => !failing.has(app));
  const followed = Math.max(0, apps.followingCount() - failing.size - told.length);
  const problems = [
    ...waiting,
    ...failures.map(codeOf),
    ...misfits.map(() => 'mapping-incompatible'),
    ...(apps.differingCount() > 0 ? ['file-differs'] : []),
  ];
  return {
    apps: { followed, waiting: told.length, failing: failing.size },
    problems: unique(problems),
  };
}

function codeOf({ held, installed }: ReturnType<AppStore['failingApps']>[number]): string {
  if (held) return 'app-held';
  return installed ? 'app-failing' : 'install-failed';
}

function unique(codes: readonly string[]): readonly string[] {
  return [...new Set(codes)].slice(0, reportProblemsMax);
}

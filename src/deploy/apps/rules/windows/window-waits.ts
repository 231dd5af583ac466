/** What a member's report says about its maintenance windows. */
import {
  type AppTrouble,
  ctlStep,
  hasAllParams,
  joinWordings,
  type ListedApp,
  listedAppsOf,
  listsName,
  meaningOf,
  paramOfApp,
  run,
  say,
  type Wording,
  windowsOf,
} from '../../../../node/protocol/index.ts';
import type { ReportFacts } from '../../../../node/protocol/types.ts';

type Report = Pick<ReportFacts, 'seq' | 'apps'>;

/** The params that the member's apps have as their windows. */
export function windowParamsOf(report: Report | undefined): readonly string[] {
  return report === undefined ? [] : windowsOf(report).flatMap((window) => window?.param ?? []);
}

/** The apps that may follow one of these params, and whose maintenance window is closed. */
export function appsWithClosedWindow(
  report: Report | undefined,
  names: readonly string[],
): readonly ListedApp[] {
  return ((report && listedAppsOf(report))?.apps ?? []).filter(
    (app) => app.window?.opensAt !== undefined && names.some((name) => mayFollow(app, name)),
  );
}

/**
 * When the window `never` opens. A freeze is reported as a closed window with this date, so that earlier
 * releases read it too.
 */
export const neverOpens = '9999-12-31T23:59:59+00:00';

/**
 * Whether a change of these params would wait for a window that is set to `never`, and leaves that window as
 * it is.
 */
export function isFrozen(report: Report | undefined, names: readonly string[]): boolean {
  return appsWithClosedWindow(report, names).some(
    ({ window }) => window?.opensAt === neverOpens && !names.includes(window.param),
  );
}

export function mayFollow(listed: ListedApp, name: string): boolean {
  const { app, follows, alsoFollows = '' } = listed;
  return name === paramOfApp(app) || !hasAllParams(listed) || listsName(follows + alsoFollows, name);
}

/** `Thu 2026-05-07 19:00 +12:00`, in the member's local time like its window. */
export function openingText(opensAt: string): string {
  if (opensAt === neverOpens) return 'never';
  const date = opensAt.slice(0, 10);
  return `${new Date(date).toUTCString().slice(0, 3)} ${date} ${opensAt.slice(11, 16)} ${opensAt.slice(19)}`;
}

export function appsAwaitingWindow(
  troubles: readonly { readonly app: string; readonly code: string }[],
): readonly string[] {
  return troubles.flatMap(({ app, code }) => (code === 'window-closed' ? [app] : []));
}

export type WaitingApp = { readonly app: string; readonly fingerprint: string; readonly label: string };

export type WindowWait = {
  readonly label: string;
  readonly opens_at: string;
  readonly apps: readonly WaitingApp[];
};

export interface WaitingMember {
  readonly label: string;
  readonly fingerprint: string;
  readonly window_opens_at?: string | undefined;
  readonly waiting_apps?: readonly string[] | undefined;
}

/** Undefined unless there are members, and each only waits for its window. */
export function windowWaits(members: readonly WaitingMember[]): readonly WindowWait[] | undefined {
  const waits = members.flatMap(({ label, fingerprint, window_opens_at: opens_at, waiting_apps = [] }) =>
    opens_at ? [{ label, opens_at, apps: waiting_apps.map((app) => ({ app, fingerprint, label })) }] : [],
  );
  return waits.length > 0 && waits.length === members.length ? waits : undefined;
}

const commandsMax = 10;

/**
 * The narrowest commands that skip these waits. Other hours would also let every other app with that window
 * change.
 */
export function hurryCommands(waiting: readonly WaitingApp[]): Wording {
  const commands = waiting
    .map(({ app, ...member }) => ctlStep('retry', app, '--on', member))
    .sort((a, b) => (a.text < b.text ? -1 : 1));
  const more = commands.length > commandsMax ? ` and ${commands.length - commandsMax} more like these` : '';
  const listed = commands.slice(0, commandsMax).map((one, index) => (index === 0 ? run(one) : say`, ${one}`));
  return joinWordings([...listed, more]);
}

export function isWait(trouble: AppTrouble): boolean {
  return meaningOf(trouble).outcome === 'waiting' && trouble.opens_at !== undefined;
}

/**
 * Writes and reads the list of apps in a report.
 *
 * Some members pay for their traffic by the byte, so the list is one short text:
 * `shop:rh::AbCdE,web:uh:17:FgHiJ`. Each app's entry has these parts, separated by colons:
 * - the app's name
 * - one letter for its state, one for its health, and further letters for flags
 * - the version that it runs, which is empty when it equals the report's `seq`
 * - the digests of its first three params
 * - the start of its signed definition's digest
 * - the digests of its other params
 * - the position of its maintenance window in the report's field `windows`
 * - the version of its last restart
 *
 * A reader ignores extra parts and unknown flags. So to report a new fact about an app, add a part at the
 * end.
 */
import { normalisePeerAddresses } from '../dialling/named-address.ts';
import { memoized } from '../memoized.ts';
import { isName } from '../payload/names.ts';
import type { Json, ReportFacts } from '../types.ts';
import { attachmentReader, type ReportFields } from './report-attachments.ts';
import { paramsOfReport } from './report-derived.ts';
import { digestCharacters } from './report-params.ts';

const stateLetters = {
  refused: 'x',
  failing: 'f',
  undone: 'u',
  held: 'h',
  waiting: 'w',
  running: 'r',
} as const;
/**
 * The letter for each state of health. `unchecked` means that the app has a health check, but no check has
 * passed yet.
 */
const healthLetters = { healthy: 'h', unhealthy: 'u', unchecked: 'c', unwatched: 'n' } as const;

export type ListedState = keyof typeof stateLetters;
export type AppHealth = keyof typeof healthLetters;

export interface ListedApp {
  readonly app: string;
  readonly state: ListedState;
  readonly health: AppHealth;
  /** The version whose values the app runs with. Null if the app does not run with values from the grove. */
  readonly seq: number | null;
  /**
   * The digests of the names of the first three grove params that the app follows. Use `listsName` to look
   * for a name in them.
   */
  readonly follows: string;
  /**
   * The digests of the app's remaining params, after the first three. Empty if the app follows exactly three.
   * Absent if it follows fewer, or if the report had no room for these digests.
   */
  readonly alsoFollows?: string;
  /** The report had no room for the app's params. */
  readonly areParamsCut?: true;
  /**
   * If the app runs a signed definition other than the one that is assigned to the member, the first twelve
   * digits of the running definition's digest. Otherwise absent.
   */
  readonly digest?: string;
  /** Why the app fails, encrypted for the leader. `openReason` decrypts it. */
  readonly sealedReason?: string;
  /** The member knows why the app fails, but its report had no room for the reason. */
  readonly isReasonCut?: true;
  /**
   * `hasOwnReason` means that `sealedReason` begins with a description of the failure that Grove wrote, and
   * not with a command's output. `tellsLeader` means that the app's definition lets the leader see the output
   * of the failed command.
   */
  readonly hasOwnReason?: true;
  readonly tellsLeader?: true;
  /**
   * `failsChecks` means that one of the last ten health checks has failed. `failedChecks` means that those
   * ten have passed, but an earlier check within the last day has failed.
   */
  readonly failsChecks?: true;
  readonly failedChecks?: true;
  /**
   * The app's maintenance window, given by the param that defines it. While the window is closed, `opensAt`
   * says when it opens, in RFC 3339 with the member's UTC offset.
   */
  readonly window?: { readonly param: string; readonly opensAt?: string };
  /**
   * A change of the app is waiting for the maintenance window to open, and nothing else is wrong with the
   * app.
   */
  readonly awaitsWindow?: true;
  /**
   * Set if the leader has requested a restart of the app. The value is the grove version that the member had
   * when the restart began. If the restart has not begun yet, the value is the member's current version.
   */
  readonly restartSeq?: number;
  /**
   * The leader requested a restart, but the app did not pass its health check afterwards, and has not
   * recovered since.
   */
  readonly hasRestartFailed?: true;
  /**
   * The app's last change has failed, and its next change is waiting for the maintenance window. An operator
   * can use the command `retry` on such an app, but not `restart`.
   */
  readonly isRetryable?: true;
  /** This entry is not a real app. It describes the config of a program that embeds the node as a library. */
  readonly isConfig?: true;
  /**
   * The app has been on hold for at least 24 hours with no end time, so the operator may have forgotten the
   * hold.
   */
  readonly isHoldForgotten?: true;
}

export type SealedReason = Pick<ListedApp, 'app' | 'sealedReason' | 'hasOwnReason' | 'tellsLeader'>;

export interface ListedApps {
  /** The member's apps, with those in trouble first. */
  readonly apps: readonly ListedApp[];
  /** The number of apps that are missing from `apps`, usually because the report had no room for them. */
  readonly cutCount: number;
  readonly hostname: string | null;
  /**
   * The addresses at which the member listens. They are only shown to people, and no node dials them, because
   * behind NAT they belong to the member's private network.
   */
  readonly addresses?: readonly string[];
}

/** This node's list of apps, with the grove version (`seq`) that its report names. */
export type OwnApps = ListedApps & { readonly seq: number };

/**
 * The most apps that a report lists. The limit is chosen so that the list fits in an attachment even if every
 * app has the longest possible name.
 */
export const listedAppsMax = 160;
const digestDigits = 12;
const addressesMax = 2;
const reasonLetter = 'o';
/**
 * The letter for each flag of an app. In the app's entry, these letters come after those for state and
 * health, and after `reasonLetter`.
 */
const flagLetters = {
  hasOwnReason: 'g',
  tellsLeader: 't',
  failsChecks: 'f',
  failedChecks: 'e',
  awaitsWindow: 'w',
  isRetryable: 'y',
  hasRestartFailed: 's',
  isConfig: 'p',
  isHoldForgotten: 'l',
} as const;
const flags = Object.keys(flagLetters) as (keyof typeof flagLetters)[];
/**
 * Stands for an empty `alsoFollows` in an app's entry. A reader can then tell an app that has no further
 * params from an app whose further params were left out.
 */
const noOthers = '-';
/**
 * Appended to the list of apps when the apps' params were left out to save room. Without this mark, a reader
 * would conclude that the apps follow no params.
 */
const withoutParams = '~';
const firstParamsCharacters = 3 * digestCharacters;
const hostnamePattern = /^[\w.-]{1,64}$/;

export function isInTrouble({ state, health }: ListedApp): boolean {
  return (state !== 'running' && state !== 'waiting') || health === 'unhealthy';
}

/** Splits an app's param digests into two parts: the first three, and the rest. */
export function entryParams(digests: string): Pick<ListedApp, 'follows' | 'alsoFollows'> {
  if (digests.length < firstParamsCharacters) return { follows: digests };
  return {
    follows: digests.slice(0, firstParamsCharacters),
    alsoFollows: digests.slice(firstParamsCharacters),
  };
}

/** Whether this entry of the list of apps names every param that the app follows. */
export function hasAllParams({ follows, alsoFollows, areParamsCut }: ListedApp): boolean {
  return areParamsCut !== true && (alsoFollows !== undefined || follows.length < firstParamsCharacters);
}

// g[impl report.app-list]
/**
 * Builds the report's fields that list the first `count` apps. `params` says how many of each app's params
 * are listed: none, the first three, or all. Even with `none`, an app in trouble keeps its first three
 * params, because an operator will want to see their values.
 */
export function runsFields(own: OwnApps, count: number, params: 'none' | 'first' | 'all') {
  const windows = [...new Set(own.apps.slice(0, count).flatMap((listed) => windowText(listed) ?? []))];
  const entries = own.apps.slice(0, count).map((listed) => {
    const { alsoFollows: _others, ...first } = listed;
    const shortened = params === 'first' || isInTrouble(listed) ? first : { ...first, follows: '' };
    return entryOf(params === 'all' ? listed : shortened, own.seq, windows);
  });
  return {
    runs: [...entries, ...(params === 'none' ? [withoutParams] : [])].join(),
    runs_cut: own.cutCount + own.apps.length - count || undefined,
    windows: windows.join() || undefined,
  };
}

/**
 * Builds the field `reasons`, which has the encrypted reason why each app fails. A reason has the same index
 * as its app has in the list of apps.
 */
export function reasonFields(apps: readonly ListedApp[]): ReportFields {
  const end = apps.findLastIndex((app) => app.sealedReason !== undefined) + 1;
  return end === 0 ? {} : { reasons: apps.slice(0, end).map(({ sealedReason = '' }) => sealedReason) };
}

export function hostFields({ hostname, addresses = [] }: ListedApps): ReportFields {
  return {
    ...(hostnamePattern.test(hostname ?? '') && { host: hostname }),
    ...(addresses.length > 0 && { addr: addresses.slice(0, addressesMax).join() }),
  };
}

function windowText({ window }: ListedApp): string | undefined {
  return window && `${window.param} ${window.opensAt ?? ''}`.trim();
}

/** Reads the maintenance windows of a member's apps. This is much cheaper than reading its list of apps. */
export const windowsOf = memoized(
  (report: ReportFields | Pick<ReportFacts, 'seq'>): readonly ListedApp['window'][] => {
    const { windows } = stateFieldsOf(report);
    return typeof windows === 'string' ? windows.split(',', listedAppsMax).map(readWindowText) : [];
  },
);

function readWindowText(text: string): ListedApp['window'] {
  const [param = '', opensAt] = text.split(' ');
  return isName(param) ? { param, ...(isLocalTimestamp(opensAt) && { opensAt }) } : undefined;
}

export function isLocalTimestamp(value: Json | undefined): value is string {
  return (
    typeof value === 'string' &&
    /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[+-]\d\d:\d\d$/.test(value) &&
    !Number.isNaN(Date.parse(value))
  );
}

function entryOf(listed: ListedApp, reportSeq: number, windows: readonly string[]): string {
  const { app, state, health, seq, follows, alsoFollows, digest = '', sealedReason } = listed;
  const raised = flags.map((flag) => (listed[flag] ? flagLetters[flag] : '')).join('');
  const version = seq === reportSeq ? '' : (seq ?? 0);
  const parts = [
    app,
    stateLetters[state] + healthLetters[health] + (sealedReason === undefined ? '' : reasonLetter) + raised,
    version,
    follows,
    digest.slice(0, digestDigits),
    alsoFollows === '' ? noOthers : (alsoFollows ?? ''),
    windows.indexOf(windowText(listed) ?? '') + 1 || '',
    listed.restartSeq ?? '',
  ];
  return parts.join(':').replace(/:+$/, '');
}

const attachedStates = attachmentReader('states', (fields) => fields);

/**
 * Returns the object from which to read the list of apps and their troubles. That is the attachment `states`
 * if the report has one, and otherwise the report itself.
 */
export function stateFieldsOf(report: ReportFields | Pick<ReportFacts, 'seq'>): ReportFields {
  return attachedStates(report) ?? report;
}

/** Reads a report's list of apps, or returns null if it has none. */
export const listedAppsOf = memoized((report: Pick<ReportFacts, 'seq'>) => readList(report, report.seq));

export function listedApp(
  report: Pick<ReportFacts, 'seq'> | undefined,
  app: string | undefined,
): ListedApp | undefined {
  return report && app !== undefined ? listedAppsOf(report)?.apps.find((one) => one.app === app) : undefined;
}

function readList(fields: ReportFields, seq: number): ListedApps | null {
  const { host, addr } = fields;
  const { runs, runs_cut, reasons } = stateFieldsOf(fields);
  if (typeof runs !== 'string') return null;
  const entries = runs === '' ? [] : runs.split(',');
  const lacksParams = entries.at(-1) === withoutParams;
  if (lacksParams) entries.pop();
  const byApp = paramsOfReport(fields).params?.byApp;
  const apps = new Map<string, ListedApp>();
  const windows = windowsOf(fields);
  for (const [index, entry] of entries.slice(0, listedAppsMax).entries()) {
    const listed = readEntry(entry, seq, Array.isArray(reasons) ? reasons[index] : '', windows);
    if (listed === null) continue;
    const digests = byApp?.get(listed.app);
    const cut = lacksParams && !isInTrouble(listed) && ({ areParamsCut: true } as const);
    apps.set(listed.app, { ...listed, ...(digests === undefined ? cut : entryParams(digests)) });
  }
  return {
    apps: [...apps.values()],
    // A newer release may write entries that this one cannot read. Count them like apps that did not fit into
    // the report.
    cutCount: Math.max(0, typeof runs_cut === 'number' ? runs_cut : 0) + entries.length - apps.size,
    hostname: typeof host === 'string' && hostnamePattern.test(host) ? host : null,
    ...(typeof addr === 'string' && { addresses: normalisePeerAddresses(addr.split(',', addressesMax)) }),
  };
}

const [states, healths] = [byLetter(stateLetters), byLetter(healthLetters)];

function readEntry(
  entry: string,
  reportSeq: number,
  sealedReason: Json | undefined,
  windows: readonly ListedApp['window'][],
): ListedApp | null {
  const [app = '', letters = '', version = '', follows = '', digest = '', others = '', place, restart = ''] =
    entry.split(':');
  const window = windows[Number(place) - 1];
  const [state, health] = [states.get(letters.charAt(0)), healths.get(letters.charAt(1))];
  if (!isName(app) || state === undefined || health === undefined || !/^\d{0,15}$/.test(version)) return null;
  const hasReason = typeof sealedReason === 'string' && sealedReason !== '';
  return {
    app,
    state,
    health,
    seq: version === '' ? reportSeq : Number(version) || null,
    follows,
    ...(others !== '' && { alsoFollows: others === noOthers ? '' : others }),
    ...Object.fromEntries(
      flags.flatMap((flag) => (letters.includes(flagLetters[flag], 2) ? [[flag, true]] : [])),
    ),
    ...(/^[0-9a-f]{12}$/.test(digest) && { digest }),
    ...(window && { window }),
    ...(/^\d{1,15}$/.test(restart) && { restartSeq: Number(restart) }),
    ...(hasReason && { sealedReason }),
    ...(!hasReason && letters.charAt(2) === reasonLetter && { isReasonCut: true }),
  };
}

function byLetter<Word extends string>(letters: Record<Word, string>): ReadonlyMap<string, Word> {
  return new Map((Object.keys(letters) as Word[]).map((word) => [letters[word], word]));
}

/**
 * Returns the names of a member's unhealthy apps. It reads the list of apps only if the report has the
 * problem `app-unhealthy`, so that asking for thousands of members is cheap.
 */
export function unhealthyApps(report: Pick<ReportFacts, 'seq' | 'problems'> | undefined): readonly string[] {
  const listed = report?.problems.includes('app-unhealthy') ? listedAppsOf(report) : null;
  return listed?.apps.flatMap(({ app, health }) => (health === 'unhealthy' ? [app] : [])) ?? [];
}

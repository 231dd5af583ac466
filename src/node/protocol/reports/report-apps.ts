/**
 * The list of apps in a report.
 *
 * Members are on metered lines, so the list is one short text: `shop:rh::AbCdE,web:uh:17:FgHiJ`. An entry has
 * the app's name, a letter each for its state and its health, further letters for flags, the version that it
 * runs, the digests of its first params, the start of its signed definition's digest, the digests of its
 * other params, its place in the field `windows`, and the version of its last restart. The version is empty
 * when it equals the report's `seq`. A reader ignores further parts and unknown flags, so a new fact about an
 * app is a new part at the end.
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
/** `unchecked`: the app is watched, and no check has passed yet. */
const healthLetters = { healthy: 'h', unhealthy: 'u', unchecked: 'c', unwatched: 'n' } as const;

export type ListedState = keyof typeof stateLetters;
export type AppHealth = keyof typeof healthLetters;

export interface ListedApp {
  readonly app: string;
  readonly state: ListedState;
  readonly health: AppHealth;
  /** The version whose values the app runs; null when it runs none of the grove. */
  readonly seq: number | null;
  /** The digests of the first three grove params that the app follows, for `listsName`. */
  readonly follows: string;
  /**
   * The digests of the app's other params, if it follows three or more. Absent if the report had no room for
   * them.
   */
  readonly alsoFollows?: string;
  /** The report had no room for the app's params. */
  readonly areParamsCut?: true;
  /**
   * The first twelve digits of the digest of the signed definition that runs. Absent when the assigned
   * definition runs.
   */
  readonly digest?: string;
  /** Why the app fails, encrypted for the leader. `openReason` decrypts it. */
  readonly sealedReason?: string;
  /** The member knows why the app fails, but its report had no room for the reason. */
  readonly isReasonCut?: true;
  /**
   * `hasOwnReason` means that the reason begins with Grove's own words. `tellsLeader` means that the
   * definition lets the leader see a command's output.
   */
  readonly hasOwnReason?: true;
  readonly tellsLeader?: true;
  /**
   * `failsChecks` means that one of the last ten health checks has failed. `failedChecks` means that only an
   * earlier check of the last day has.
   */
  readonly failsChecks?: true;
  readonly failedChecks?: true;
  /**
   * The app's maintenance window. While it is closed, `opensAt` says when it opens, in RFC 3339 with the
   * member's offset.
   */
  readonly window?: { readonly param: string; readonly opensAt?: string };
  /** A change waits for the window, and the app has no other trouble. */
  readonly awaitsWindow?: true;
  /** The version under which a restart that the leader requested began, or is still pending. */
  readonly restartSeq?: number;
  /**
   * The restart that the leader requested has ended with a failed probation, and the app has not recovered
   * since.
   */
  readonly hasRestartFailed?: true;
  /**
   * A change waits for the window and the last change has failed, so the app accepts a retry but not a
   * restart.
   */
  readonly isRetryable?: true;
  /** The entry describes the config of the program that embeds the node. */
  readonly isConfig?: true;
  /** The app has been on hold for 24 hours, and the hold has no end time. */
  readonly isHoldForgotten?: true;
}

export type SealedReason = Pick<ListedApp, 'app' | 'sealedReason' | 'hasOwnReason' | 'tellsLeader'>;

export interface ListedApps {
  /** The member's apps, with those in trouble first. */
  readonly apps: readonly ListedApp[];
  /** How many more apps the member has beyond those that are listed. */
  readonly cutCount: number;
  readonly hostname: string | null;
  /**
   * Where the member listens, for people to read. Behind NAT these are addresses of its own network, so
   * nobody dials them.
   */
  readonly addresses?: readonly string[];
}

/** This node's list of apps, with the version of its report. */
export type OwnApps = ListedApps & { readonly seq: number };

/**
 * The most apps that a report lists. This many entries fit in an attachment, however long their names are.
 */
export const listedAppsMax = 160;
const digestDigits = 12;
const addressesMax = 2;
const reasonLetter = 'o';
/**
 * The letters of an entry's flags. They are written after the letters for state and health, and after
 * `reasonLetter`.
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
/** The mark that an entry has in place of an empty `alsoFollows`. */
const noOthers = '-';
/**
 * Ends a list whose params are omitted. Without this mark, the entries would read as apps without params.
 */
const withoutParams = '~';
const firstParamsCharacters = 3 * digestCharacters;
const hostnamePattern = /^[\w.-]{1,64}$/;

export function isInTrouble({ state, health }: ListedApp): boolean {
  return (state !== 'running' && state !== 'waiting') || health === 'unhealthy';
}

/** Splits an app's param digests into the two parts of its list entry. */
export function entryParams(digests: string): Pick<ListedApp, 'follows' | 'alsoFollows'> {
  if (digests.length < firstParamsCharacters) return { follows: digests };
  return {
    follows: digests.slice(0, firstParamsCharacters),
    alsoFollows: digests.slice(firstParamsCharacters),
  };
}

/** Whether the entry names every param that its app follows. */
export function hasAllParams({ follows, alsoFollows, areParamsCut }: ListedApp): boolean {
  return areParamsCut !== true && (alsoFollows !== undefined || follows.length < firstParamsCharacters);
}

// g[impl report.app-list]
/**
 * Builds the report's fields for the first `count` apps. Even if `params` is `none`, an app in trouble keeps
 * its first params, because an operator will ask for their values.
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
 * Builds the field `reasons`, in which each sealed reason has the same index as its app in the list of apps.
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

/** The fields about the states of apps: those of the attachment `states`, or else the report's own. */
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
    // An entry that a newer release wrote in an unknown form counts as cut, like one that had no room.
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

/**
 * The optional fields of a report: the author's program, its apps in trouble, and the params that its apps follow. They
 * hold names, codes and numbers, never a value, and the output of a command only sealed for the leader. Version 0.1.0 forwards them without reading
 * them, so a field of the wrong form is ignored and does not spoil its report.
 */
import { utf8Length } from '../encoding/bytes.ts';
import { isCount, isObject } from '../encoding/strict-json.ts';
import { type RecoveryKeyPlace, readRecoveryKeyPlace } from '../leaders/recovery-key-place.ts';
import { isFingerprint, isName } from '../payload/names.ts';
import { type ReportedSigners, readReportedSigners } from '../signers/reported-signers.ts';
import type { Json, ReportFacts } from '../types.ts';
import { appFields, appFieldsBytesMin, isInTrouble, type OwnApps } from './report-apps.ts';
import { dismissedNamedMax, type Healing, healedField } from './report-healing.ts';
import { type LeftFile, type LeftFiles, leftFields, readLeftFiles } from './report-left-files.ts';

/** The capabilities of this program that release 0.1.0 lacks. A word keeps its meaning for ever. */
export const programFeatures: readonly string[] = [
  'details',
  'levels',
  'app-kind',
  'retry',
  'records',
  'capacity',
];

/** Why one app does not run with the grove's values. */
export interface AppTrouble {
  readonly app: string;
  /** A problem code such as `app-failing`, or why the app waits, such as `not-installed`. */
  readonly code: string;
  /** The step that failed, such as `on_change`. */
  readonly step?: string;
  /** The exit code of the step's command. */
  readonly exit?: number;
  /** Failed attempts in a row. An undone app has a count only while it is tried again by itself. */
  readonly count?: number;
  /** Names of the params concerned. */
  readonly params?: readonly string[];
}

/** The apps of a trial's member that follow a param which the trial changes. */
export interface TriedApps {
  /** Of the trial. */
  readonly id: number;
  /** Apps that run well with the tried values. */
  readonly followed: number;
  /** Apps that have not run with the tried values yet, or are on probation. */
  readonly waiting: number;
  /** Apps that failed with the tried values, or undid them. */
  readonly failing: number;
  /** Health checks that have failed in this trial since the process started. Absent: none, or version 0.2.0. */
  readonly failures?: number;
  /** Of a failing app, or else of a waiting one. */
  readonly trouble?: AppTrouble;
}

/** The linked process that takes a member's reports towards the leader, and would report its loss. The report's field is `witness`. */
export interface Upstream {
  /** The beginning of its fingerprint. */
  readonly prefix: string;
  readonly boot: string;
}

export function upstreamPrefixOf(fingerprint: string): string {
  return fingerprint.slice(0, 12);
}

/** A node's details, before they are cut to the size of a report. */
export interface OwnDetails {
  readonly program: string;
  /** Root lists a signer of apps on this machine. */
  readonly hasSigners?: boolean;
  readonly signers?: ReportedSigners | null | undefined;
  readonly recoveryKey?: RecoveryKeyPlace | undefined;
  /** The boot number of the process. */
  readonly boot: string;
  readonly upstream?: Upstream | undefined;
  /** Members whose key this node saw in two processes. */
  readonly conflicts: readonly string[];
  /** The most important first. */
  readonly troubles: readonly AppTrouble[];
  /** Names of the grove params that apps follow. */
  readonly follows: readonly string[];
  /** Names of the grove params that apps with a health check follow. */
  readonly checked?: readonly string[];
  /** Names of the grove params that required app params follow. */
  readonly required?: readonly string[];
  /** Names of the grove params that the failing apps follow. Absent when no app fails. */
  readonly failingFollows?: readonly string[];
  /** The same for the apps that wait. */
  readonly waitingFollows?: readonly string[];
  /** The longest time that an app may wait and be on probation after a change. */
  readonly takesSeconds: number;
  /** Absent unless the node is a member of a trial. */
  readonly trial?: TriedApps;
  readonly listed?: OwnApps;
  readonly leftFiles?: readonly LeftFile[];
  readonly healed?: Healing;
  /** Of the leader: the ids of dismissed losses whose members do not know that yet. */
  readonly dismissed?: readonly string[];
}

/** The details of a report as they were read. `features` is null for an older program. */
export interface ReportDetails {
  readonly program: string | null;
  readonly features: readonly string[] | null;
  readonly boot: string | null;
  readonly upstream?: Upstream;
  /** Absent when the author does not say where the recovery key is. */
  readonly recoveryKey?: RecoveryKeyPlace;
  /** Absent when the author trusts no key, or does not say which. */
  readonly signers?: ReportedSigners;
  readonly conflicts: readonly string[];
  readonly troubles: readonly AppTrouble[];
  /** The digests of the followed names, one after the other. */
  readonly follows: string;
  /** False when the author follows more names than `follows` has, or cannot say. */
  readonly hasAllFollows: boolean;
  /** The digests of all names that failing apps follow; null when no app fails, or the author cannot say. */
  readonly failingFollows: string | null;
  /** The same for the apps that wait. Absent when none waits, or the author cannot say. */
  readonly waitingFollows?: string;
  /** The digests of the names that apps with a health check follow. Absent without any. */
  readonly checked?: string;
  /** The digests of the names that required app params follow, as many as fit. */
  readonly required?: string;
  readonly takesSeconds: number;
  readonly trial: TriedApps | null;
  readonly leftFiles?: LeftFiles;
}

export type DetailFields = { readonly [field: string]: Json };

export const troublesMax = 8;
export const troubleParamsMax = 3;
const conflictsMax = 2;
const featuresMax = 32;
const takesSecondsMax = 86_400;
export const digestCharacters = 5;
/** Room for the fields of every report and the counts of a trial, which a hub with many lost members must still send. */
const judgedBytesMin = 350;

// g[impl report.details]
/** The fields for a report that has `bytesMax` left. Empty lists are left out; a trial, conflicts and troubles get room first. */
export function detailFields(own: OwnDetails, bytesMax: number): DetailFields {
  const fields = stateFields(own, bytesMax);
  if (own.required === undefined) return fields;
  // These names serve only a warning, so they get the room that is left.
  const room = Math.max(0, bytesMax - bytesOf({ ...fields, required: '' }));
  const required = own.required
    .slice(0, Math.floor(room / digestCharacters))
    .map(nameDigest)
    .join('');
  return required === '' ? fields : { ...fields, required };
}

function stateFields(own: OwnDetails, bytesMax: number): DetailFields {
  const { listed } = own;
  if (listed === undefined) return judgedFields(own, bytesMax);
  // The apps in trouble keep up to half of the room, however many params the node follows.
  const urgentMax = Math.min(bytesMax / 2, bytesMax - judgedBytesMin);
  const urgent = appFields({ ...listed, apps: listed.apps.filter(isInTrouble) }, urgentMax);
  const room = bytesMax - bytesOf(urgent) - appFieldsBytesMin;
  const judged = judgedFields(own, room);
  const fields = { ...judged, ...leftFields(own.leftFiles ?? [], room - bytesOf(judged)) };
  return { ...fields, ...appFields(listed, bytesMax - bytesOf(fields)) };
}

function bytesOf(value: unknown): number {
  return utf8Length(JSON.stringify(value));
}

/** The fields by which the leader judges the member, its trial and a change. */
function judgedFields(own: OwnDetails, bytesMax: number): DetailFields {
  const { program, boot, takesSeconds } = own;
  const features = own.hasSigners ? [...programFeatures, 'signed-apps'] : programFeatures;
  const fields: { [field: string]: Json } = { boot, features, program };
  if (own.upstream !== undefined) fields.witness = `${own.upstream.prefix}:${own.upstream.boot}`;
  const { recoveryKey = 'unknown' } = own;
  if (recoveryKey !== 'unknown')
    fields.recovery_key = recoveryKey === 'out' ? recoveryKey : recoveryKey.keeper;
  if (takesSeconds > 0) fields.takes = Math.min(takesSecondsMax, Math.ceil(takesSeconds));
  let room = bytesMax - bytesOf(fields) - ',"follows":"","follows_cut":true'.length;
  const healed = own.healed && healedField(own.healed, room - ',"healed":'.length);
  if (healed != null) {
    fields.healed = healed;
    room -= bytesOf({ healed });
  }
  if (own.trial !== undefined) {
    const { trouble: _trouble, ...counts } = own.trial;
    const trial = [own.trial, counts].find((said) => bytesOf({ trial: said }) <= room);
    if (trial !== undefined) {
      fields.trial = trial as unknown as Json;
      room -= bytesOf({ trial });
    }
  }
  if (own.signers != null && bytesOf({ signers: own.signers }) <= room) {
    fields.signers = own.signers;
    room -= bytesOf({ signers: own.signers });
  }
  const addList = (field: string, list: readonly (string | AppTrouble)[]) => {
    const fitting = [...list];
    while (fitting.length > 0 && bytesOf({ [field]: fitting }) > room) fitting.pop();
    if (fitting.length === 0) return;
    fields[field] = fitting as Json;
    room -= bytesOf({ [field]: fitting });
  };
  addList('conflicts', own.conflicts.slice(0, conflictsMax));
  addList('dismissed', own.dismissed?.slice(0, dismissedNamedMax) ?? []);
  addList('troubles', own.troubles.slice(0, troublesMax));
  const follows = own.follows.slice(0, Math.max(0, Math.floor(room / digestCharacters)));
  if (follows.length > 0) fields.follows = follows.map(nameDigest).join('');
  if (follows.length < own.follows.length) fields.follows_cut = true;
  room -= follows.length * digestCharacters;
  // All or nothing: a part of the list would clear a param that a failing app follows.
  const failing = own.failingFollows?.map(nameDigest).join('');
  if (failing !== undefined && bytesOf({ failing_follows: failing }) <= room) {
    fields.failing_follows = failing;
    room -= bytesOf({ failing_follows: failing });
  }
  const checked = (own.checked ?? []).map(nameDigest).join('');
  if (checked !== '' && bytesOf({ checked }) <= room) fields.checked = checked;
  const waiting = own.waitingFollows?.map(nameDigest).join('');
  if (waiting !== undefined && bytesOf({ ...fields, waiting_follows: waiting }) <= bytesMax)
    fields.waiting_follows = waiting;
  return fields;
}

const known = new WeakMap<object, ReportDetails>();

// g[impl report.details]
export function detailsOf(report: Pick<ReportFacts, 'seq'>): ReportDetails {
  const details = known.get(report) ?? readDetails(report);
  known.set(report, details);
  return details;
}

function readDetails(fields: DetailFields): ReportDetails {
  const { program, features, boot, conflicts, troubles, follows = '', follows_cut, takes, trial } = fields;
  const waiting = fields.waiting_follows;
  const recoveryKey = readRecoveryKeyPlace(fields.recovery_key);
  const signers = readReportedSigners(fields.signers);
  const leftFiles = readLeftFiles(fields);
  const words = Array.isArray(features) ? listOf(features, featuresMax).filter(isWord) : null;
  const { failing_follows: failing, checked, required } = fields;
  return {
    program: typeof program === 'string' && /^[\w.+-]{1,32}$/.test(program) ? program : null,
    features: words,
    boot: typeof boot === 'string' && /^\d{1,20}$/.test(boot) ? boot : null,
    ...readUpstream(fields.witness),
    ...(recoveryKey !== 'unknown' && { recoveryKey }),
    ...(signers !== null && { signers }),
    conflicts: listOf(conflicts, conflictsMax).filter(isText).filter(isFingerprint),
    troubles: listOf(troubles, troublesMax).flatMap(readTrouble),
    follows: isDigests(follows) ? follows : '',
    hasAllFollows: words !== null && isDigests(follows) && follows_cut === undefined,
    failingFollows: isDigests(failing) ? failing : null,
    ...(isDigests(waiting) && { waitingFollows: waiting }),
    ...(isDigests(checked) ? { checked } : {}),
    ...(isDigests(required) && { required }),
    takesSeconds: isCount(takes) ? Math.min(takesSecondsMax, takes) : 0,
    trial: trial === undefined ? null : readTriedApps(trial),
    ...(leftFiles && { leftFiles }),
  };
}

/** Whether the author's program knows groups, values on levels, and trials. */
export function knowsLevels(report: Pick<ReportFacts, 'seq'>): boolean {
  return detailsOf(report).features?.includes('levels') === true;
}

/** Whether a report shows a program that reads no payload above the default size. */
export function lacksCapacity(report: Pick<ReportFacts, 'seq'> | undefined): boolean {
  return report !== undefined && detailsOf(report).features?.includes('capacity') !== true;
}

function readTriedApps(value: Json): TriedApps | null {
  if (!isObject(value)) return null;
  const { id, followed, waiting, failing, failures } = value;
  if (!isCount(id) || !isCount(followed) || !isCount(waiting) || !isCount(failing)) return null;
  const [trouble] = readTrouble(value.trouble ?? null);
  return {
    id,
    followed,
    waiting,
    failing,
    ...(isCount(failures) ? { failures } : {}),
    ...(trouble === undefined ? {} : { trouble }),
  };
}

function readUpstream(value: Json | undefined): Pick<ReportDetails, 'upstream'> {
  const [, prefix, boot] = /^([0-9a-f]{12}):(\d{1,20})$/.exec(isText(value) ? value : '') ?? [];
  return prefix === undefined || boot === undefined ? {} : { upstream: { prefix, boot } };
}

function readTrouble(value: Json): AppTrouble[] {
  if (!isObject(value)) return [];
  const { app, code, step, exit, count } = value;
  if (!isText(app) || !isName(app) || !isWord(code)) return [];
  const params = listOf(value.params, troubleParamsMax).filter(isText).filter(isName);
  return [
    {
      app,
      code,
      ...(isWord(step) ? { step } : {}),
      ...(isCount(exit) ? { exit } : {}),
      ...(isCount(count) ? { count } : {}),
      ...(params.length > 0 ? { params } : {}),
    },
  ];
}

// g[impl report.followers]
/** A function from the name of a param to the number of these reports that follow it. */
export function countFollowers(reports: readonly ReportDetails[]): (name: string) => number {
  // Most members of a grove run the same apps, so each different list is taken apart once.
  const lists = new Map<string, number>();
  for (const { follows } of reports) lists.set(follows, (lists.get(follows) ?? 0) + 1);
  const counts = new Map<string, number>();
  for (const [follows, members] of lists) {
    for (const digest of digestsIn(follows)) counts.set(digest, (counts.get(digest) ?? 0) + members);
  }
  return (name) => counts.get(nameDigest(name)) ?? 0;
}

/** Whether the report shows that none of its author's failing apps follows one of these params. */
export function failsApartFrom(report: Pick<ReportFacts, 'seq'>, names: readonly string[]): boolean {
  const { failingFollows } = detailsOf(report);
  return failingFollows !== null && !names.some((name) => listsName(failingFollows, name));
}

/** Whether a list of digests in a report has this param. */
export function listsName(digests: string, name: string): boolean {
  const digest = nameDigest(name);
  for (let at = 0; at < digests.length; at += digestCharacters)
    if (digests.startsWith(digest, at)) return true;
  return false;
}

function digestsIn(digests: string): ReadonlySet<string> {
  return new Set(digests.match(new RegExp(`.{${digestCharacters}}`, 'g')));
}

function isDigests(value: Json | undefined): value is string {
  return isText(value) && value.length % digestCharacters === 0;
}

const digestAlphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** The upper 30 bits of the name's FNV-1a hash, in base64url. Some 250 digests fit a report, and only 20 long names. */
export function nameDigest(name: string): string {
  let hash = 0x81_1c_9d_c5;
  for (let index = 0; index < name.length; index += 1)
    hash = Math.imul(hash ^ name.charCodeAt(index), 0x01_00_01_93);
  return [26, 20, 14, 8, 2].map((shift) => digestAlphabet[(hash >>> shift) & 63]).join('');
}

function listOf(value: Json | undefined, most: number): readonly Json[] {
  return Array.isArray(value) ? value.slice(0, most) : [];
}

function isText(value: Json | undefined): value is string {
  return typeof value === 'string';
}

function isWord(value: Json | undefined): value is string {
  return isText(value) && /^[a-z][a-z0-9_-]{0,31}$/.test(value);
}

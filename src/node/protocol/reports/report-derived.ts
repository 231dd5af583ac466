/**
 * Lets the leader work out which params a member's signed apps follow, so that the member need not send that
 * list.
 *
 * The leader has published the definitions of these apps, so both sides have them. Each side builds the same
 * text from the definitions, in the format of the attachment `params`. The member then sends only the text's
 * digest, in the report's field `derived`.
 *
 * Some apps must be left out of the text, for example an app that still runs an earlier definition. A bit
 * mask after the digest says which ones. The member sends their params in the normal way, like those of local
 * apps.
 *
 * What must always hold: the leader uses the text that it has built only if its digest equals the reported
 * one. Otherwise the leader treats these params as unknown.
 */
import { memoized } from '../memoized.ts';
import { isName } from '../payload/names.ts';
import { paramOfApp } from '../payload/signed-app.ts';
import type { Json } from '../types.ts';
import { attach, type Chunks, chunkDigest, chunksReader, derivedField } from './report-attachments.ts';
import {
  attachedParams,
  digestsIn,
  type FollowedParams,
  isDigests,
  nameDigest,
  nameDigests,
  paramsAttachment,
  readParams,
} from './report-params.ts';

/** The grove params that an app follows according to its definition. */
export interface DeclaredParams {
  readonly follows: readonly string[];
  readonly required: readonly string[];
  readonly hasCheck: boolean;
}

/**
 * An app that the grove assigns to a member. `declared` is null if the member has not accepted the
 * definition, or if the definition cannot be read.
 */
export interface AssignedParams {
  readonly app: string;
  readonly declared: DeclaredParams | null;
}

const lists = ['follows', 'checked', 'required'] as const;

// g[impl report.derived]
/**
 * Divides the params that this node's apps follow into two sets: those that the leader can derive from signed
 * definitions, and the rest, which must be sent. Returns null if the leader can derive none.
 */
export function divideParams(all: FollowedParams, assigned: readonly AssignedParams[]) {
  const reported = new Map(lists.map((list) => [list, digestsIn(all[list])]));
  const parts = ascending(assigned).map((one) => {
    const params = paramsOf(one);
    const isInForce =
      params !== null &&
      params.byApp.get(one.app) === all.byApp.get(one.app) &&
      lists.every((list) => without(params[list], reported.get(list)) === '');
    return isInForce ? params : null;
  });
  const derived = united(parts);
  if (derived.byApp.size === 0) return null;
  const restOf = (list: (typeof lists)[number]) => without(all[list], digestsIn(derived[list]));
  const [checked, required] = [restOf('checked'), restOf('required')];
  const byApp = new Map([...all.byApp].filter(([app]) => !derived.byApp.has(app)));
  const chunks = chunkOf(derived);
  return {
    derived,
    chunks,
    field: `${Object.keys(chunks).join()}:${maskOf(parts.map((part) => part === null))}`,
    rest: { byApp, follows: restOf('follows') + checked + required, checked, required },
  };
}

// g[impl report.derived]
/**
 * Runs on the leader, and rebuilds the chunks that a member leaves out of its report. The main one lists the
 * params that the member's signed apps follow, which the leader derives from the apps' definitions.
 *
 * The result also has the chunk of an empty `params` attachment. A member that runs only signed apps has no
 * other params to list, so its report refers to that empty attachment.
 */
export function deriveChunks(mask: string, assigned: readonly AssignedParams[]): Chunks {
  const included = ascending(assigned).filter((_, index) => !hasBit(mask, index));
  return {
    ...chunkOf(united(included.map(paramsOf))),
    ...attach({ params: paramsAttachment(united([])) }).chunks,
  };
}

const derivedParams = chunksReader((report) => derivedField(report)?.slice(0, 1) ?? [], readParams);
/**
 * Merges the params from a report's attachment with the params that the leader has derived. The result is
 * cached, and members with the same apps share it, because they pass the same two objects.
 */
const unionWith = memoized((one: FollowedParams) =>
  memoized((other: FollowedParams) => united([one, other])),
);

/**
 * Returns the params that the author's apps follow. They come from two places: the report's attachment
 * `params`, and the chunk that the leader derives from signed definitions. This node may lack either of them,
 * so `isWhole` says whether the result is complete.
 */
export function paramsOfReport(report: object) {
  const [attached, derived] = [attachedParams(report), derivedParams(report)];
  if (attached !== null && derived !== null) return { params: unionWith(attached)(derived), isWhole: true };
  return { params: attached ?? derived, isWhole: attached !== null && !('derived' in report) };
}

/**
 * Compresses a list of param digests by naming whole apps instead of their params. The result has the form
 * `MASK:OTHERS`. The mask has one bit for each app in `derived`, and the bit is set if the list contains all
 * params of that app. `OTHERS` has the remaining digests. Returns null if no bit would be set.
 */
export function shortenedList(digests: string, derived: FollowedParams): string | null {
  const [listed, apps] = [digestsIn(digests), digestsByApp(derived)];
  const covered = apps.map((ofApp) => without(ofApp, listed) === '');
  const others = without(digests, digestsIn(apps.filter((_, index) => covered[index]).join('')));
  return covered.includes(true) ? `${maskOf(covered)}:${others}` : null;
}

/**
 * Expands what `shortenedList` has compressed. Returns undefined if the field is malformed, or if this node
 * lacks the derived params.
 */
export function expandedList(field: Json | undefined, report: object): string | undefined {
  const [, mask, others] = /^([0-9a-f]{1,256}):(.*)$/.exec(typeof field === 'string' ? field : '') ?? [];
  const derived = derivedParams(report);
  if (mask === undefined || !isDigests(others) || derived === null) return undefined;
  return [...digestsByApp(derived).filter((_, index) => hasBit(mask, index)), others].join('');
}

function digestsByApp({ byApp }: FollowedParams): readonly string[] {
  return [...byApp.keys()].sort().map((app) => nameDigest(paramOfApp(app)) + byApp.get(app));
}

function paramsOf({ app, declared }: AssignedParams): FollowedParams | null {
  if (declared === null) return null;
  const follows = nameDigests([paramOfApp(app), ...declared.follows]);
  return {
    byApp: new Map([[app, nameDigests(declared.follows.filter(isName))]]),
    follows,
    checked: declared.hasCheck ? follows : '',
    required: nameDigests(declared.required),
  };
}

function united(parts: readonly (FollowedParams | null)[]): FollowedParams {
  const present = parts.filter((part) => part !== null);
  const union = (list: (typeof lists)[number]) =>
    [...digestsIn(present.map((part) => part[list]).join(''))].join('');
  return {
    byApp: new Map(present.flatMap(({ byApp }) => [...byApp])),
    follows: union('follows'),
    checked: union('checked'),
    required: union('required'),
  };
}

function chunkOf(params: FollowedParams): Chunks {
  const text = JSON.stringify(paramsAttachment(params));
  return { [chunkDigest(text)]: text };
}

function without(digests: string, others: ReadonlySet<string> = new Set()): string {
  return [...digestsIn(digests)].filter((digest) => !others.has(digest)).join('');
}

function ascending(assigned: readonly AssignedParams[]): readonly AssignedParams[] {
  return assigned.toSorted((left, right) => (left.app < right.app ? -1 : 1));
}

function maskOf(bits: readonly boolean[]): string {
  return bits.reduceRight((mask, bit) => 2n * mask + BigInt(bit), 0n).toString(16);
}

function hasBit(mask: string, index: number): boolean {
  return ((BigInt(`0x${mask}`) >> BigInt(index)) & 1n) === 1n;
}

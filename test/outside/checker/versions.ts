/**
 * A version as the specification defines it: its signature, its place in the order of versions, and its
 * content.
 */
import { createHash, createPublicKey, verify } from 'node:crypto';
import type { Signed, Term, Values } from '../history.ts';

export interface Version {
  readonly seq: number;
  /** The fingerprint of its leader. */
  readonly leader: string;
  /** The entry of its leader in the chain. */
  readonly grant: Term;
  /** The `seq` from which the version's recovery continued, or 0 without a recovery. */
  readonly recoveredFrom: number;
  readonly order: Order;
  /** Equal for two versions that only number and hash can tell apart. */
  readonly term: string;
  readonly isSigned: boolean;
  readonly members: Signed['payload']['members'];
  readonly marks: ReadonlySet<string>;
  /** The labels of its members and the names of its spare params: what a removal takes away. */
  readonly removables: ReadonlySet<string>;
  readonly values: Values;
  /** The time and the node of this version's first read. */
  readonly atMs: number;
  readonly node: number;
}

/** The rule `terms.order` as a list. At the first difference, the version with the higher value is newer. */
export type Order = readonly Criterion[];

export interface Criterion {
  readonly name: 'recovery' | 'issue' | 'successor' | 'rank' | 'fingerprint' | 'number' | 'hash';
  readonly value: number;
  /** The fingerprint of the leader whose signature decided this value. */
  readonly leader: string;
}

export function versionOf(signed: Signed, firstRead: Pick<Version, 'atMs' | 'node'>): Version {
  const { payload, signature, leader_key } = signed;
  const { seq, leader_fp, members, params, groups = [], terms } = payload;
  const key = createPublicKey({ key: spkiOf(leader_key), format: 'der', type: 'spki' });
  const grant = terms?.at(-1) ?? { leader_key };
  const order = orderOf(signed);
  return {
    seq,
    leader: leader_fp,
    grant,
    recoveredFrom: terms?.[0]?.after?.seq ?? 0,
    order,
    term: JSON.stringify(order.slice(0, -2)),
    isSigned:
      verify(null, signedBytes(payload), key, Buffer.from(signature, 'hex')) &&
      fingerprintOf(leader_key) === leader_fp &&
      grant.leader_key === leader_key,
    members,
    marks: new Set([...params, ...groups].map(({ name }) => name).filter((name) => name.startsWith('mark-'))),
    removables: new Set([
      ...members.map(({ label }) => label),
      ...params.map(({ name }) => name).filter((name) => name.startsWith('spare-')),
    ]),
    values: Object.fromEntries(params.map(({ name, value }) => [name, value])),
    atMs: firstRead.atMs,
    node: firstRead.node,
  };
}

export function orderOf({ payload, leader_key }: Signed): Order {
  const [first = { leader_key }, ...successors] = payload.terms ?? [];
  let leader = fingerprintOf(first.leader_key);
  const order: Criterion[] = [];
  const add = (name: Criterion['name'], value: number) => order.push({ name, value, leader });
  add('recovery', first.recovery ?? -1);
  add('recovery', smallerWins(leader));
  for (const next of successors) {
    add('issue', next.issue ?? 1);
    add('successor', 1);
    add('rank', -(next.rank ?? 0));
    add('fingerprint', smallerWins(fingerprintOf(next.leader_key)));
    leader = fingerprintOf(next.leader_key);
  }
  add('issue', payload.issue ?? 1);
  add('successor', 0);
  add('number', payload.seq);
  add('hash', smallerWins(sha256(signedBytes(payload))));
  return order;
}

/** The index of the criterion that decides between two versions, or -1 if they are the same. */
export function firstDifference(left: Order, right: Order): number {
  return left.findIndex(({ value }, index) => value !== right[index]?.value);
}

export function isOlder(left: Order, right: Order): boolean {
  const index = firstDifference(left, right);
  return (left[index]?.value ?? 0) < (right[index]?.value ?? 0);
}

export function signedBytes(payload: Signed['payload']): Buffer {
  return Buffer.from(`bes.grove/sig/v1\0${canonical(payload)}`);
}

export function fingerprintOf(key: string): string {
  return sha256(spkiOf(key));
}

function canonical(json: unknown): string {
  if (Array.isArray(json)) return `[${json.map(canonical)}]`;
  if (json === null || typeof json !== 'object') return JSON.stringify(json);
  const fields = Object.entries(json).sort(([left], [right]) => (left < right ? -1 : 1));
  return `{${fields.map(([name, value]) => `${JSON.stringify(name)}:${canonical(value)}`)}}`;
}

/** The first 48 bits tell the hashes of one run apart. */
function smallerWins(hex: string): number {
  return -Number.parseInt(hex.slice(0, 12), 16);
}

function spkiOf(ed25519Key: string): Buffer {
  return Buffer.from(`302a300506032b6570032100${ed25519Key}`, 'hex');
}

function sha256(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex');
}

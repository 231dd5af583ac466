/**
 * Writes small histories for the checker's own test. Three nodes begin with one version, and node 0 leads.
 */
import { generateKeyPairSync, sign } from 'node:crypto';
import type { Entry, History, Observation, Operation, Request, Signed, Term } from '../history.ts';
import { fingerprintOf, signedBytes } from './versions.ts';

export type Node = 0 | 1 | 2;
type Payload = Signed['payload'];

const nodes = [0, 1, 2] as const;
const keys = [keyPair(), keyPair(), keyPair()] as const;
export const fingerprint = (node: Node) => fingerprintOf(keys[node].publicKey);
export const members = (...listed: readonly Node[]) =>
  listed.map((node) => ({ fp: fingerprint(node), label: `n${node}` }));

export class Story {
  readonly #entries: Entry[] = [];
  readonly #held: [Signed, Signed, Signed];
  #marks = 0;

  constructor() {
    const first = signedBy(0, { seq: 1, members: members(...nodes), params: [] });
    this.#held = [first, first, first];
    for (const node of nodes) this.record(node, { kind: 'started', fingerprint: fingerprint(node) });
    this.spread(first, ...nodes);
  }

  record(node: Node, what: Observation | Operation): void {
    this.#entries.push({ atMs: this.nowMs, node, ...what });
  }

  get nowMs(): number {
    return this.#entries.length;
  }

  held(node: Node): Signed {
    return this.#held[node];
  }

  ask(node: Node, request: Partial<Request>): void {
    this.record(node, { kind: 'request', method: 'set', beganMs: this.nowMs, outcome: 'ok', ...request });
  }

  /** These nodes read that version. */
  spread(signed: Signed, ...readers: readonly Node[]): Signed {
    for (const node of readers) {
      this.#held[node] = signed;
      this.record(node, { kind: 'read', beganMs: this.nowMs, signature: signed.signature, signed });
    }
    return signed;
  }

  /** `node` signs the next version, and only it reads that one. */
  publish(node: Node, changes: Partial<Payload> = {}): Signed {
    const { payload } = this.held(node);
    return this.spread(signedBy(node, { ...payload, seq: payload.seq + 1, ...changes }), node);
  }

  /** A write with the next mark, `mark-1` at first. The params in `names` get that mark as their value. */
  write(node: Node, request: Partial<Request> = {}, names: readonly string[] = []): Signed {
    this.#marks += 1;
    const mark = `mark-${this.#marks}`;
    const { seq, params } = this.held(node).payload;
    const set = [mark, ...names].map((name) => ({ name, value: mark }));
    this.ask(node, { mark, seq: seq + 1, ...request });
    return this.publish(node, { params: [...params.filter(({ name }) => !names.includes(name)), ...set] });
  }

  /** `node` begins the next term on the version that it holds. The rank 0 stands for a hand-over. */
  lead(node: Node, rank: number, changes: Partial<Payload> = {}): Signed {
    const { leader_key, payload } = this.held(node);
    if (rank === 0) this.ask(0, { method: 'hand-over', successor: fingerprint(node) });
    else this.ask(node, { method: 'take-over' });
    const terms = [...(payload.terms ?? [{ leader_key }]), { leader_key: keys[node].publicKey, rank }];
    return this.publish(node, { terms, ...changes });
  }

  recover(node: Node, changes: Partial<Payload> = {}): Signed {
    this.ask(node, { method: 'take-over' });
    const recovery: Term = {
      leader_key: keys[node].publicKey,
      recovery: 0,
      after: { seq: this.held(node).payload.seq },
    };
    return this.publish(node, { terms: [recovery], ...changes });
  }

  restore(node: Node, backup: Signed): void {
    this.record(node, { kind: 'restored' });
    this.spread(backup, node);
  }

  watch(node: Node, ...values: readonly (string | null)[]): void {
    this.record(node, { kind: 'watched', name: 'left', values });
  }

  /**
   * The faults are over: `leader` writes, its members read that version and its values, and it names these
   * changes as undone.
   */
  end(leader: Node, ...undone: readonly string[]): void {
    const signed = this.write(leader, { isLast: true });
    const left = signed.payload.params.find(({ name }) => name === 'left')?.value;
    for (const node of nodes.filter((own) =>
      signed.payload.members.some(({ fp }) => fp === fingerprint(own)),
    )) {
      this.spread(signed, node);
      if (left !== undefined) this.watch(node, left, left);
    }
    this.record(leader, { kind: 'verdict', signature: signed.signature, upToDate: [], undone });
  }

  get history(): History {
    return { seed: 1, faults: [], entries: this.#entries };
  }
}

function signedBy(node: Node, content: Omit<Payload, 'leader_fp'>): Signed {
  const { publicKey, privateKey } = keys[node];
  const payload = { ...content, leader_fp: fingerprint(node) };
  return {
    payload,
    leader_key: publicKey,
    signature: sign(null, signedBytes(payload), privateKey).toString('hex'),
  };
}

function keyPair() {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  return {
    privateKey,
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).subarray(-32).toString('hex'),
  };
}

/**
 * The versions between a node's backup and its present version, as far as its own history and its peers have them.
 * They stay in memory, reduced to this node's own values, and only while an app needs them.
 */
import type { GroveValue } from '../../src/apps/rules/index.ts';
import {
  type EarlierVersion,
  type HistoryAnswer,
  type HistoryQuestion,
  isSealed,
  listedVersionsMax,
  mayPrecede,
  memberLabelName,
  payloadView,
  valuesOf,
} from '../../src/protocol/index.ts';
import type { Payload } from '../../src/protocol/types.ts';
import { secretText } from '../apps/grove-value.ts';
import type { NodePorts } from '../grove-ports.ts';
import type { PatchBase, PayloadWork } from '../payloads/payload-work.ts';
import { verifiedEarlier } from '../payloads/verify-earlier.ts';

/** This node's values in one version, without those of a trial. Secrets are decrypted. */
export interface OwnVersion {
  readonly seq: number;
  /** RFC 3339 UTC. */
  readonly createdAt: string;
  readonly values: ReadonlyMap<string, GroveValue>;
}

/** The newest versions of a range. */
export interface VersionSpan {
  /** Newest first. */
  readonly versions: readonly OwnVersion[];
  /** The highest number that neither this node nor a peer has; 0 if there is none. */
  readonly gapSeq: number;
  /** The request to peers that yields the next older version; null at the end of the range. */
  readonly next:
    | { readonly type: 'lists.needed' }
    | { readonly type: 'version.needed'; readonly seq: number }
    | null;
}

/** Only so many links are asked for their history. */
const askedLinksMax = 16;

export class MissedVersions {
  readonly #ports: Pick<NodePorts, 'store' | 'signer'>;
  readonly #work: PayloadWork;
  /** By link: the versions that its peer has. Null: it has not answered. */
  readonly #lists = new Map<string, Set<number> | null>();
  readonly #fetched = new Map<number, OwnVersion>();
  /** The versions of the own history, by signature. */
  readonly #stored = new Map<string, OwnVersion>();
  /** Versions share their equal values, which keeps 200 versions about as small as one. */
  #lastValues: OwnVersion['values'] = new Map();
  /** The line of terms against which the fetched versions were verified. */
  #line: string | undefined;
  #base: (PatchBase & { readonly seq: number }) | null = null;
  #asked: { readonly linkId: string; readonly seq: number } | null = null;

  constructor(ports: Pick<NodePorts, 'store' | 'signer'>, work: PayloadWork) {
    this.#ports = ports;
    this.#work = work;
  }

  /** The versions above `afterSeq`. `linkIds`: the open links with members. */
  span(afterSeq: number, linkIds: readonly string[]): VersionSpan {
    const { store } = this.#ports;
    const { seq: heldSeq = 0, line } = store.inForce()?.current ?? {};
    if (line !== this.#line) this.forget();
    this.#line = line;
    for (const linkId of this.#lists.keys()) if (!linkIds.includes(linkId)) this.#lists.delete(linkId);
    const heads = store.historyHeads({ limit: listedVersionsMax, beforeSeq: heldSeq + 1 });
    const signatures = new Map(heads.map(({ seq, signature }) => [seq, signature]));
    const listed = new Set([...this.#lists.values()].flatMap((seqs) => [...(seqs ?? [])]));
    const seqs = [...new Set([...signatures.keys(), ...this.#fetched.keys(), ...listed])]
      .filter((seq) => afterSeq < seq && seq <= heldSeq)
      .sort((left, right) => right - left);
    const versions: OwnVersion[] = [];
    let gapSeq = 0;
    for (const seq of [...seqs, afterSeq]) {
      const expectedSeq = (versions.at(-1)?.seq ?? heldSeq + 1) - 1;
      if (seq < expectedSeq) {
        if (this.#unasked(linkIds).length > 0) return { versions, gapSeq, next: { type: 'lists.needed' } };
        gapSeq ||= expectedSeq;
      }
      if (seq === afterSeq) break;
      const version = this.#fromHistory(seq, signatures.get(seq)) ?? this.#fetched.get(seq);
      if (version !== undefined) versions.push(version);
      else if (listed.has(seq)) return { versions, gapSeq, next: { type: 'version.needed', seq } };
    }
    return { versions, gapSeq, next: null };
  }

  /** Returns the links to ask for their lists now. */
  askForLists(linkIds: readonly string[]): readonly string[] {
    const unasked = this.#unasked(linkIds);
    for (const linkId of unasked) this.#lists.set(linkId, null);
    return unasked;
  }

  /** Returns the question for a version, and the link to send it on. Null: no peer has listed that version. */
  askFor(seq: number): { readonly linkId: string; readonly question: HistoryQuestion } | null {
    const [linkId] = [...this.#lists].find(([, seqs]) => seqs?.has(seq)) ?? [];
    this.#base ??= this.#heldBase();
    if (linkId === undefined || this.#base === null) return null;
    this.#asked = { linkId, seq };
    const base = { seq: this.#base.seq, hash: this.#base.hash };
    return { linkId, question: { type: 'history', step: 'get', seq, base } };
  }

  /** Ends the question for a version. A link that has not answered is asked for no further version. */
  endQuestion(): void {
    if (this.#asked !== null) this.#lists.get(this.#asked.linkId)?.clear();
    this.#asked = null;
  }

  /** Takes a peer's answer, and ignores one that nobody has asked for. Returns whether the open question is answered now. */
  hear(linkId: string, answer: HistoryAnswer): boolean {
    if (answer.step === 'listed') {
      if (this.#lists.get(linkId) !== null) return false;
      this.#lists.set(linkId, new Set(answer.seqs));
      return this.#asked === null && ![...this.#lists.values()].includes(null);
    }
    if (this.#asked?.linkId !== linkId || this.#asked.seq !== answer.seq) return false;
    this.#asked = null;
    this.#lists.get(linkId)?.delete(answer.seq);
    if (answer.step === 'version' && !this.#take(answer)) this.#lists.get(linkId)?.clear();
    return true;
  }

  forget(): void {
    for (const cache of [this.#lists, this.#fetched, this.#stored]) cache.clear();
    this.#lastValues = new Map();
    this.#base = null;
    this.#asked = null;
  }

  #unasked(linkIds: readonly string[]): readonly string[] {
    return linkIds.filter((linkId) => !this.#lists.has(linkId)).slice(0, askedLinksMax - this.#lists.size);
  }

  // g[impl history.verified]
  /** Returns false if the answer is no earlier version of this grove. */
  #take(answer: EarlierVersion): boolean {
    const [ports, work] = [this.#ports, this.#work];
    const { seq, signature, leader_key } = answer;
    const current = ports.store.inForce()?.payload;
    const json = this.#payloadIn(answer);
    if (current === undefined || json === undefined) return false;
    const digest = work.digestPayload(json);
    const payload = verifiedEarlier(
      { ports, work },
      current,
      { payload: json, signature, leader_key },
      digest,
    );
    if (payload?.seq !== seq || !mayPrecede(payload, current)) return false;
    this.#base = { seq, hash: digest.hash, canonical: digest.canonical, payload: json };
    this.#fetched.set(seq, this.#reduced(payload));
    return true;
  }

  #payloadIn(answer: EarlierVersion): PatchBase['payload'] | undefined {
    if ('payload' in answer) return answer.payload;
    if (this.#base === null) return undefined;
    const { patch: splices, signature, capacity } = answer;
    const patch = { type: 'patch', base: this.#base.hash, splices, signature } as const;
    return this.#work.applyPatch(capacity === undefined ? patch : { ...patch, capacity }, this.#base)
      ?.payload;
  }

  #heldBase(): (PatchBase & { readonly seq: number }) | null {
    const [held] = this.#ports.store.history({ limit: 1 });
    if (held === undefined) return null;
    const { payload } = held.signed;
    return { ...held.version, payload, canonical: this.#work.digestPayload(payload).canonical };
  }

  #fromHistory(seq: number, signature: string | undefined): OwnVersion | undefined {
    if (signature === undefined) return undefined;
    const unread = this.#stored.has(signature) ? null : this.#ports.store.payloadAt(seq);
    if (unread !== null) this.#stored.set(signature, this.#reduced(payloadView(unread.signed.payload)));
    return this.#stored.get(signature);
  }

  #reduced({ trial: _trial, ...payload }: Payload): OwnVersion {
    const { fingerprint } = this.#ports.signer;
    const label = payload.members.find(({ fp }) => fp === fingerprint)?.label ?? '';
    const own = valuesOf(payload, fingerprint).map((entry): GroveValue => {
      const { name, kind } = entry;
      const value = isSealed(entry) ? secretText(this.#ports, payload, entry) : entry.value;
      if (value === null) return { name, kind, value: '', unreadable: 'cannot be decrypted on this node' };
      const last = this.#lastValues.get(name);
      return last?.value === value && last.kind === kind && last.unreadable === undefined
        ? last
        : { name, kind, value };
    });
    own.push({ name: memberLabelName, kind: 'text', value: label });
    this.#lastValues = new Map(own.map((value) => [value.name, value]));
    return { seq: payload.seq, createdAt: payload.created_at, values: this.#lastValues };
  }
}

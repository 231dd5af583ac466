/** Answers the peers that read this node's history. Only a restored node with 0.6.0 asks. */

import type { GroveLog, GrovePorts } from '../../actors/grove-ports.ts';
import { callbackActor } from '../../actors/inbox.ts';
import type { LinkTable } from '../../actors/links/link-table.ts';
import { noticesOf } from '../../actors/notice-board.ts';
import { whenStoreFails } from '../../actors/store-failure.ts';
import { sendFrom, wireOfLink } from '../../machines/index.ts';
import type { HistoryHeard } from '../../machines/peer/peer-events.ts';
import type { GroveStore } from '../ports/index.ts';
import {
  canonicalBytes,
  capacityOf,
  diffCanonical,
  encodeHistory,
  type HistoryAnswer,
  type HistoryQuestion,
  isListed,
  listedVersionsMax,
  payloadView,
  splicesMaxOf,
} from '../protocol/index.ts';

/** The pause before each answer. An answer reads two payloads, and no peer may keep the node busy with that. */
const answerPauseMs = 50;

interface HistoryNeeds {
  readonly ports: Pick<GrovePorts, 'store' | 'clock'>;
  readonly links: LinkTable;
  readonly log: GroveLog;
}

export function historyActor({ ports, links, log }: HistoryNeeds) {
  return callbackActor<HistoryHeard, Record<never, never>>(({ receive, self, system, inbox }) => {
    /** The newest question of each link. The links take turns. */
    const questions = new Map<string, HistoryQuestion>();
    const timer = inbox.timer(ports.clock, 'answer.due');
    const guarded = (work: () => void) =>
      whenStoreFails(work, (detail) => log.warn('the history could not be read', { detail }));

    /** Null if the link has closed, this node is revoked, or the peer is not listed as a member. */
    function linkWithMember(linkId: string) {
      const { standing, revoked } = noticesOf(system).supervisor;
      const link = links.get(linkId);
      return link !== null && standing !== null && !revoked && isListed(standing.members, link.fingerprint)
        ? link
        : null;
    }

    // g[impl history.served]
    function answerNext(): void {
      for (const [linkId, question] of questions) {
        const link = linkWithMember(linkId);
        // A whole payload could overflow a link with a backlog.
        if (link !== null && question.step === 'get' && link.waitingBytes > 0) continue;
        questions.delete(linkId);
        if (link === null) continue;
        guarded(() =>
          sendFrom(self, wireOfLink(system, linkId), answerTo(question, link.fingerprint, ports.store)),
        );
        break;
      }
      if (questions.size > 0) timer.set(answerPauseMs, answerNext);
    }

    receive(({ linkId, message }) => {
      if (linkWithMember(linkId) === null) return;
      if (message.step === 'list' || message.step === 'get') {
        questions.set(linkId, message);
        if (!timer.isSet) timer.set(answerPauseMs, answerNext);
      }
    });
  });
}

function answerTo(question: HistoryQuestion, asker: string, store: GroveStore): HistoryAnswer {
  const type = 'history';
  if (question.step === 'list') {
    const heads = store.historyHeads({ limit: listedVersionsMax, beforeSeq: Number.MAX_SAFE_INTEGER });
    return { type, step: 'listed', seqs: heads.map(({ seq }) => seq) };
  }
  /** A member must not read the values from before it joined. */
  const readable = (seq: number) => {
    const stored = store.payloadAt(seq);
    return stored !== null && payloadView(stored.signed.payload).members.some(({ fp }) => fp === asker)
      ? stored
      : null;
  };
  const { seq } = question;
  const missing = { type, step: 'missing', seq } as const;
  const signed = readable(seq)?.signed;
  if (signed?.leader_key == null) return missing;
  const { payload, signature, leader_key } = signed;
  // The asker would close the link on a line beyond the grove's present capacity.
  if (capacityOf(payloadView(payload)) > capacityOf(store.inForce()?.payload ?? {})) return missing;
  const capacity = payloadView(payload).capacity?.bytes;
  const head = { type, capacity, step: 'version', seq, signature, leader_key } as const;
  const base = readable(question.base.seq);
  if (base?.version.hash !== question.base.hash) return { ...head, payload };
  const canonical = canonicalBytes(payload);
  const patched = {
    ...head,
    patch: diffCanonical(canonicalBytes(base.signed.payload), canonical, splicesMaxOf(capacity)),
  };
  return encodeHistory(patched).length < canonical.length ? patched : { ...head, payload };
}

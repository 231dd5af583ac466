/**
 * The leader's side of enrolments that are relayed by members. The leader sends its linked members an `offer`
 * message, which says for how much longer it has a valid token. The members relay requests during that time.
 * The leader then decrypts and answers the relayed requests.
 */
import type { EnrolmentLines, EnrolmentPeer } from '../../ports/enrolment-lines.ts';
import type { Signer } from '../../ports/signer.ts';
import {
  type Invite,
  isListed,
  openEnrolment,
  parseStrictJson,
  printable,
  signAnswer,
  utf8Bytes,
} from '../../protocol/index.ts';
import { allowanceOf } from './allowance.ts';
import { enrolmentLimits } from './limits.ts';
import { answerText, askService, type EnrolmentOutcome, enrolMethod } from './requests.ts';
import type { EnrolmentService } from './service.ts';

export interface Passing {
  readonly lines: EnrolmentLines;
  readonly signer: Signer;
  /** Milliseconds of a monotonic clock. */
  elapsedMs(): number;
}

interface LeaderOptions extends Passing {
  readonly service: EnrolmentService;
  reportFault(method: string, error: unknown): void;
}

/**
 * An invite in a relayed answer is cut to this many addresses, because the answer must fit into one short
 * message to the relaying member.
 */
const invitersMax = 6;
const namesMax = 2;
const refusalCharactersMax = 600;

// g[impl enrolment.passed-on]
export function takePassedEnrolments(options: LeaderOptions) {
  const { lines, signer, service, reportFault } = options;
  const allowance = allowanceOf(options.elapsedMs, enrolmentLimits.passedPerMinuteMax);
  const knocks = allowanceOf(options.elapsedMs, enrolmentLimits.knocksPerMinuteMax);
  /** The remaining token lifetime, in milliseconds, that the leader last announced to its members. */
  let offeredMs = 0;
  let hasTokens = service.hasTokens;

  function isOwnMember({ fingerprint }: EnrolmentPeer): boolean {
    const grove = lines.grove();
    return grove?.leaderFingerprint === signer.fingerprint && isListed(grove.members, fingerprint);
  }
  function offerTo(peers: readonly EnrolmentPeer[]): void {
    const members = hasTokens ? peers.filter(isOwnMember) : [];
    if (members.length === 0) return;
    const valid_ms = service.validMs();
    offeredMs = Math.max(offeredMs, valid_ms);
    for (const peer of members) peer.send({ type: 'enrolment', step: 'offer', valid_ms });
  }
  /**
   * Tells every linked member for how much longer the leader has a valid token. The members relay enrolment
   * requests for that long.
   */
  function offer(): void {
    hasTokens = service.hasTokens;
    offeredMs = 0;
    offerTo(lines.peers());
  }
  /** If the last valid token has just been used up, tells the members that no token is valid any more. */
  function withdrawSpentOffer(): void {
    if (offeredMs > 0 && service.validMs() === 0) offer();
  }
  async function answer(peer: EnrolmentPeer, id: number, sealed: string): Promise<void> {
    const isAllowed = hasTokens && isOwnMember(peer) && allowance.take(peer.fingerprint);
    const opened = isAllowed ? openEnrolment(sealed, signer) : null;
    if (opened === null) return peer.send({ type: 'enrolment', step: 'declined', id });
    const params = parseStrictJson(utf8Bytes(opened.request));
    const machine = {
      fingerprint: opened.fingerprint,
      key: opened.key,
      from: service.through(peer.fingerprint),
    };
    const outcome = await askService(service, params.ok ? params.value : null, machine, shortInvite);
    const signed = signAnswer(answerText(shortRefusal(outcome)), sealed, signer);
    peer.send({ type: 'enrolment', step: 'answer', id, ...signed });
    if (outcome.ok) withdrawSpentOffer();
  }
  /**
   * Runs `work` once the actors have finished handling their current event. The listeners below are called
   * while an event is being handled, and the enrolment service cannot use the actors at that time.
   */
  function afterStep(work: () => void | Promise<void>): void {
    Promise.resolve()
      .then(() => (isClosed ? undefined : work()))
      .catch((error: unknown) => reportFault(enrolMethod, error));
  }

  let isClosed = false;
  const stop = lines.listen({
    greeted: (peer) => {
      if (hasTokens) afterStep(() => offerTo([peer]));
    },
    heard: (peer, message) => {
      if (message.step === 'request') afterStep(() => answer(peer, message.id, message.sealed));
      if (message.step === 'knock' && isOwnMember(peer) && knocks.take(peer.fingerprint))
        afterStep(() => service.knocked(message.fingerprint, service.through(peer.fingerprint)));
    },
    gone: () => {},
  });
  const close = () => {
    isClosed = true;
    stop();
  };
  return { offer, withdrawSpentOffer, close };
}

function shortInvite({ inviters, names = [], ...grove }: Invite): Invite {
  return { ...grove, inviters: inviters.slice(0, invitersMax), names: names.slice(0, namesMax) };
}

function shortRefusal(outcome: EnrolmentOutcome): EnrolmentOutcome {
  if (outcome.ok) return outcome;
  const { code, message } = outcome.reason;
  return { ok: false, reason: { code, message: printable(message, refusalCharactersMax) } };
}

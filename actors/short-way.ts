/**
 * The short way of a payload. Other nodes and operators wait until a payload is verified, forwarded and stored. For an
 * ordinary payload `ordinary-payloads.ts` does this first. The machines get the event of the payload some milliseconds
 * later, and their actions take the results from here instead of repeating the work.
 *
 * No other event reaches the machines in between: each line, timer, request and event of an IO actor calls `settle` first,
 * and so does each reader of a machine's state.
 */
import type { CandidateVerified, StoreDone } from '../machines/applier/applier-actors.ts';
import type { Standing } from '../machines/events.ts';
import type { PublishDone } from '../machines/publisher-machine.ts';
import type { SupervisorEmitted } from '../machines/supervisor/supervisor-context.ts';
import type { Clock } from '../src/ports/index.ts';
import type { VersionMessage } from '../src/protocol/types.ts';

/**
 * An event is postponed by this time and one more millisecond for each member: until then a payload has reached most
 * members of a grove on one computer. Apps wait for the machines, and so does the next publish.
 */
const postponedMs = 10;

/** How many copies of a payload from other links may wait for the machines. */
const copiesMax = 16;

/** What an action of the machines did, or the error that it threw. */
export type Attempt<Result> = { readonly result: Result } | { readonly error: unknown };

export function attempt<Result>(action: () => Result): Attempt<Result> {
  try {
    return { result: action() };
  } catch (error) {
    return { error };
  }
}

/** The results of the work on one payload, which the actions of the machines return. */
export interface DoneWork {
  readonly received?: {
    readonly message: VersionMessage;
    readonly verified: Attempt<CandidateVerified>;
    /** Null: not tried. */
    readonly stored: { readonly hash: string; readonly done: Attempt<StoreDone> } | null;
  };
  readonly published?: { readonly requestId: string; readonly done: Attempt<PublishDone> };
  /** The payload that was forwarded, and the links that carried it. */
  readonly sent?: { readonly hash: string; readonly links: readonly string[] };
}

/** A payload that was stored. */
export interface InForce {
  readonly standing: Standing;
  /** The events that the machines will emit about the payload, in this order. */
  readonly news: News;
  /** The tree announces it after this time. */
  readonly announceMs: number;
}

type News = readonly SupervisorEmitted[];

export class ShortWay {
  readonly #clock: Clock;
  readonly #report: (news: SupervisorEmitted) => void;
  /** No event is postponed, because a program observes the machines. */
  isFollowed = false;
  #timer: unknown = null;
  /** The payload whose event is postponed. `tell` sends the event, and `copies` those of copies from other links. */
  #untold: {
    readonly work: DoneWork;
    readonly standing: Standing;
    readonly news: News;
    readonly sinceMs: number;
    readonly tell: () => void;
    readonly copies: (() => void)[];
  } | null = null;
  /** Sends the leader's stored payload, which has not left yet. */
  #unsent: (() => void) | null = null;
  /** Events about the stored payload that operators do not have yet. */
  #unreported: SupervisorEmitted[] = [];
  /** For the payload whose event the machines are handling: the results, and the events that operators have. */
  #told: { readonly work: DoneWork; readonly news: News } | null = null;
  /** How long the event that the machines are handling was postponed. */
  #lateMs = 0;
  #isInStep = false;

  constructor(clock: Clock, report: (news: SupervisorEmitted) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  // g[impl leader.answer-first]
  /** Keeps the sending of the leader's stored payload until `sendHeld` or `settle` is called. */
  hold(send: () => void): void {
    this.#unsent = send;
  }

  sendHeld(): void {
    const send = this.#unsent;
    this.#unsent = null;
    send?.();
  }

  /**
   * Reports a stored payload to operators and postpones its event for the machines until the tree has to announce the
   * payload. Until then the processor is free for other nodes and programs that wait for the payload.
   */
  finish(work: DoneWork, { standing, news, announceMs }: InForce, tell: () => void): void {
    const sinceMs = this.#clock.monotonicMs();
    this.#untold = { work, standing, news, sinceMs, tell, copies: [] };
    this.#unreported = [...news];
    this.#reportNews();
    // A subscriber may have looked at the machines, or published the next payload.
    if (this.#untold?.work !== work) return;
    const delayMs = Math.min(announceMs, postponedMs + standing.members.length);
    if (this.isFollowed || delayMs === 0) this.settle();
    else this.#timer = this.#clock.setTimeout(() => this.settle(), delayMs);
  }

  /** Sends the machines the event of a payload that is not ordinary, with the results that exist already. */
  pass(work: DoneWork, tell: () => void): void {
    this.#tell(work, [], tell);
  }

  /** Sends a held payload to peers, and then the machines the postponed event of the payload in force. */
  settle(): void {
    this.sendHeld();
    // A subscriber may call `settle` between two events of a payload. Those events come before the machines' events.
    this.#reportNews();
    if (this.#untold === null) return;
    const { work, news, sinceMs, tell, copies } = this.#untold;
    this.#untold = null;
    this.#clock.clearTimeout(this.#timer);
    this.#lateMs = this.#clock.monotonicMs() - sinceMs;
    try {
      this.#tell(work, news, tell);
      for (const tellCopy of copies) tellCopy();
    } finally {
      this.#lateMs = 0;
    }
  }

  /** Postpones the event of a payload's copy with that of the payload. False: it is another payload, or too many wait. */
  postponeCopy({ signature }: VersionMessage, tell: () => void): boolean {
    const untold = this.#untold;
    if (untold?.standing.signature !== signature || untold.copies.length === copiesMax) return false;
    untold.copies.push(tell);
    return true;
  }

  /** Of the payload in force while its event is postponed; null otherwise. */
  get standing(): Standing | null {
    return this.#untold?.standing ?? null;
  }

  /** The results for the payload whose event the machines are handling; null while they handle another event. */
  get work(): DoneWork | null {
    return this.#told?.work ?? null;
  }

  /**
   * The clock of the machines. A postponed event reaches them before any timer fires, and timers that they set for it
   * run from the moment at which the payload was stored.
   */
  get machineClock(): Pick<Clock, 'setTimeout' | 'clearTimeout'> {
    return {
      setTimeout: (callback, delayMs) => {
        const fire = () => {
          this.settle();
          callback();
        };
        return this.#clock.setTimeout(fire, Math.max(delayMs - this.#lateMs, 0));
      },
      clearTimeout: (handle) => this.#clock.clearTimeout(handle),
    };
  }

  /** Whether the short way has sent this payload over the link. */
  hasSent(hash: string, linkId: string): boolean {
    const sent = this.#told?.work.sent;
    return sent?.hash === hash && sent.links.includes(linkId);
  }

  /** Whether operators were told of this event before the machines emitted it. */
  hasReported(event: SupervisorEmitted): boolean {
    return this.#told?.news.some((known) => isSameNews(known, event)) ?? false;
  }

  /** Calls subscribers from within a step of a machine. They may make requests. */
  observe(observer: () => void): void {
    const wasInStep = this.#isInStep;
    this.#isInStep = true;
    try {
      observer();
    } finally {
      this.#isInStep = wasInStep;
    }
  }

  /** False within a step of a machine: the machines' state is not final, and an event would wait in a mailbox. */
  get isOpen(): boolean {
    return !this.#isInStep;
  }

  #reportNews(): void {
    for (let event = this.#unreported.shift(); event !== undefined; event = this.#unreported.shift())
      this.#report(event);
  }

  #tell(work: DoneWork, news: News, tell: () => void): void {
    this.#told = { work, news };
    try {
      tell();
    } finally {
      this.#told = null;
    }
  }
}

/** The machines may handle a subscriber's request, and emit its events, before the postponed event is done. */
function isSameNews(one: SupervisorEmitted, other: SupervisorEmitted): boolean {
  return one.type === other.type && subjectOf(one) === subjectOf(other);
}

function subjectOf(event: SupervisorEmitted): unknown {
  if ('requestId' in event) return event.requestId;
  return 'seq' in event ? event.seq : null;
}

/** Returns the result of an earlier attempt, or throws its error in the actor whose action it is. */
export function resultOf<Result>(done: Attempt<Result>): Result {
  if ('error' in done) throw done.error;
  return done.result;
}

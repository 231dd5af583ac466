/**
 * When this node makes its own report.
 *
 * The leader should learn of a change within seconds, but a flapping app or a burst of publishes must not
 * flood the grove. So a request for a report is debounced, and a rest follows each report. The rest doubles
 * while the reported facts keep changing. After a publish the farthest members report first, so that each
 * nearer member sends one line with all reports from behind it.
 *
 * What must always hold: while a report is due, the timer `report` runs, or a burst holds the report back for
 * `burstMax` at most.
 */
import { backOffMs } from '../back-off.ts';
import { travelMsMax } from './member-losses.ts';
import { leaderLinkOf, ranksOf } from './next-hop.ts';
import { isLeading, RelayPart } from './relay-part.ts';

export interface PacingState {
  /**
   * Why a report is due: there is another version, or a reported fact may have changed. Only `publish`
   * repeats an unchanged report.
   */
  readonly due: 'publish' | 'change' | null;
  /** The timer `report` is running, either until the report is made or until the rest after it is over. */
  readonly isPaced: boolean;
  readonly restMs: number;
  /**
   * `on` means that publishes are following each other closely. `holding` means that a report is also waiting
   * for them to end.
   */
  readonly burst: 'none' | 'on' | 'holding';
  /** The apps whose results have cut a rest short under this version, with one entry for each time. */
  readonly hurriedBy?: readonly string[];
}

/**
 * How often one app may cut a rest short under one version. A failed first release has four results: the
 * installation, the change, the undo, and the undo's probation.
 */
const hurriesPerAppMax = 4;
const hurriesMax = 32;

/** The times that pace a node's own reports, in milliseconds. */
export const pacingTimes = {
  /**
   * The delay of a report after a publish. It lets the payload go out first, and gives the apps a moment to
   * follow.
   */
  afterPublish: 250,
  /** A member reports this much after those that are one link farther from the leader. */
  perRank: 150,
  /** The delay of a report after any change other than a publish. */
  afterChange: 700,
  /**
   * The rest between two reports. It doubles with each report that directly follows a rest, up to `restMax`.
   */
  rest: 1_000,
  restPerMember: 1.5,
  restMax: 60_000,
  /**
   * A burst of publishes is over after this time without a publish. A large grove waits `restPerMember` for
   * each member if that is longer.
   */
  pause: 500,
  /**
   * A burst holds a report back for this long at most, so that it reaches the leader within five seconds even
   * past a silent neighbour.
   */
  burstMax: 3_300,
  /**
   * The delay of a second report after the start. That report proves that the node runs, even after a quick
   * restart.
   */
  afterStart: travelMsMax + 1_000,
  leaderPulse: 5 * 60_000,
  pulse: 60 * 60_000,
};

export const idlePacing: PacingState = { due: null, isPaced: false, restMs: pacingTimes.rest, burst: 'none' };

export class Pacing extends RelayPart<PacingState, 'report' | 'pause' | 'burst' | 'pulse'> {
  // g[impl report.when]
  /** Asks for a report. A publish cuts a long rest short; any other request waits for the running timer. */
  request(why: 'publish' | 'change'): void {
    const { due, isPaced, restMs } = this.state;
    if (this.facts.membership === null) return;
    const isLongRest = isPaced && due !== 'publish' && why === 'publish' && restMs > this.#shortRest();
    this.state.due = due === 'publish' ? due : why;
    if (isPaced && !isLongRest) return;
    this.state.isPaced = true;
    const delayMs = why === 'publish' ? pacingTimes.afterPublish + this.#waveDelay : pacingTimes.afterChange;
    this.#resetRest(delayMs);
  }

  /**
   * Cuts a long rest short for an app's result, which an operator may be waiting for. The progress of a fetch
   * makes the rest long. A version allows only a few such cuts, so an app that flaps is paced.
   */
  hurry(app: string): void {
    const { restMs, hurriedBy = [] } = this.state;
    if (restMs <= this.#shortRest() || hurriedBy.length >= hurriesMax) return;
    if (hurriedBy.filter((one) => one === app).length >= hurriesPerAppMax) return;
    this.state.hurriedBy = [...hurriedBy, app];
    this.#resetRest(this.#shortRest(pacingTimes.afterChange));
  }

  renewHurries(): void {
    this.state.hurriedBy = [];
  }

  /**
   * Asks for another report after the shortest rest, because the last report did not have room for
   * everything.
   */
  requestRemainder(): void {
    this.state.due ??= 'change';
    this.#resetRest(this.#shortRest());
  }

  /** Tells the actor to make the report that is due, unless a burst holds it back. Returns whether it did. */
  makeIfDue(): boolean {
    const { due, burst, restMs } = this.state;
    if (due === null || this.facts.membership === null) this.state.isPaced = false;
    else if (burst !== 'none') this.state.burst = 'holding';
    else {
      this.state.due = null;
      this.outputs.push({ do: 'make-report', isForced: due === 'publish' });
      this.state.restMs = due === 'publish' ? this.#shortRest() : backOffMs(restMs, 1, pacingTimes.restMax);
      this.wait('report', this.state.restMs);
      return true;
    }
    return false;
  }

  /** Nothing had changed and no report was sent, so the back-off starts anew. */
  noteUnchanged(): void {
    this.#resetRest(pacingTimes.rest);
  }

  // g[impl report.burst]
  /**
   * Notes a publish, which may begin a burst. A publish soon after a report is likely to be followed by
   * another, which would outdate the next report at once.
   */
  notePublish(): void {
    const { burst, isPaced, due, restMs } = this.state;
    if (burst === 'none') {
      if (!isPaced || due === 'publish' || restMs > this.#shortRest()) return;
      this.state.burst = 'on';
      const waveMs = (ranksOf(this.facts) - 1) * pacingTimes.perRank;
      this.wait('burst', pacingTimes.burstMax - 2 * waveMs + this.#waveDelay);
    }
    this.wait('pause', this.#shortRest(pacingTimes.pause) + this.#waveDelay);
  }

  /**
   * Ends a burst, and tells the actor to make the report that was held back. Returns whether there was one.
   */
  endBurst(): boolean {
    const { burst } = this.state;
    this.state.burst = 'none';
    return burst === 'holding' && this.makeIfDue();
  }

  /** Schedules the heartbeat, which makes a node report now and then even if nothing has changed. */
  awaitPulse(which: 'first' | 'next'): void {
    const periodMs = isLeading(this.facts) ? pacingTimes.leaderPulse : pacingTimes.pulse;
    this.wait('pulse', which === 'first' ? pacingTimes.afterStart : periodMs);
  }

  #resetRest(delayMs: number): void {
    this.state.restMs = this.#shortRest();
    this.wait('report', delayMs);
  }

  // g[impl report.wave]
  get #waveDelay(): number {
    const ranks = ranksOf(this.facts);
    const rank = leaderLinkOf(this.facts) === undefined ? (this.facts.rank ?? ranks) : 1;
    return Math.max(0, ranks - rank) * pacingTimes.perRank;
  }

  #shortRest(minMs = pacingTimes.rest): number {
    return Math.max(minMs, (this.facts.membership?.members.length ?? 0) * pacingTimes.restPerMember);
  }
}

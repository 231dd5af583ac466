/**
 * Decides when this node makes its own report.
 *
 * The leader should learn of a change within seconds, but a flapping app or a burst of publishes must not
 * flood the grove. So a request for a report is debounced, and each report is followed by a rest, in which no
 * other report is made. The rest doubles while the reported facts keep changing. After a publish the farthest
 * members report first, so that each nearer member can forward their reports in one message with its own.
 *
 * What must always hold: while a report is due, either the timer `report` is running, or a burst of publishes
 * is delaying the report, for at most `burstMax`.
 */
import { backOffMs } from '../back-off.ts';
import { travelMsMax } from './member-losses.ts';
import { leaderLinkOf, ranksOf } from './next-hop.ts';
import { isLeading, RelayPart } from './relay-part.ts';

export interface PacingState {
  /**
   * Why a report is due. `publish` is used for a new version or a heartbeat, and the report is then sent even
   * if its content is unchanged. `change` means that a reported fact may have changed, and the report is sent
   * only if one has.
   */
  readonly due: 'publish' | 'change' | null;
  /** The timer `report` is running, either until the report is made or until the rest after it is over. */
  readonly isPaced: boolean;
  readonly restMs: number;
  /**
   * Whether a burst of publishes is under way. `on` means that publishes are following each other closely.
   * `holding` means the same, and that a due report is being delayed until the burst ends.
   */
  readonly burst: 'none' | 'on' | 'holding';
  /**
   * The apps that have shortened the rest between two reports since the last new version (see `hurry`). An
   * app is listed once for each time that it did so.
   */
  readonly hurriedBy?: readonly string[];
}

/**
 * How often one app may shorten the rest between two reports under one version. Four is enough for a first
 * release that fails, which has four results to report: the installation, the change, the undo, and the
 * undo's probation.
 */
const hurriesPerAppMax = 4;
const hurriesMax = 32;

/** The times that pace a node's own reports, in milliseconds. */
export const pacingTimes = {
  /**
   * The delay of a report after a publish. It lets the new version be forwarded first, and gives the apps a
   * moment to apply it.
   */
  afterPublish: 250,
  /**
   * After a publish, a member reports this much later than the members that are one hop farther from the
   * leader.
   */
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
   * The longest time that a burst of publishes may delay a report. It is chosen so that the report reaches
   * the leader within five seconds, even if one neighbour fails to confirm it and it has to take another
   * route.
   */
  burstMax: 3_300,
  /**
   * The delay of a second report after the node starts. After a quick restart, the first report may arrive
   * too soon after the loss of the node's links to prove that the node is running. The second one proves it.
   */
  afterStart: travelMsMax + 1_000,
  leaderPulse: 5 * 60_000,
  pulse: 60 * 60_000,
};

export const idlePacing: PacingState = { due: null, isPaced: false, restMs: pacingTimes.rest, burst: 'none' };

export class Pacing extends RelayPart<PacingState, 'report' | 'pause' | 'burst' | 'pulse'> {
  // g[impl report.when]
  /**
   * Schedules a report. If the timer `report` is already running, the request waits for it. The exception is
   * a publish during a long rest between reports, which restarts the timer with a short delay.
   */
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
   * Shortens a long rest between reports when an app's run or probation has ended, because an operator may be
   * waiting for that result. The rest is often long by then, because the progress of a fetch has caused many
   * reports. Only a few such shortcuts are allowed for each version, so a flapping app is still rate-limited.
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

  /**
   * Tells the actor to make the report that is due, unless a burst of publishes is delaying it. Returns
   * whether the actor was told to make a report.
   */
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
   * Ends a burst of publishes. If the burst was delaying a report, tells the actor to make that report now,
   * and returns true.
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

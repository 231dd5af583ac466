/**
 * Decides when this node makes its own report.
 *
 * The leader should learn of a change within seconds, but a flapping app or a burst of publishes must not
 * flood the grove. So requests for a report are debounced, and each report is followed by a rest: a period in
 * which no other report is made. The rest doubles as long as the reported facts keep changing.
 *
 * After a publish, the members that are farthest from the leader report first. Each nearer member can then
 * forward their reports and its own in one message.
 *
 * What must always hold: a report that is due is never forgotten. Either the timer `report` is running, or a
 * burst of publishes is delaying the report, for at most `burstMax`.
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
  /**
   * Whether the timer `report` is running. That timer is used both for the delay before a report, and for the
   * minimum wait after one.
   */
  readonly isPaced: boolean;
  readonly restMs: number;
  /**
   * Whether a burst of publishes is under way, which means that publishes follow each other closely. The
   * value is `on` during a burst, and becomes `holding` once a report is due and must wait for the burst to
   * end.
   */
  readonly burst: 'none' | 'on' | 'holding';
  /**
   * The apps that have made this node report early (see `hurry`) since the last new version. An app is listed
   * once for each time that it did so.
   */
  readonly hurriedBy?: readonly string[];
}

/**
 * How often one app may make this node report early (see `hurry`) before the next version arrives. Four is
 * enough for an app whose first release fails. That case has four results to report: the installation, the
 * change, the undo, and the health check after the undo.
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
   * The shortest time between two reports. While changes keep causing reports, the time doubles with each
   * report, up to `restMax`.
   */
  rest: 1_000,
  restPerMember: 1.5,
  restMax: 60_000,
  /**
   * A burst of publishes counts as over when nothing was published for this long. In a large grove the time
   * is `restPerMember` times the number of members, if that is longer.
   */
  pause: 500,
  /**
   * The longest time that a burst of publishes may delay a report. It is chosen so that the report reaches
   * the leader within five seconds, even if one neighbour does not answer and the report must take another
   * route.
   */
  burstMax: 3_300,
  /**
   * A node sends a second report this long after it starts, to prove that it is running. After a quick
   * restart, the first report is no proof. It arrives just after the node's old links were lost, so the
   * leader cannot distinguish it from a report that was in transit when the node died.
   */
  afterStart: travelMsMax + 1_000,
  leaderPulse: 5 * 60_000,
  pulse: 60 * 60_000,
};

export const idlePacing: PacingState = { due: null, isPaced: false, restMs: pacingTimes.rest, burst: 'none' };

export class Pacing extends RelayPart<PacingState, 'report' | 'pause' | 'burst' | 'pulse'> {
  // g[impl report.when]
  /**
   * Schedules a report. If the timer `report` is already running, the report is made when the timer fires.
   * But a publish does not wait for a long back-off: it restarts the timer with a short delay.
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
   * Makes this node report early when an app has finished a run or its probation, because an operator may be
   * waiting for that result. The back-off between reports is often long by then, because the progress of a
   * fetch has caused many reports. An app may do this only a few times for each version, so a flapping app is
   * still rate-limited.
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
   * Schedules another report as soon as the rate limit allows, because the last report had no room for all
   * lost members.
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

  /** Resets the back-off between reports. Called when a report was skipped because nothing had changed. */
  noteUnchanged(): void {
    this.#resetRest(pacingTimes.rest);
  }

  // g[impl report.burst]
  /**
   * Detects a burst of publishes, or extends one that is under way. If a publish comes soon after this node's
   * last report, more publishes are likely to follow. A report made now would soon be outdated, so reports
   * wait until the burst ends.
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

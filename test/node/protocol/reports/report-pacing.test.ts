/** When a node makes its own report. */
import { describe, expect, it } from 'vitest';
import {
  ByFingerprint,
  initialRelay,
  type RelayEvent,
  type RelayOutput,
  relayTimes,
} from '../../../../src/node/protocol/index.ts';
import { travelMsMax } from '../../../../src/node/protocol/reports/member-losses.ts';
import { leader } from '../fixtures.ts';
import {
  everybody,
  greeted,
  leaderFrom,
  member,
  membership,
  now,
  one,
  own,
  reportOf,
  run,
} from './relay-fixture.ts';

// g[verify report.when]
describe('a node’s own report', () => {
  const made = (count: number): RelayEvent => ({ type: 'report.made', report: reportOf(own, count), now });
  const waits = (outputs: readonly RelayOutput[]) =>
    outputs.flatMap((output) => (output.do === 'wait' && output.timer === 'report' ? [output.ms] : []));

  it('comes a moment after a publish, and is made whether or not anything else changed', () => {
    const begun = run(initialRelay({ fingerprint: own, known: ByFingerprint.of([]) }), {
      type: 'membership.changed',
      membership,
    });
    expect(waits(begun.outputs)[0]).toBeLessThan(relayTimes.afterPublish + 10);
    expect(run(begun.state, { type: 'report.due' }).outputs).toContainEqual({
      do: 'make-report',
      isForced: true,
    });
  });

  // g[verify report.wave]
  it('is delayed by rank: nodes near the leader report last, and add their report to those from farther away', () => {
    const members = Array.from({ length: 200 }, (_, index) => index.toString(16).padStart(64, '0'));
    const inLargeGrove = { ...membership, members: [...members, ...everybody].sort() };
    const delayAt = (rank: number, ...before: readonly RelayEvent[]) => {
      const linked = run(member, greeted('a', one), leaderFrom('a', rank - 1), ...before, {
        type: 'report.due',
      });
      const rested = run(linked.state, made(1), { type: 'report.due' }).state;
      return waits(run(rested, { type: 'membership.changed', membership: inLargeGrove }).outputs)[0];
    };
    const { afterPublish, perRank } = relayTimes;
    expect([1, 2, 3, 4].map((rank) => delayAt(rank))).toEqual([
      ...[afterPublish + 2 * perRank, afterPublish + perRank],
      ...[afterPublish, afterPublish],
    ]);
    // A link with the leader may be younger than the leader's last report.
    expect(delayAt(3, greeted('b', leader.fingerprint))).toBe(delayAt(1));
  });

  it('comes a second time soon after the start, later than a report from before the start could arrive', () => {
    const begun = run(initialRelay({ fingerprint: own, known: ByFingerprint.of([]) }), {
      type: 'membership.changed',
      membership,
    });
    expect(begun.outputs).toContainEqual({ do: 'wait', timer: 'pulse', ms: travelMsMax + 1_000 });
    const { state } = run(begun.state, { type: 'report.due' }, made(1), { type: 'report.due' });
    const again = run(state, { type: 'pulse.due' }, { type: 'report.due' });
    expect(again.outputs).toContainEqual({ do: 'make-report', isForced: true });
    expect(again.outputs).toContainEqual({ do: 'wait', timer: 'pulse', ms: relayTimes.pulse });
  });

  it('is paced for an app that flaps, but prompt for another app and under the next version', () => {
    let { state } = run(member, { type: 'report.due' }, { type: 'facts.changed' }, { type: 'report.due' });
    const isPrompt = (resultOf: string) => {
      const next = run(state, { type: 'facts.changed', resultOf }, { type: 'report.due' });
      state = next.state;
      return waits(next.outputs)[0] === relayTimes.afterChange;
    };
    expect(Array(20).fill('flapping').filter(isPrompt)).toHaveLength(4);
    expect(state.pacing.restMs).toBe(relayTimes.restMax);
    expect(isPrompt('shop')).toBe(true);
    state = run(state, { type: 'membership.changed', membership }, { type: 'report.due' }).state;
    expect(Array(20).fill('flapping').filter(isPrompt)).toHaveLength(4);
  });

  it('comes more and more seldom while things change all the time, and soon again after a publish', () => {
    let { state } = run(member, { type: 'report.due' }, made(1));
    const rests: (number | undefined)[] = [];
    for (let count = 2; count < 10; count += 1) {
      const next = run(state, { type: 'facts.changed' }, { type: 'report.due' }, made(count));
      rests.push(waits(next.outputs).at(-1));
      state = next.state;
    }
    expect(rests).toEqual([2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000, 60_000]);
    const published = run(state, { type: 'membership.changed', membership });
    expect(waits(published.outputs)[0]).toBeLessThan(1_000);
  });
});

// g[verify report.burst]
it.each(['pause.due', 'burst.due'] as const)(
  'a burst of publishes holds a report back until %s, also when apps changed meanwhile',
  (type) => {
    const resting = run(member, { type: 'report.due' }, { type: 'facts.changed' }).state;
    const held = run(resting, { type: 'membership.changed', membership }, { type: 'report.due' });
    const report = { do: 'make-report', isForced: true };
    expect(held.outputs).not.toContainEqual(report);
    expect(run(held.state, { type }).outputs).toContainEqual(report);
  },
);

/**
 * One dial attempt: the race over the addresses of a peer, on a manual clock. Its model proves the order of
 * the steps.
 */
import { describe, expect, it } from 'vitest';
import { createActor } from 'xstate';
import { attemptTargetsMax, dialAttemptMachine } from '../../../machines/dial/dial-attempt-machine.ts';
import { dialDelays } from '../../../machines/dial/dial-delays.ts';
import { targetsMax } from '../../../src/node/protocol/dialling/dial-limits.ts';
import { ManualClock } from '../manual-clock.ts';
import { type Answer, fakeDialAddress, fakeNetwork, fingerprintOf } from './dial-harness.ts';

const peer = fingerprintOf(7);
const a = '10.0.0.1:7891';
const b = '10.0.0.2:7891';
const c = '10.0.0.3:7891';

function targets(...addresses: string[]) {
  return addresses.map((address) => ({ address, fingerprint: peer }));
}

function race(addresses: readonly string[], answers: Readonly<Record<string, Answer>>) {
  const clock = new ManualClock();
  const network = fakeNetwork();
  for (const [address, answer] of Object.entries(answers)) network.answers.set(address, answer);
  const machine = dialAttemptMachine.provide({ actors: { dialAddress: fakeDialAddress(network, clock) } });
  const actor = createActor(machine, { clock, input: { attempt: 'one', targets: targets(...addresses) } });
  actor.start();
  return { actor, clock, network, output: () => actor.getSnapshot().output };
}

describe('a dial attempt', () => {
  it('has time to try every address of a peer before the attempt is over', () => {
    expect(targetsMax).toBeLessThanOrEqual(attemptTargetsMax);
    expect(targetsMax * dialDelays.raceStagger).toBeLessThan(dialDelays.attemptTimeout);
  });
});

describe('a dial attempt against the clock', () => {
  // g[verify dial.race]
  it('races silent addresses 250 ms apart, in their order', () => {
    const { clock, network } = race([a, b, c], {});
    clock.advance(5_000);
    expect(network.dials.map(({ at, address }) => [at, address])).toEqual([
      [0, a],
      [250, b],
      [500, c],
    ]);
  });

  // g[verify dial.race]
  it('dials the next address at once when one fails', () => {
    const { clock, network, output } = race([a, b, c], {
      [a]: { afterMs: 10, failure: 'unreachable' },
      [b]: { afterMs: 400 },
    });
    clock.advance(600);
    expect(network.dials.map(({ at, address }) => [at, address])).toEqual([
      [0, a],
      [10, b],
      [260, c],
    ]);
    expect(output()).toEqual({
      outcome: 'connected',
      linkId: `link to ${b}`,
      address: b,
      fingerprint: peer,
    });
  });

  // g[verify dial.cancel]
  it('cancels the other dials when one wins, and leaves no timer behind', () => {
    const { clock, network, output } = race([a, b, c], { [b]: { afterMs: 5 } });
    clock.advance(255);
    expect(output()?.outcome).toBe('connected');
    expect(network.cancelled).toEqual([a]);
    expect(network.dials.map(({ address }) => address)).toEqual([a, b]);
    expect(network.open.size).toBe(0);
    expect(clock.pending).toBe(0);
  });

  it('reports for every address how its dial failed', () => {
    const { clock, output } = race([a, b], {
      [a]: { afterMs: 10, failure: 'refused' },
      [b]: { afterMs: 20, failure: 'wrong_fingerprint' },
    });
    clock.advance(1_000);
    expect(output()).toEqual({
      outcome: 'failed',
      attempts: [
        { address: a, kind: 'refused', code: null, detail: 'refused' },
        { address: b, kind: 'wrong_fingerprint', code: null, detail: 'wrong_fingerprint' },
      ],
    });
    expect(clock.pending).toBe(0);
  });

  // g[verify dial.cancel]
  it('gives up on silent addresses after 15 s and cancels their dials', () => {
    const { clock, network, output } = race([a, b], { [a]: { afterMs: 10, failure: 'refused' } });
    clock.advance(dialDelays.attemptTimeout - 1);
    expect(output()).toBeUndefined();
    clock.advance(1);
    expect(output()).toMatchObject({
      outcome: 'failed',
      attempts: [
        { address: a, kind: 'refused' },
        { address: b, kind: 'timeout' },
      ],
    });
    expect(network.cancelled).toEqual([b]);
    expect(clock.pending).toBe(0);
  });

  // g[verify dial.cancel]
  it('cancels its dials when it is stopped', () => {
    const { actor, clock, network } = race([a, b], {});
    clock.advance(300);
    actor.stop();
    expect(network.cancelled).toEqual([a, b]);
    expect(clock.pending).toBe(0);
  });
});

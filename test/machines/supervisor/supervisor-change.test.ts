/**
 * One grove in place of another: the operator gets one answer, and the node ends in one of the two groves.
 */
import { describe, expect, it } from 'vitest';
import type { Found, JoinRequest } from '../../../machines/events.ts';
import { operator } from '../grove-fixtures.ts';
import { step, walk } from '../transition-rows.ts';
import {
  applied,
  broken,
  current,
  following,
  found,
  inputOf,
  join,
  leave,
  ledHere,
  outside,
  published,
  refusedWith,
  settled,
} from './supervisor-cases.ts';
import { pair } from './with-links.ts';

type Event = Parameters<typeof pair.transition>[1];

const departed = { type: 'grove.departed' } as const;
const resume = { ...inputOf(), type: 'grove.resume', actor: operator, formerMembers: [] } as const;
const refusal = { code: 'not_found', message: 'no' } as const;

/** The state after the events, and all answers on the way. */
function change(next: JoinRequest | Found, ...events: Event[]) {
  let snapshot = walk(pair, following, { ...leave, requestId: next.requestId, keepsRows: true, next });
  const answers = events.flatMap((event) => {
    const taken = step(pair, snapshot, event);
    snapshot = taken.snapshot;
    return settled(taken.rows);
  });
  return { value: snapshot.value, changing: snapshot.context.changing, answers };
}

// g[verify membership.instead]
describe('a change of groves', () => {
  it.each([
    ['a join', join, applied(current), following.value],
    ['a founding', found, published(ledHere, { requestId: 'f' }), { member: 'leading' }],
  ])('by %s is answered when the node is in the next grove', (_title, next, end, value) => {
    const answers = [{ requestId: next.requestId, verdict: { ok: true } }];
    expect(change(next, departed, next, end)).toMatchObject({ value, answers, changing: null });
  });

  it.each<[string, JoinRequest | Found, Event]>([
    ['nobody is reached', join, { type: 'xstate.done.actor.join', actorId: 'join', output: refusal }],
    ['the join is withdrawn', join, { type: 'request.withdraw', requestId: 'j' }],
    ['the join throws', join, broken('join')],
    ['the founding is refused', found, { type: 'publish.refused', requestId: 'f', actor: operator, refusal }],
    ['the publisher throws', found, broken('publisher')],
  ])('is refused only after the return to the kept grove when %s', (_title, next, end) => {
    const failing = [departed, next, end, broken('readKeptGrove')];
    expect(change(next, ...failing)).toMatchObject({ value: 'returning', answers: [] });
    const answers = [
      refusedWith(next.requestId, expect.any(String), expect.stringMatching(/back in its grove$/)),
    ];
    expect(change(next, ...failing, resume)).toMatchObject({
      value: following.value,
      answers,
      changing: null,
    });
  });

  it('ends in the old grove when the node cannot leave it', () => {
    const answers = [refusedWith('j', 'internal', 'leaving could not be stored: full')];
    expect(change(join, { type: 'depart.failed', detail: 'full' })).toEqual({
      changing: null,
      value: following.value,
      answers,
    });
  });

  it('refuses other requests while the node changes groves', () => {
    const answers = [refusedWith('f', 'operation_in_progress', expect.any(String))];
    expect(change(join, departed, found)).toMatchObject({ value: 'changingGroves', answers });
  });

  it('can be undone by a program that left the grove itself', () => {
    expect(step(pair, outside, resume).value).toEqual(following.value);
  });
});

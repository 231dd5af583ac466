/** Timers and callbacks of ports as events of a callback actor. */
import { expect, it } from 'vitest';
import { createActor, type EventObject } from 'xstate';
import { callbackActor, type Inbox, inboxOf, lastingInbox } from '../../actors/inbox.ts';
import { ManualClock } from '../machines/manual-clock.ts';

const mistake = new Error('a mistake of ours');
const fail = () => {
  throw mistake;
};
const newClock = () => Object.assign(new ManualClock(), { monotonicMs: () => 0 });

function started(begin: (inbox: Inbox) => void = () => {}) {
  const errors: unknown[] = [];
  const events: EventObject[] = [];
  const actor = createActor(
    callbackActor(({ inbox }) => begin(inbox)),
    { inspect: (seen) => seen.type === '@xstate.event' && events.push(seen.event) },
  );
  actor.subscribe({ error: (error) => errors.push(error) });
  actor.start();
  return { actor, inbox: inboxOf(actor), errors, events };
}

// g[verify membership.callbacks]
it.each(['start', 'timer', 'callback', 'read'])(
  'a throw in a %s fails the actor, and ends its timers',
  (place) => {
    const clock = newClock();
    const { inbox, errors } = started((own) => {
      own.timer(clock, 'other.due').set(1_000, fail);
      if (place === 'start') fail();
    });
    if (place === 'timer') inbox.timer(clock, 'look.due').set(1, fail);
    if (place === 'callback') inbox.callback('port.answered', fail)();
    if (place === 'read') inbox.readNow(fail);
    clock.advance(1);
    expect([errors, clock.pending]).toEqual([[mistake], 0]);
  },
);

it('an answer is handled after the running step, and not after the end of the actor', () => {
  const { actor, inbox } = started();
  const order: string[] = [];
  const answer = inbox.callback('port.answered', (text: string) => order.push(text));
  inbox.callback('work.asked', () => {
    answer('answer');
    order.push('step');
  })();
  actor.stop();
  answer('late');
  expect(order).toEqual(['step', 'answer']);
});

it('an inspector sees the event without the answer of the port', () => {
  const { inbox, events } = started();
  inbox.callback('port.answered', (_secret: string) => {})('hunter2');
  expect(events.at(-1)).toEqual({ type: 'port.answered' });
});

it('the timer of a lasting inbox reaches the replacement of its actor', () => {
  const clock = newClock();
  let present = started();
  lastingInbox(() => present.actor)
    .timer(clock, 'look.due')
    .set(1, fail);
  present.actor.stop();
  present = started();
  clock.advance(1);
  expect(present.errors).toEqual([mistake]);
});

it('an actor that returns its call of `receive` stops without an error', () => {
  const actor = createActor(callbackActor(({ receive }) => receive(() => {})));
  expect(actor.start().stop().getSnapshot().status).toBe('stopped');
});

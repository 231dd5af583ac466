/**
 * What the model of the publisher leaves out: the length of its wait, and the fields and words of its
 * answers.
 */
import { describe, expect, it } from 'vitest';
import type { Publish } from '../../machines/events.ts';
import type { PublishInput } from '../../machines/publisher/publisher-events.ts';
import { publisherMachine } from '../../machines/publisher/publisher-machine.ts';
import { publishQueueMax } from '../../src/node/protocol/index.ts';
import { leader } from '../node/protocol/fixtures.ts';
import { membershipOf, operator, own, second, third } from './grove-fixtures.ts';
import { begin, type Row, said, step, walk } from './transition-rows.ts';

const membership = membershipOf({}, { role: 'leader' });
const ownFingerprint = leader.fingerprint;

function publish(requestId: string, more: Partial<Publish> = {}): Publish {
  const change = { kind: 'republish' as const };
  return { type: 'publish', requestId, change, expectSeq: null, force: false, actor: operator, ...more };
}

/** The request in the shape that the publishing action receives. */
function request(requestId: string, more: object = {}) {
  return {
    requestId,
    change: { kind: 'republish' },
    expectSeq: null,
    force: false,
    actor: operator,
    ...more,
  };
}

const heard = (fingerprint: string, seq = 42) => ({ type: 'member.heard' as const, fingerprint, seq });

function started(of: typeof membership | null = membership) {
  return begin(publisherMachine, { membership: of, ownFingerprint });
}

type Publisher = ReturnType<typeof started>['snapshot'];

/** The request ids that the last of these events published. */
function published(from: Publisher, ...events: Parameters<typeof walk<typeof publisherMachine>>[2][]) {
  const before = walk(publisherMachine, from, ...events.slice(0, -1));
  const last = events.at(-1);
  if (last === undefined) throw new Error('at least one event');
  return actsIn(step(publisherMachine, before, last).rows).map(({ request: { requestId } }) => requestId);
}

function actsIn(rows: readonly Row[]) {
  return rows.flatMap((row) =>
    'act' in row && row.act === 'signAndStore' ? [row.with as PublishInput] : [],
  );
}

const publishes = (wanted: object, current: typeof membership | null): Row => ({
  act: 'signAndStore',
  with: { request: wanted, current: current?.version ?? null },
});
const holdOver = { type: 'xstate.after.holdTimeout.publisher.holding' } as never;

/** A publisher that has heard enough members to publish. */
const ready = walk(publisherMachine, started().snapshot, heard(own), heard(second));

describe('a publisher that starts', () => {
  // g[verify leader.hold]
  it('holds changes back for half a minute at most', () => {
    const { rows, snapshot } = started();
    expect(rows).toEqual([{ after: 'holdTimeout', delay: 30_000 }]);
    expect(published(snapshot, publish('a'))).toEqual([]);
    expect(published(snapshot, publish('a'), holdOver)).toEqual(['a']);
  });
});

describe('a change', () => {
  const publishing = step(publisherMachine, ready, publish('a', { expectSeq: 42 }));
  const next = membershipOf({ seq: 43 }, { role: 'leader' });
  const changes = { membersAdded: [third], membersRemoved: [], paramsChanged: ['greeting'] };
  const patch = { base: membership.version.hash, lineBytes: 300 };
  const stored = { type: 'publish.stored', membership: next, patch, ...changes } as const;

  // g[verify leader.persist-then-speak]
  it('is offered, and then reported, once the store has the payload', () => {
    expect(publishing.rows).toEqual([publishes(request('a', { expectSeq: 42 }), membership)]);
    expect(said(step(publisherMachine, publishing.snapshot, stored).rows)).toEqual([
      {
        to: 'parent',
        event: expect.objectContaining({
          type: 'payload.verified',
          offer: { version: next.version, lineBytes: next.lineBytes, patch },
        }),
      },
      {
        to: 'parent',
        event: {
          type: 'payload.published',
          requestId: 'a',
          actor: operator,
          membership: next,
          ...changes,
        },
      },
    ]);
  });

  const refusal = { code: 'requirements_invalid', message: 'too large' } as const;

  // g[verify leader.unchanged] g[verify leader.refusal]
  it.each([
    ['changes nothing', { type: 'draft.unchanged' }, { type: 'publish.unchanged', requestId: 'a' }],
    [
      'is refused',
      { type: 'draft.refused', refusal },
      { type: 'publish.refused', requestId: 'a', actor: operator, refusal },
    ],
  ] as const)('that %s is answered, and takes no number', (_title, answer, sent) => {
    const { rows, snapshot } = step(publisherMachine, publishing.snapshot, answer);
    expect(said(rows)).toEqual([{ to: 'parent', event: sent }]);
    expect(step(publisherMachine, snapshot, publish('b')).rows).toEqual([
      publishes(request('b'), membership),
    ]);
  });

  // g[verify leader.queue]
  it('a change is refused at once when the queue is full', () => {
    const many = Array.from({ length: publishQueueMax }, (_, index) => publish(`waiting ${index}`));
    const full = walk(publisherMachine, publishing.snapshot, ...many);
    const found = { type: 'found' as const, requestId: 'one more', label: 'x', actor: operator };
    for (const event of [publish('one more'), found]) {
      expect(step(publisherMachine, full, event).rows).toEqual([
        {
          to: 'parent',
          event: {
            type: 'publish.refused',
            requestId: 'one more',
            actor: operator,
            refusal: {
              code: 'operation_in_progress',
              message: '64 changes are waiting to be published: try again in a moment',
            },
          },
        },
      ]);
    }
  });
});

describe('a change that its operator withdraws', () => {
  const withdraw = { type: 'request.withdraw', requestId: 'a' } as const;

  // g[verify leader.withdraw]
  it('is refused while it waits, and never published', () => {
    const waiting = walk(publisherMachine, started().snapshot, publish('a'), publish('b'));
    const { rows, snapshot } = step(publisherMachine, waiting, withdraw);
    const refusal = {
      code: 'requirements_invalid',
      message: 'the change was withdrawn before it was published',
      details: { withdrawn: true },
    };
    const refused = { type: 'publish.refused', requestId: 'a', actor: operator, refusal };
    expect(rows).toEqual([{ to: 'parent', event: refused }]);
    expect(published(snapshot, heard(own), heard(second))).toEqual(['b']);
  });
});

// g[verify membership.founding]
it('founding is the first change, and waits for nobody', () => {
  const found = { type: 'found', requestId: 'f', label: 'clinic-1', actor: operator } as const;
  expect(step(publisherMachine, started(null).snapshot, found).rows).toEqual([
    publishes(request('f', { change: { kind: 'found', label: 'clinic-1' }, force: true }), null),
  ]);
});

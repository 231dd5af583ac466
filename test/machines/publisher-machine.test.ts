/**
 * The publisher, tested with pure transitions: what it waits for after a start, and how it publishes one change at a
 * time.
 */
import { describe, expect, it } from 'vitest';
import type { Publish } from '../../machines/events.ts';
import { type PublishInput, publisherMachine } from '../../machines/publisher-machine.ts';
import { publishQueueMax } from '../../src/protocol/index.ts';
import { leader } from '../protocol/fixtures.ts';
import { operator, outsider, own, second, standingOf, third } from './grove-fixtures.ts';
import { begin, eventsOf, type Row, said, step, walk } from './transition-rows.ts';

const standing = standingOf({}, { role: 'leader' });
const alone = standingOf({ members: [{ fp: leader.fingerprint, label: 'clinic-1' }] }, { role: 'leader' });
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
const changed = (seq: number) => ({ type: 'standing.changed' as const, standing: standingOf({ seq }) });

function started(of: typeof standing | null = standing) {
  return begin(publisherMachine, { standing: of, ownFingerprint });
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
    'act' in row && row.act === 'publishChange' ? [row.with as PublishInput] : [],
  );
}

const publishes = (wanted: object, current: typeof standing | null): Row => ({
  act: 'publishChange',
  with: { request: wanted, current: current?.version ?? null },
});
const holdOver = { type: 'xstate.after.holdTimeout.publisher.holding' } as never;

/** A publisher that has heard enough members to publish. */
const ready = walk(publisherMachine, started().snapshot, heard(own), heard(second));

describe('a publisher that starts', () => {
  it('knows no event that this file does not send', () => {
    expect(eventsOf(publisherMachine)).toEqual([
      'draft.refused',
      'draft.unchanged',
      'found',
      'member.heard',
      'publish',
      'publish.stored',
      'request.withdraw',
      'standing.changed',
    ]);
  });

  // g[verify leader.hold]
  it('holds changes back for half a minute at most', () => {
    const { rows, snapshot } = started();
    expect(rows).toEqual([{ after: 'holdTimeout', delay: 30_000 }]);
    expect(published(snapshot, publish('a'))).toEqual([]);
    expect(published(snapshot, publish('a'), holdOver)).toEqual(['a']);
  });

  // g[verify leader.hold]
  it('publishes after two members reported their payload, counting each member once and ignoring other nodes', () => {
    const { snapshot } = started();
    const one = [publish('a'), heard(own), heard(own), heard(outsider)];
    expect(published(snapshot, ...one)).toEqual([]);
    expect(published(snapshot, ...one, heard(second))).toEqual(['a']);
  });

  // g[verify leader.hold-after-crash]
  it('counts members that have just crashed only when every present member has reported', () => {
    const members = [leader.fingerprint, own, second, third].toSorted();
    const { snapshot } = started({ ...standing, members });
    const crashed = (fingerprint: string) => ({ ...heard(fingerprint), recovering: true });
    const two = [publish('a'), crashed(own), crashed(second)];
    const withoutOwn = { ...standingOf({ seq: 43 }), members: members.filter((member) => member !== own) };
    expect(published(snapshot, ...two)).toEqual([]);
    expect(published(snapshot, ...two, { type: 'standing.changed', standing: withoutOwn })).toEqual([]);
    expect(published(snapshot, ...two, crashed(third))).toEqual(['a']);
  });

  // g[verify leader.hold]
  it('waits for the only other member, and publishes at once in a grove without other members', () => {
    const members = [
      { fp: own, label: 'clinic-2' },
      { fp: leader.fingerprint, label: 'clinic-1' },
    ];
    const pair = started(standingOf({ members }, { role: 'leader' })).snapshot;
    expect(published(pair, publish('a'))).toEqual([]);
    expect(published(pair, publish('a'), heard(own))).toEqual(['a']);
    expect(published(started(alone).snapshot, publish('a'))).toEqual(['a']);
    expect(published(started(null).snapshot, publish('a'))).toEqual(['a']);
  });

  // g[verify leader.hold]
  it('waits on for a newer payload that a member said it holds', () => {
    const waiting = walk(
      publisherMachine,
      started().snapshot,
      heard(own, 50),
      heard(second, 48),
      publish('a'),
    );
    expect(published(waiting, changed(48))).toEqual([]);
    const { rows } = step(publisherMachine, walk(publisherMachine, waiting, changed(48)), changed(50));
    expect(rows).toContainEqual(publishes(request('a'), standingOf({ seq: 50 })));
  });

  // g[verify leader.hold]
  it('waits for nobody when a change is forced, and keeps the order', () => {
    const forced = publish('b', { force: true });
    expect(published(started().snapshot, publish('a'), forced)).toEqual(['a']);
    expect(published(started().snapshot, publish('a'), forced, { type: 'draft.unchanged' })).toEqual(['b']);
  });
});

describe('a publisher that learns of a newer payload', () => {
  const behind = step(publisherMachine, ready, heard(own, 44));

  // g[verify leader.hold-again]
  it('holds changes back until it is stored', () => {
    expect(behind.rows).toEqual([{ after: 'holdTimeout', delay: 30_000 }]);
    expect(published(behind.snapshot, publish('a'), changed(43))).toEqual([]);
    expect(published(behind.snapshot, publish('a'), changed(43), changed(44))).toEqual(['a']);
  });

  // g[verify leader.hold-again]
  it('waits 30 seconds at most, and waits again only when a member reports the newer payload again', () => {
    expect(published(behind.snapshot, holdOver, publish('a'))).toEqual(['a']);
    expect(published(behind.snapshot, holdOver, heard(second, 44), publish('a'))).toEqual([]);
  });

  // g[verify leader.hold-again]
  it('waits for a newer payload that a member announced, also after the start’s time-out', () => {
    const late = walk(publisherMachine, started().snapshot, holdOver, heard(own, 44), publish('a'));
    expect(published(late, changed(44))).toEqual(['a']);
  });

  // g[verify leader.hold-again]
  it('finishes the current change and delays the next one', () => {
    const busy = walk(publisherMachine, ready, publish('a'), heard(own, 44), publish('b'));
    expect(published(busy, { type: 'draft.unchanged' })).toEqual([]);
    expect(published(busy, { type: 'draft.unchanged' }, changed(44))).toEqual(['b']);
  });

  // g[verify leader.hold-again]
  it('does not wait with a forced change', () => {
    expect(published(behind.snapshot, publish('a', { force: true }))).toEqual(['a']);
  });

  // g[verify leader.hold]
  it('ignores the empty greeting of a member that is still joining', () => {
    expect(published(started().snapshot, publish('a'), heard(own, 0), heard(second, 0))).toEqual([]);
  });
});

describe('a change', () => {
  const publishing = step(publisherMachine, ready, publish('a', { expectSeq: 42 }));
  const next = standingOf({ seq: 43 }, { role: 'leader' });
  const changes = { membersAdded: [third], membersRemoved: [], paramsChanged: ['greeting'] };
  const patch = { base: standing.version.hash, lineBytes: 300 };
  const stored = { type: 'publish.stored', standing: next, patch, ...changes } as const;

  // g[verify leader.persist-then-speak]
  it('is reported to the supervisor once the store has the payload', () => {
    expect(publishing.rows).toEqual([publishes(request('a', { expectSeq: 42 }), standing)]);
    expect(said(step(publisherMachine, publishing.snapshot, stored).rows)).toEqual([
      {
        to: 'parent',
        event: {
          type: 'payload.published',
          requestId: 'a',
          actor: operator,
          standing: next,
          patch,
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
  ] as const)('that %s is answered, and takes no number', (_title, answer, told) => {
    const { rows, snapshot } = step(publisherMachine, publishing.snapshot, answer);
    expect(said(rows)).toEqual([{ to: 'parent', event: told }]);
    expect(step(publisherMachine, snapshot, publish('b')).rows).toEqual([publishes(request('b'), standing)]);
  });

  // g[verify leader.one-at-a-time]
  it('a change waits for the previous change and builds on its payload', () => {
    const waiting = step(publisherMachine, publishing.snapshot, publish('b'));
    expect(waiting.rows).toEqual([]);
    const { rows } = step(publisherMachine, waiting.snapshot, stored);
    expect(rows).toContainEqual(publishes(request('b'), next));
  });

  // g[verify leader.one-at-a-time]
  it('a late message about an older payload does not change the base of the next change', () => {
    const after = walk(publisherMachine, publishing.snapshot, stored, { type: 'standing.changed', standing });
    expect(step(publisherMachine, after, publish('b')).rows).toEqual([publishes(request('b'), next)]);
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

  // g[verify leader.withdraw]
  it('does not stop a change whose publish has started', () => {
    const publishing = walk(publisherMachine, ready, publish('a'));
    const { rows, changes } = step(publisherMachine, publishing, withdraw);
    expect([rows, changes]).toEqual([[], {}]);
  });
});

// g[verify membership.founding]
it('founding is the first change, and waits for nobody', () => {
  const found = { type: 'found', requestId: 'f', label: 'clinic-1', actor: operator } as const;
  expect(step(publisherMachine, started(null).snapshot, found).rows).toEqual([
    publishes(request('f', { change: { kind: 'found', label: 'clinic-1' }, force: true }), null),
  ]);
});

/** The supervisor and its children that fail, members that seem to be revoked, and the end. */
import { describe, expect, it } from 'vitest';
import { initialSupervisorContext } from '../../../machines/supervisor/supervisor-context.ts';
import { base, take } from '../../../machines/supervisor/supervisor-setup.ts';
import { leader } from '../../node/protocol/fixtures.ts';
import { membershipOf, outsider, second, third } from '../grove-fixtures.ts';
import { begin, step, walk } from '../transition-rows.ts';
import {
  accepted,
  address,
  applied,
  at,
  broken,
  close,
  closed,
  current,
  dialNobody,
  failed,
  following,
  greeted,
  inputOf,
  join,
  joining,
  leadingLinked,
  ledHere,
  linked,
  opened,
  publish,
  refusedRow,
  revoked,
  stopping,
  trust,
  trustNobodyForGood,
} from './supervisor-cases.ts';
import { pair } from './with-links.ts';

const { members } = current;

describe('stopping', () => {
  // g[verify membership.stop]
  it('saves, says goodbye on every link, and waits for them', () => {
    const { value, rows } = step(pair, linked, { type: 'shutdown' });
    expect([value, rows]).toEqual([
      { stopping: 'flushing' },
      [
        { to: 'dialLoop', event: { type: 'book.flush' } },
        close('1', 7, 'this node stops'),
        close('2', 7, 'this node stops'),
        trustNobodyForGood,
        dialNobody,
        expect.objectContaining({ event: { type: 'book.flushed' } }),
        { after: 'shutdownTimeout', delay: 2_000 },
      ],
    ]);
    const closing = walk(pair, stopping, { type: 'book.flushed' });
    expect(closing.value).toEqual({ stopping: 'closing' });
    const one = walk(pair, closing, closed('1', second));
    expect(one.status).toBe('active');
    expect(
      walk(pair, one, closed('2', third), {
        type: 'xstate.done.actor.peer.2',
        actorId: 'peer.2',
        output: undefined,
      }),
    ).toMatchObject({
      value: 'stopped',
      status: 'done',
    });
    const late = { type: 'xstate.after.shutdownTimeout.supervisor.stopping' } as never;
    expect(walk(pair, closing, late)).toMatchObject({ value: 'stopped', status: 'done' });
  });

  // g[verify membership.stop]
  it('saves what the dial loop hands over on the way out, even without a link', () => {
    const stoppingAlone = walk(pair, following, { type: 'shutdown' });
    const save = { type: 'book.save' as const, rows: [] };
    const { rows, snapshot } = step(pair, stoppingAlone, save);
    expect(rows).toEqual([{ to: 'storeWriter', event: save }]);
    expect(walk(pair, snapshot, { type: 'shutdown' }, { type: 'book.flushed' }).status).toBe('done');
  });
});

describe('a child that fails', () => {
  const forgiven = { raise: { type: 'restart.forgiven' }, delay: 60_000 };

  // g[verify membership.supervision]
  it.each([
    ['endpoint', [trust(members)]],
    ['storeWriter', []],
    [
      'tree',
      [
        opened('1', second),
        { to: 'peer.1', event: { type: 'peer.introduce' } },
        opened('2', third),
        { to: 'peer.2', event: { type: 'peer.introduce' } },
      ],
    ],
    [
      'dialLoop',
      ['1', '2'].map((linkId, index) => ({
        to: 'dialLoop',
        event: {
          type: 'link.up',
          linkId,
          fingerprint: index === 0 ? second : third,
          address: `${address}${linkId}`,
          direction: 'inbound',
          at: expect.any(String),
        },
      })),
    ],
  ])('is replaced and told what it has to know: %s', (name, primed) => {
    const { value, rows, changes } = step(pair, linked, broken(name));
    expect([value, changes]).toEqual([linked.value, { restarts: 1 }]);
    expect(rows).toEqual([forgiven, { stop: name }, { spawn: name, input: expect.anything() }, ...primed]);
  });

  const twoFailures = [broken('tree'), broken('tree')];

  // g[verify membership.reread]
  it('is replaced when it is the applier of a node with two peers, and the store is asked for its version', () => {
    const { value, rows, snapshot } = step(pair, linked, broken('applier'));
    expect([value, rows]).toEqual([
      linked.value,
      [
        { to: 'storeWriter', event: { type: 'store.compare', hash: current.version.hash } },
        forgiven,
        { stop: 'applier' },
        { spawn: 'applier', input: expect.anything() },
      ],
    ]);
    expect(walk(pair, snapshot, { type: 'store.ahead' }).value).toBe('healing');
  });

  // g[verify membership.supervision] g[verify leader.failed-publish]
  it('is replaced without a reread at the third failure: the publisher’s changes are answered, members need not greet again', () => {
    const waiting = walk(pair, leadingLinked, ...twoFailures, publish, { ...publish, requestId: 'q' });
    const { rows, changes } = step(pair, waiting, broken('publisher'));
    expect(changes).toEqual({ restarts: 3, publishing: [] });
    expect(rows).toEqual([
      forgiven,
      { stop: 'publisher' },
      { spawn: 'publisher', input: { ownFingerprint: leader.fingerprint, membership: ledHere } },
      refusedRow('p', 'internal', expect.stringContaining('publishing failed inside the node')),
      refusedRow('q', 'internal', expect.stringContaining('publishing failed inside the node')),
      { to: 'publisher', event: { type: 'member.heard', fingerprint: second, seq: 42 } },
      { to: 'publisher', event: { type: 'member.heard', fingerprint: third, seq: 42 } },
    ]);
  });

  // g[verify membership.supervision]
  it('while joining, an applier that is replaced without a reread gets the awaited invitation', () => {
    const applier = step(pair, walk(pair, joining, ...twoFailures), broken('applier'));
    expect(applier.rows.at(-1)).toEqual({ to: 'applier', event: { type: 'join.began', pin: join.pin } });
  });

  // g[verify membership.supervision]
  it('a failed peer actor closes its link, and the dial loop is told', () => {
    const { rows, snapshot } = step(pair, linked, broken('peer.1'));
    const reason = 'internal mistake on this link';
    expect(Object.keys(snapshot.context.links)).toEqual(['2']);
    expect(rows).toMatchObject([
      { raise: { type: 'link.forgiven', fingerprint: second }, delay: 60_000 },
      { stop: 'peer.1' },
      { to: 'endpoint', event: { type: 'link.reject', linkId: '1', code: 2, reason } },
      { to: 'tree', event: { type: 'link.gone', linkId: '1' } },
      {
        to: 'dialLoop',
        event: { type: 'link.down', fingerprint: second, greeted: true, error: true, reason },
      },
      { emit: { type: 'grove.peer-disconnected', fp: second, reason } },
    ]);
  });

  // g[verify membership.link-failures]
  it('repeated failures on links to one peer never stop the node, but its next links are refused for a minute', () => {
    const failing = Array.from({ length: 5 }, (_, index) => [
      accepted(`f${index}`, second),
      broken(`peer.f${index}`),
    ]).flat();
    const tired = walk(pair, following, ...failing, ...Array.from({ length: 5 }, () => broken('tree')));
    expect([tired.value, tired.context.restarts]).toEqual([following.value, 5]);
    const turnedAway = step(pair, tired, accepted('9', second));
    const reason = 'links to this peer failed too often within a minute';
    const reject = { to: 'endpoint', event: { type: 'link.reject', linkId: '9', code: 6, reason } };
    expect([turnedAway.rows, turnedAway.changes]).toEqual([[reject], {}]);
    const dialled = step(pair, tired, { ...accepted('9', second), type: 'link.dialled' });
    expect(dialled.rows).toMatchObject([
      reject,
      { to: 'dialLoop', event: { type: 'link.down', greeted: false } },
    ]);
    expect(step(pair, tired, accepted('9', third)).rows).toMatchObject([{ spawn: 'peer.9' }, {}]);
    const sixth = walk(pair, tired, accepted('8', third), broken('peer.8'));
    expect(sixth.value).toEqual(following.value);
    const forgiven = walk(pair, tired, { type: 'link.forgiven', fingerprint: second });
    expect(step(pair, forgiven, accepted('9', second)).rows).toMatchObject([{ spawn: 'peer.9' }, {}]);
  });

  // g[verify membership.supervision]
  it('is too much when it happens a sixth time within a minute', () => {
    const five = walk(pair, linked, ...Array.from({ length: 5 }, () => broken('tree')));
    expect([five.value, five.context.restarts]).toEqual([linked.value, 5]);
    const patient = walk(pair, five, { type: 'restart.forgiven' }, broken('tree'));
    expect(patient.value).toEqual(linked.value);
    const { value, rows, changes } = step(pair, five, broken('tree'));
    const failure = 'tree failed again after 5 restarts: a mistake';
    expect([value, changes]).toEqual(['failed', { failure }]);
    expect(rows).toEqual([
      { stop: 'runs' },
      { cancel: 'child.runs' },
      { emit: { type: 'node.failed', detail: failure } },
      close('1', 7, 'this node stops'),
      close('2', 7, 'this node stops'),
      trustNobodyForGood,
      dialNobody,
    ]);
    expect(step(pair, failed, broken('applier'))).toMatchObject({ value: 'failed', rows: [] });
    expect(step(pair, failed, { type: 'shutdown' }).value).toEqual({ stopping: 'flushing' });
  });
});

describe('an event for a stopped actor', () => {
  it.each([
    ['an added child', { do: 'child', name: 'gone', event: { type: 'app.request' } }],
    ['the publisher', { do: 'publisher', event: publish }],
  ] as const)('is dropped: %s', (_title, effect) => {
    const machine = base
      .extend({ actions: { send: take(() => ({ changes: {}, effects: [effect] })) } })
      .createMachine({ context: ({ input }) => initialSupervisorContext(input), entry: 'send' });
    expect(begin(machine, inputOf()).rows).toEqual([]);
  });
});

describe('a dial loop that is replaced', () => {
  const row = (fingerprint: string, text: string) => ({
    fingerprint,
    addresses: [{ address: text, source: 'verified' as const }],
    lastConnectedAt: at,
    lastSeenAt: null,
  });
  const save = (...rows: ReturnType<typeof row>[]) => ({ type: 'book.save' as const, rows });
  const replaced = (from: typeof linked) => {
    const { rows } = step(pair, from, broken('dialLoop'));
    return rows.flatMap((each) => ('spawn' in each ? [each.input] : []));
  };

  // g[verify membership.supervision]
  it('has the latest row of each member, and of former members', () => {
    const saved = walk(
      pair,
      linked,
      save(row(second, '10.0.0.8:1'), row(third, '10.0.0.3:1')),
      save(row(second, '10.0.0.9:1'), row(outsider, '10.0.0.7:1')),
    );
    const kept = [row(third, '10.0.0.3:1'), row(second, '10.0.0.9:1'), row(outsider, '10.0.0.7:1')];
    expect(replaced(saved)).toMatchObject([{ members, rows: kept }]);
    const without = membershipOf({ seq: 43 }, { members: members.filter((member) => member !== third) });
    const fewer = walk(pair, saved, applied(without, { membersRemoved: [third] }));
    expect(replaced(fewer)).toMatchObject([{ rows: kept }]);
  });

  // g[verify membership.supervision]
  it('dials the leader only once the node is revoked', () => {
    expect(replaced(revoked)).toMatchObject([{ members: [current.leaderFingerprint] }]);
  });
});

describe('a member whose peers say that it was revoked', () => {
  const reportRemoval = (linkId: string, fingerprint: string) =>
    closed(linkId, fingerprint, { code: 4, reason: 'seq=43' });
  const suspect = (on: boolean) => ({ to: 'dialLoop', event: { type: 'revocation.suspected', on } });

  // g[verify membership.suspected]
  it('believes two members, and no less', () => {
    const one = walk(pair, linked, reportRemoval('1', second));
    expect(one.value).toEqual({ member: { following: 'trusted' } });
    const again = walk(pair, one, accepted('3', second), reportRemoval('3', second));
    expect(again.value).toEqual({ member: { following: 'trusted' } });
    const two = step(pair, one, reportRemoval('2', third));
    expect([two.value, two.rows.at(-1)]).toEqual([
      { member: { following: 'suspectedRevoked' } },
      suspect(true),
    ]);
    const link = walk(pair, two.snapshot, accepted('4', third));
    const back = step(pair, link, greeted('4', third));
    expect([back.value, back.rows.at(-1)]).toEqual([{ member: { following: 'trusted' } }, suspect(false)]);
  });
});

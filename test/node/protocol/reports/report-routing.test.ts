/** How reports find their way to the leader. */
import { describe, expect, it } from 'vitest';
import {
  ByFingerprint,
  encodeMessage,
  initialRelay,
  type RelayEvent,
  type RelayOutput,
  relayTimes,
  shortLineBytesMax,
  withChunks,
} from '../../../../src/node/protocol/index.ts';
import { attach } from '../../../../src/node/protocol/reports/report-attachments.ts';
import { leader } from '../fixtures.ts';
import {
  far,
  greeted,
  leaderFrom,
  member,
  membership,
  now,
  numbersFrom,
  one,
  other,
  own,
  reportOf,
  reportsFrom,
  run,
  sent,
} from './relay-fixture.ts';

// g[verify report.leader]
it('the leader’s report goes on over every link but the one that brought it, and to links that come later', () => {
  const linked = run(member, greeted('a', one), greeted('b', other)).state;
  const { state, outputs } = run(linked, leaderFrom('a', 1));
  expect([sent(outputs), state.rank]).toEqual([[['b', ['leader']]], 2]);
  expect(sent(run(state, leaderFrom('b', 1)).outputs)).toEqual([]);
  expect(sent(run(state, greeted('c', far)).outputs)).toEqual([['c', ['leader']]]);
});

// g[verify report.leader]
it('the leader sends new links the report of its last round, until the next round with a newer report', () => {
  const made = (count: number): RelayEvent => {
    return { type: 'report.made', report: reportOf(leader.fingerprint, count), now };
  };
  const alone = initialRelay({ fingerprint: leader.fingerprint, known: ByFingerprint.of([]) });
  const flooded = run(
    alone,
    { type: 'membership.changed', membership },
    greeted('a', one),
    made(10),
    made(20),
  );
  const counts = ({ outputs }: Pick<typeof flooded, 'outputs'>) =>
    outputs.flatMap((output) =>
      output.do === 'send' ? [[output.linkId, ...output.message.entries.map(({ count }) => count)]] : [],
    );
  expect(counts(flooded)).toEqual([['a', 10]]);
  const later = run(flooded.state, greeted('b', other));
  expect(counts(later)).toEqual([['b', 10]]);
  expect(counts(run(later.state, { type: 'telling.due' }, greeted('c', far)))).toEqual([
    ['a', 20],
    ['b', 20],
    ['c', 20],
  ]);
});

// g[verify report.reminder] g[verify report.rank]
it('a leader that hears an unknown report of its own reports again, and keeps its rank', () => {
  const alone = initialRelay({ fingerprint: leader.fingerprint, known: ByFingerprint.of([]) });
  const linked = run(
    alone,
    { type: 'membership.changed', membership },
    { type: 'report.due' },
    greeted('a', one),
  );
  const { state, outputs } = run(linked.state, leaderFrom('a', 1), { type: 'report.due' });
  expect(state.rank).toBe(0);
  expect(outputs).toContainEqual({ do: 'make-report', isForced: true });
});

// g[verify report.leader]
it('a node that is linked with a new leader passes on the report that came before the change', () => {
  const linked = run(member, greeted('a', one), greeted('b', other), reportsFrom('a', one)).state;
  const next = { ...membership, leaderFingerprint: one, version: { ...membership.version, seq: 9 } };
  const { state, outputs } = run(linked, { type: 'membership.changed', membership: next });
  expect([sent(outputs), state.rank]).toEqual([[['b', ['one']]], 1]);
});

describe('reports of members', () => {
  // g[verify report.relay] g[verify report.rank]
  it('go to the neighbour that is nearest to the leader, many in one line', () => {
    const { state } = run(
      member,
      greeted('a', one),
      greeted('b', other),
      leaderFrom('a', 3),
      leaderFrom('b', 2),
    );
    const { outputs } = run(state, reportsFrom('a', one, far), { type: 'relay.due' });
    expect(sent(outputs)).toEqual([['b', ['one', 'far']]]);
  });

  // g[verify report.relay]
  it('leave room in a full line for the number of the batch', () => {
    const linked = run(member, greeted('a', one), leaderFrom('a', 1)).state;
    const state = { ...linked, links: linked.links.map((link) => ({ ...link, batches: 2 ** 52 })) };
    const short = [one, other, far].map((fingerprint) => ({ fingerprint, report: reportOf(fingerprint, 5) }));
    const lineCounts = new Set<number>();
    for (let bytes = 800; bytes < 1_100; bytes += 1) {
      const problems = ['x'.repeat(bytes)];
      const reports = short.map(({ fingerprint, report }) => ({
        fingerprint,
        report: { ...report, problems },
      }));
      const { outputs } = run(state, numbersFrom('a', { reports }), { type: 'relay.due' });
      const lines = outputs.flatMap((output) =>
        output.do === 'send' ? [encodeMessage(output.message)] : [],
      );
      for (const line of lines) expect(line.length).toBeLessThanOrEqual(shortLineBytesMax);
      lineCounts.add(lines.length);
    }
    expect([...lineCounts]).toEqual([1, 2]);
  });

  // g[verify report.rank]
  it('ignore the rank of a neighbour that still follows another leader, and hands on the new leader’s report', () => {
    const state = run(member, greeted('a', one), greeted('b', other), leaderFrom('a', 1)).state;
    const stillFollows = { ...leaderFrom('b', 0, 11), batch: 3 } as RelayEvent;
    const { outputs } = run(state, stillFollows, reportsFrom('b', far), { type: 'relay.due' });
    expect(sent(outputs)).toContainEqual(['a', ['far']]);
    expect(sent(outputs)).not.toContainEqual(['b', ['far']]);
  });

  // g[verify report.around]
  it('go around a neighbour that does not announce the newest version, because it may have vanished', () => {
    const { state } = run(
      member,
      greeted('a', one),
      greeted('b', other),
      leaderFrom('a', 1),
      leaderFrom('b', 2),
    );
    const holdings = [
      { linkId: 'a', theirs: { seq: membership.version.seq - 1, hash: '' } },
      { linkId: 'b', theirs: membership.version },
    ];
    const { outputs } = run({ ...state, rank: 3 }, reportsFrom('b', far), { type: 'relay.due', holdings });
    expect(sent(outputs)).toEqual([['b', ['far']]]);
  });

  // g[verify report.rank]
  it('wait while no neighbour is nearer to the leader than this node', () => {
    const { state } = run(
      member,
      greeted('a', one),
      greeted('b', other),
      leaderFrom('a', 1),
      leaderFrom('b', 5),
    );
    const alone = run(
      state,
      reportsFrom('b', far),
      { type: 'link.gone', linkId: 'a', loss: null },
      { type: 'relay.due' },
    );
    expect(sent(alone.outputs)).toEqual([]);
    const found = run(alone.state, greeted('c', leader.fingerprint), { type: 'relay.due' });
    expect(sent(found.outputs).at(-1)).toEqual(['c', ['far']]);
  });

  // g[verify report.relay]
  it('that wait go out when the leader’s report shows which neighbour is nearer to the leader', () => {
    const waiting = run(member, greeted('a', one), reportsFrom('a', far), { type: 'relay.due' });
    expect(sent(waiting.outputs)).toEqual([]);
    const found = run(waiting.state, leaderFrom('a', 1));
    expect(found.outputs).toContainEqual({ do: 'wait', timer: 'relay', ms: relayTimes.relay });
    expect(sent(run(found.state, { type: 'relay.due' }).outputs)).toEqual([['a', ['far']]]);
  });

  // g[verify report.step-back]
  it('take a way round when the nearer neighbour is gone, and other neighbours learn first that this node is farther', () => {
    const linked = run(
      member,
      ...[greeted('a', one), greeted('b', other), greeted('c', far)],
      ...[leaderFrom('a', 1), leaderFrom('b', 2), leaderFrom('c', 3)],
    ).state;
    const { state, outputs } = run(
      linked,
      { type: 'link.gone', linkId: 'a', loss: null },
      reportsFrom('c', far),
      { type: 'relay.due' },
    );
    expect(state.rank).toBe(3);
    expect(sent(outputs)).toEqual([
      ['b', ['leader']],
      ['c', ['leader']],
      ['b', ['far']],
    ]);
  });

  // g[verify report.step-back] g[verify report.way-lost]
  it('take one way round for each report of the leader, and after a second lost route wait for the report that this node asks for', () => {
    const handOn: RelayEvent = { type: 'relay.due' };
    const gone = (linkId: string): RelayEvent => ({ type: 'link.gone', linkId, loss: null });
    const once = run(
      member,
      ...[greeted('a', one), greeted('b', far), greeted('c', other)],
      ...[leaderFrom('a', 0), leaderFrom('b', 2), leaderFrom('c', 3)],
      ...[gone('a'), reportsFrom('c', far), handOn],
    );
    expect(sent(once.outputs).at(-1)).toEqual(['b', ['far']]);
    const twice = run(once.state, gone('b'), handOn, { type: 'watch.due' });
    expect(twice.outputs.filter((output) => output.do === 'send')).toMatchObject([
      { linkId: 'c', message: { entries: [], asks: 10 } },
    ]);
    const answered = run(twice.state, leaderFrom('c', 1, 11), handOn);
    expect(sent(answered.outputs)).toEqual([['c', ['far']]]);
    const again = run(answered.state, greeted('d', one), leaderFrom('d', 3, 11), gone('c'), handOn);
    expect(sent(again.outputs).at(-1)).toEqual(['d', ['far']]);
  });

  // g[verify report.step-back]
  it('wait when every way round is longer than a grove of this size can need', () => {
    const linked = run(
      member,
      greeted('a', one),
      greeted('b', other),
      leaderFrom('a', 8),
      leaderFrom('b', 9),
    );
    const { outputs } = run(
      linked.state,
      { type: 'link.gone', linkId: 'a', loss: null },
      reportsFrom('b', far),
      { type: 'relay.due' },
    );
    expect(sent(outputs)).toEqual([]);
  });

  // g[verify report.resend]
  it('are sent again over the next link when the one that carried them ends', () => {
    const { state } = run(member, greeted('a', leader.fingerprint), greeted('b', one), leaderFrom('b', 1));
    const handedOn = run(state, reportsFrom('b', far), { type: 'relay.due' });
    expect(sent(handedOn.outputs)).toEqual([['a', ['far']]]);
    const again = run(handedOn.state, { type: 'link.gone', linkId: 'a', loss: null }, { type: 'relay.due' });
    expect(sent(again.outputs)).toEqual([['b', expect.arrayContaining(['far'])]]);
  });

  // g[verify report.resend]
  it('are sent again, though confirmed, unless the link ended in good order and no other way is left', () => {
    const { state } = run(member, greeted('a', leader.fingerprint), reportsFrom('b', far));
    const confirmed = run(state, { type: 'relay.due' }, numbersFrom('a', { confirms: 1 })).state;
    const sentAfter = (
      loss: { sinceMs: number; hasLeft: boolean } | null,
      ...events: readonly RelayEvent[]
    ) => {
      const { outputs } = run(confirmed, ...events, { type: 'link.gone', linkId: 'a', loss });
      expect(sent(outputs)).toEqual([]);
      const gone = run(confirmed, ...events, { type: 'link.gone', linkId: 'a', loss }).state;
      return sent(run(gone, greeted('c', leader.fingerprint), { type: 'relay.due' }).outputs);
    };
    expect(sentAfter({ sinceMs: now + 30_000, hasLeft: false })).toEqual([['c', ['far']]]);
    expect(sentAfter(null)).toEqual([]);
    // The leader may have started again.
    expect(sentAfter(null, greeted('b', leader.fingerprint))).toEqual([['b', ['far']]]);
  });

  // g[verify report.resend]
  it('are sent again when a member that confirmed them leaves, because it may not have reached the leader', () => {
    const handed = run(member, greeted('a', one), leaderFrom('a', 1), reportsFrom('b', far), {
      type: 'relay.due',
    });
    const left = run(handed.state, numbersFrom('a', { confirms: 1 }), {
      type: 'link.gone',
      linkId: 'a',
      loss: null,
    });
    const { outputs } = run(left.state, greeted('c', leader.fingerprint), { type: 'relay.due' });
    expect(sent(outputs)).toContainEqual(['c', ['far']]);
  });

  // g[verify report.newest]
  it('are stored once: an older or repeated report is ignored', () => {
    const { state } = run(
      member,
      greeted('a', leader.fingerprint),
      greeted('b', one),
      reportsFrom('b', far),
      {
        type: 'relay.due',
      },
    );
    const again = run(state, reportsFrom('b', far), { type: 'relay.due' });
    expect([again.state.known, sent(again.outputs)]).toEqual([state.known, []]);
  });
});

describe('a neighbour that does not confirm what it was handed', () => {
  const near = run(member, greeted('a', one), greeted('b', other), leaderFrom('a', 1), leaderFrom('b', 2));
  const [two, handOn, wait] = [
    { ...near.state, rank: 3 },
    { type: 'relay.due' },
    { type: 'watch.due' },
  ] as const;
  const numbers = (outputs: readonly RelayOutput[]) =>
    outputs.flatMap((output) => {
      if (output.do !== 'send') return [];
      const { batch, confirms, asks } = output.message;
      return [{ to: output.linkId, batch, confirms, asks }];
    });

  // g[verify report.confirmed]
  it('gets no more reports: waiting and later reports go to the next neighbour', () => {
    const handed = run(two, reportsFrom('b', far), handOn);
    expect(sent(handed.outputs)).toEqual([['a', ['far']]]);
    const late = run(handed.state, wait, wait, handOn);
    expect(sent(late.outputs)).toEqual([['b', ['far']]]);
    expect(sent(run(late.state, reportsFrom('b', other), handOn).outputs)).toEqual([['b', ['other']]]);
    const answered = run(late.state, numbersFrom('a', { confirms: 1 }), reportsFrom('b', other), handOn);
    expect(sent(answered.outputs)).toEqual([['a', ['other']]]);
  });

  // g[verify report.confirmed]
  it('is distinguished from a neighbour that confirms: reports to that one are not sent again', () => {
    const handed = run(two, reportsFrom('b', far), handOn, wait, numbersFrom('a', { confirms: 1 }));
    expect(sent(run(handed.state, wait, wait, handOn).outputs)).toEqual([]);
  });

  // g[verify report.confirmed]
  it('may have returned reports: its late confirmation does not remove them from the outbox', () => {
    const late = run(two, reportsFrom('b', far), handOn, wait, wait, handOn);
    const back = numbersFrom('b', { repeated: [far], batch: 9 });
    const { outputs } = run(late.state, back, numbersFrom('a', { confirms: 1 }), handOn);
    expect(sent(outputs)[0]).toEqual(['a', ['far']]);
  });

  // g[verify report.confirmed]
  it('may have no way itself: a node confirms only what it has handed on, also what it knew before', () => {
    const batch = { ...reportsFrom('c', far), batch: 4 } as RelayEvent;
    const stuck = run(member, greeted('a', one), greeted('c', far), batch, handOn);
    expect(numbers(stuck.outputs)).toEqual([]);
    const again = numbersFrom('c', { repeated: [far], batch: 5 });
    const found = run(stuck.state, again, leaderFrom('a', 1), handOn);
    expect(numbers(found.outputs).slice(-2)).toEqual([
      { to: 'a', batch: 1 },
      { to: 'c', confirms: 5 },
    ]);
  });

  // g[verify report.way-lost]
  it('leaves the node without a way when it was the last one: every node asks once for the leader’s next report', () => {
    const lost = run(two, reportsFrom('b', far), handOn, wait, wait, handOn, wait, wait);
    const question = [
      { to: 'a', asks: 10 },
      { to: 'b', asks: 10 },
    ];
    expect(numbers(lost.outputs).slice(-2)).toEqual(question);
    const passed = run(near.state, numbersFrom('a', { asks: 10 }), numbersFrom('b', { asks: 10 }));
    expect(numbers(passed.outputs)).toEqual([{ to: 'b', asks: 10 }]);
    // An invented number would keep the node from passing on the next question.
    expect(numbers(run(near.state, numbersFrom('a', { asks: 99 })).outputs)).toEqual([]);
    const { outputs } = run(lost.state, leaderFrom('b', 2, 11), handOn);
    expect(sent(outputs).at(-1)).toEqual(['b', ['far']]);
  });

  // g[verify report.way-lost]
  it('is asked again over its next link, unless that link shows a way to the leader', () => {
    const site = run(member, greeted('a', one), leaderFrom('a', 1), reportsFrom('b', far));
    const asked = run(site.state, handOn, wait, wait);
    expect(numbers(asked.outputs).at(-1)).toEqual({ to: 'a', asks: 10 });
    const { state } = run(asked.state, { type: 'link.gone', linkId: 'a', loss: null });
    const questionsAfter = (...events: readonly RelayEvent[]) =>
      numbers(run(state, greeted('c', one), ...events).outputs).filter(({ asks }) => asks !== undefined);
    expect(questionsAfter(handOn, wait, handOn, wait)).toEqual([{ to: 'c', asks: 10 }]);
    expect(questionsAfter(leaderFrom('c', 1), handOn, wait)).toEqual([]);
  });

  // g[verify report.way-lost]
  it('causes a question that a hub passes to each new link, until the leader has answered', () => {
    const hub = run(member, greeted('a', one), leaderFrom('a', 2), numbersFrom('a', { asks: 10 }));
    const { outputs } = run(
      hub.state,
      greeted('b', leader.fingerprint),
      leaderFrom('b', 0, 11),
      greeted('c', far),
    );
    expect(numbers(outputs).filter(({ asks }) => asks !== undefined)).toEqual([{ to: 'b', asks: 10 }]);
  });

  // g[verify report.way-lost]
  it('is no reason to ask when it is gone and another neighbour has the leader’s report', () => {
    const handed = run(near.state, reportsFrom('b', far), handOn);
    const gone = run(handed.state, { type: 'link.gone', linkId: 'a', loss: null }, wait);
    expect(numbers(gone.outputs).filter(({ asks }) => asks !== undefined)).toEqual([]);
    expect(sent(run(gone.state, handOn).outputs)).toEqual([['b', ['far']]]);
  });

  // g[verify report.way-lost]
  it('makes the leader report again, once for each of its reports and at most once a second', () => {
    const leads = {
      ...initialRelay({ fingerprint: leader.fingerprint, known: ByFingerprint.of([]) }),
      rank: 0,
    };
    const own: RelayEvent = { type: 'report.made', report: reportOf(leader.fingerprint, 10), now };
    const begun = run(leads, { type: 'membership.changed', membership }, greeted('a', one), own);
    const asked = { asks: 10, now: now + 400 };
    const { state, outputs } = run(begun.state, numbersFrom('a', asked), numbersFrom('a', asked));
    expect(outputs).toEqual([{ do: 'wait', timer: 'telling', ms: relayTimes.answerRest - 400 }]);
    const due = run(state, { type: 'telling.due' });
    expect(due.outputs).toEqual([{ do: 'make-report', isForced: true }]);
    const next: RelayEvent = { type: 'report.made', report: reportOf(leader.fingerprint, 11), now };
    const flooded = run(due.state, next);
    expect(sent(flooded.outputs)).toEqual([['a', ['leader']]]);
    expect(run(flooded.state, numbersFrom('a', asked)).outputs).toEqual([]);
  });
});

// g[verify report.confirmed]
it('a member that becomes the leader while reports wait for a way confirms the next batch', () => {
  const waiting = run(member, greeted('a', one), reportsFrom('a', far), { type: 'relay.due' }).state;
  const leading = run(waiting, {
    type: 'membership.changed',
    membership: { ...membership, leaderFingerprint: own },
  });
  const { outputs } = run(leading.state, numbersFrom('a', { batch: 1 }), { type: 'relay.due' });
  expect(outputs).toContainEqual(
    expect.objectContaining({ linkId: 'a', message: expect.objectContaining({ confirms: 1 }) }),
  );
});

// g[verify message.chunk]
it('reports with long attachments get a line each, and are sent in several batches', () => {
  const reports = [one, other, far].map((fingerprint) => {
    const list = Array.from({ length: 440 }, (_, index) => `${fingerprint} ${index}`);
    const { attached, chunks } = attach({ states: { list } });
    return { fingerprint, report: withChunks({ ...reportOf(fingerprint, 5), attached }, chunks) };
  });
  const linked = run(member, greeted('a', one), leaderFrom('a', 1)).state;
  const { state, outputs } = run(linked, numbersFrom('a', { reports }), { type: 'relay.due' });
  expect(sent(outputs)).toEqual([
    ['a', ['one']],
    ['a', ['other']],
  ]);
  expect(sent(run(state, { type: 'relay.due' }).outputs)).toEqual([['a', ['far']]]);
});

// g[verify report.paced]
describe('a hub with more reports than its line takes', () => {
  const report = { ...reportOf(far, 5), filler: 'x'.repeat(1_000) };
  const reports = Array.from({ length: 300 }, (_, site) => ({ fingerprint: `site-${site}`, report }));
  const [relay, watch] = [{ type: 'relay.due' }, { type: 'watch.due' }] as const;
  const messagesOver = (linkId: string, outputs: readonly RelayOutput[]) =>
    outputs.flatMap((output) => (output.do === 'send' && output.linkId === linkId ? [output.message] : []));
  const linked = run(member, greeted('up', leader.fingerprint), greeted('down', far), leaderFrom('up', 0));
  const filled = run(linked.state, numbersFrom('down', { reports, batch: 1 }), ...Array(20).fill(relay));

  it('stops at 128 KiB, and confirms to its sites meanwhile', () => {
    expect(JSON.stringify(messagesOver('up', filled.outputs)).length).toBeLessThan(132 * 1_024);
    expect(messagesOver('down', filled.outputs)).toMatchObject([{ confirms: 1 }]);
  });

  it('sends each report once and asks for no other way, while the line carries a batch in each period', () => {
    const periods = reports.flatMap((_, index) => [watch, numbersFrom('up', { confirms: index + 1 }), relay]);
    const messages = messagesOver('up', [...filled.outputs, ...run(filled.state, ...periods).outputs]);
    expect(messages.flatMap(({ entries }) => entries)).toHaveLength(reports.length);
    expect(messages.filter(({ asks }) => asks !== undefined)).toEqual([]);
  });

  it('goes on after a neighbour has forgotten to confirm', () => {
    const asked = run(filled.state, ...Array(20).fill(watch), leaderFrom('up', 0, 11), relay, relay);
    const [question, empty, ...more] = messagesOver('up', asked.outputs);
    expect([question?.asks, empty?.entries, more]).toEqual([10, [], []]);
    expect(sent(run(asked.state, numbersFrom('up', { confirms: empty?.batch }), relay).outputs)).not.toEqual(
      [],
    );
  });
});

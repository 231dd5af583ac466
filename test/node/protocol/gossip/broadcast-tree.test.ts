/** The broadcast tree as a pure function: each test compares all outputs of one event in one state. */
import { describe, expect, it } from 'vitest';
import {
  linkOf,
  type TreeEvent,
  type TreeState,
  treeTimes,
} from '../../../../src/node/protocol/gossip/tree-state.ts';
import { announcersMax, refusedPayloadsMax } from '../../../../src/node/protocol/index.ts';
import {
  announcementsAreDue,
  brings,
  copies,
  ends,
  fed,
  greets,
  greetsPlainly,
  holding,
  lines,
  linked,
  longRest,
  opens,
  outputs,
  payload,
  prunes,
  publishes,
  refuses,
  replaces,
  restIsDue,
  says,
  searchIsDue,
  settled,
  stores,
  walk,
} from './tree-fixture.ts';

type Case = readonly [title: string, given: TreeState, event: TreeEvent, outputs: readonly string[]];

const expectation = `search in ${treeTimes.search} ms`;
const patience = `search in ${treeTimes.answer} ms`;
const found = 'no search';
const soon = `announcements in ${treeTimes.announceMin} ms`;

function check(cases: readonly Case[]): void {
  it.each(cases)('%s', (_title, given, event, expected) => {
    expect(outputs(given, event)).toEqual(expected);
  });
}

/** Link `a` brought the newest payload, and is gone. */
const orphaned = walk(fed, ends('a'));

describe('a link that comes up', () => {
  // g[verify gossip.hello] g[verify gossip.joiner]
  check([
    ['is greeted with the payload that is stored', holding('p5'), opens('a'), ['a: hello p5 eager']],
    [
      'is greeted without a claim while joining',
      holding(null),
      opens('a'),
      ['a: hello nothing eager without patches'],
    ],
    [
      'is told what is stored, not what was only verified',
      walk(linked('p5', 'a'), brings('a', 'p6')),
      opens('b'),
      ['b: hello p5 eager'],
    ],
  ]);

  // g[verify gossip.fresh]
  check([
    ['is eager when the peer is new', fed, opens('e'), ['e: hello p5 eager']],
    [
      'is eager to the leader, who is always nearest',
      fed,
      opens('leader', { isKnown: true }),
      ['leader: hello p5 eager'],
    ],
    [
      'is eager to the peer that brings payloads',
      fed,
      opens('a2', { isKnown: true }),
      ['a2: hello p5 eager'],
    ],
    ['is eager when no link brings payloads', orphaned, opens('e', { isKnown: true }), ['e: hello p5 eager']],
    [
      'is lazy to a known peer while another one brings payloads',
      fed,
      opens('e', { isKnown: true }),
      ['e: hello p5 lazy'],
    ],
  ]);
});

describe('the first hello of a peer', () => {
  const opened = walk(holding('p5'), opens('a'));
  const openedLong = walk(holding('l5'), opens('a'));
  const lazily = walk(fed, opens('e', { isKnown: true }));

  // g[verify gossip.once] g[verify gossip.announcement]
  check([
    ['needs no answer when both hold the same', opened, greets('a', 'p5'), []],
    [
      'that claims an older payload is answered with the newest',
      opened,
      greets('a', 'p4'),
      ['a: p5 as patch of p4'],
    ],
    ['that wants announcements is sent no payload', opened, greets('a', 'p4', { push: 'hello' }), []],
    [
      'that claims a newer payload starts a search, for it comes by itself',
      opened,
      greets('a', 'p6'),
      [expectation],
    ],
    [
      'that claims a newer payload on a lazy link starts a search, since it comes over another one',
      lazily,
      greets('e', 'p6'),
      [expectation],
    ],
    [
      'is answered with what was stored since ours',
      walk(opened, publishes('l6'), stores('l6')),
      greets('a', 'p5'),
      ['a: hello l6 eager'],
    ],
  ]);

  // g[verify gossip.announce-first]
  check([
    ['is not answered with a long payload, which the hellos announced', openedLong, greets('a', 'l4'), []],
  ]);

  // g[verify gossip.joiner] g[verify gossip.fork]
  check([
    ['of a joining node is answered with the payload, however long', openedLong, greets('a', ''), ['a: l5']],
    [
      'of a joining node that wants announcements is too',
      openedLong,
      greets('a', '', { push: 'hello' }),
      ['a: l5'],
    ],
    ['of another joining node needs no answer', walk(holding(null), opens('a')), greets('a', ''), []],
    [
      'tells a joining node that the payload comes',
      walk(holding(null), opens('a')),
      greets('a', 'p5'),
      [expectation],
    ],
    [
      'that claims another payload under our number is answered with ours',
      openedLong,
      greets('a', 'q5', { push: 'hello' }),
      ['a: l5'],
    ],
  ]);

  // g[verify gossip.graft]
  it('grafts a lazy link when the link that brought payloads is gone by then', () => {
    const alone = walk(linked('p4', 'a'), brings('a', 'p5'), stores('p5'), opens('e', { isKnown: true }));
    expect(outputs(alone, ends('a'))).toEqual([]);
    expect(outputs(alone, ends('a'), greets('e', 'p5'))).toEqual(['e: hello p5 eager']);
  });
});

describe('a verified payload', () => {
  const one = linked('p5', 'a', 'b');
  const twins = walk(one, opens('a2'), greets('a2', 'p5'));

  // g[verify gossip.relay-before-store] g[verify gossip.patch]
  it('is forwarded before it is stored, and claimed by a hello only after', () => {
    expect(outputs(one, brings('a', 'p6'))).toEqual(['b: p6 as patch of p5']);
    const stored = walk(one, brings('a', 'p6'), stores('p6'));
    expect(lines(stored, announcementsAreDue)).toEqual([]);
    expect(lines(stored, ...longRest)).toEqual(['a: hello p6 eager']);
  });

  // g[verify leader.recovery]
  it('a leader stores its own payload from a member before forwarding that payload', () => {
    const leading: TreeState = { ...one, claim: one.claim && { ...one.claim, role: 'leader' } };
    expect(outputs(leading, brings('a', 'p6'))).toEqual([]);
    const stored = walk(leading, brings('a', 'p6'), stores('p6'));
    expect(lines(stored, announcementsAreDue)).toEqual(['b: p6 as patch of p5']);
  });

  // g[verify gossip.once] g[verify gossip.prune]
  check([
    ['goes to nobody who announced it', walk(one, says('b', 'p6')), brings('a', 'p6'), [found]],
    ['goes to nobody who holds a newer one', walk(one, says('b', 'p7')), brings('a', 'p6'), []],
    ['goes to nobody who wants announcements', walk(one, prunes('b', 'p5')), brings('a', 'p6'), []],
    ['goes to nobody who has not said hello', walk(holding('p5'), opens('a')), publishes('p6'), []],
    [
      'goes to nobody twice, when the disk refused it the first time',
      walk(one, brings('a', 'p6')),
      brings('a', 'p6'),
      [],
    ],
    ['goes nowhere when a newer one went before', walk(one, brings('a', 'p7')), brings('a', 'p6'), []],
    ['goes to nobody whom it removes', one, publishes('p6', ['b']), ['a: p6 as patch of p5']],
    [
      'does not go back over another link to the peer that brought it',
      twins,
      brings('a', 'p6'),
      ['b: p6 as patch of p5'],
    ],
    [
      'goes to another process with the key of the peer that brought it',
      walk(one, opens('a2'), greets('a2', 'p5', { nonce: '42' })),
      brings('a', 'p6'),
      ['b: p6 as patch of p5', 'a2: p6 as patch of p5'],
    ],
    [
      'that had been set aside does not go to the peer that brought it then',
      one,
      brings('a', 'p6', { linkId: null, boot: null }),
      ['b: p6 as patch of p5'],
    ],
  ]);

  // g[verify gossip.patch]
  check([
    [
      'goes whole to a peer that does not read patches',
      walk(holding('p5'), opens('a'), greetsPlainly('a', 'p5')),
      publishes('p6'),
      ['a: p6'],
    ],
    [
      'goes as a patch to a peer that holds an older payload than the one before',
      one,
      publishes('p7'),
      ['a: p7 as patch of p5', 'b: p7 as patch of p5'],
    ],
    [
      'goes as a patch of the payload that was sent before, whether or not it has been claimed',
      walk(one, publishes('p6')),
      publishes('p7'),
      ['a: p7 as patch of p6', 'b: p7 as patch of p6'],
    ],
  ]);

  // g[verify gossip.announce-first] g[verify gossip.branch] g[verify gossip.joiner]
  check([
    ['that is long waits for its announcement on a link that is new', one, publishes('l6'), []],
    [
      'that is long goes at once over a link that carried a payload before',
      walk(one, publishes('p6'), prunes('b', 'p6')),
      publishes('l7'),
      ['a: l7 as patch of p6'],
    ],
    [
      'that is long goes at once over a link that was grafted',
      walk(one, says('b', 'p5')),
      publishes('l6'),
      ['b: l6 as patch of p5'],
    ],
    [
      'follows the first one of a joining node',
      walk(holding('p5'), opens('a'), greets('a', '')),
      publishes('p6'),
      ['a: p6 as patch of p5'],
    ],
  ]);
});

// g[verify gossip.patch-first]
it('a hub sends the short patch of a long payload at once over new links, and a member with few links does not', () => {
  const linkIds = Array.from({ length: 27 }, (_, index) => 'x'.repeat(index + 1));
  expect(lines(linked('l5', 'a', ...linkIds), brings('a', 'l6'))).toEqual(
    linkIds.map((linkId) => `${linkId}: l6 as patch of l5`),
  );
  expect(lines(linked('l5', 'a', 'b'), brings('a', 'l6'))).toEqual([]);
});

describe('a stored payload', () => {
  const one = linked('p5', 'a', 'b');
  const longStored = walk(one, brings('a', 'l6'));

  // g[verify gossip.announcement]
  it('is announced to peers that may lack it, and after a pause to those that hold it', () => {
    const brought = walk(one, prunes('b', 'p5'), brings('a', 'p6'));
    expect(outputs(brought, stores('p6'))).toEqual([soon]);
    const stored = walk(brought, stores('p6'));
    const announced = walk(stored, announcementsAreDue);
    expect(outputs(stored, announcementsAreDue)).toEqual([
      'b: hello p6 eager',
      `rest in ${treeTimes.rest} ms`,
    ]);
    expect(outputs(announced, restIsDue)).toEqual([`rest in ${treeTimes.tellAll} ms`]);
    expect(outputs(announced, restIsDue, restIsDue)).toEqual(['a: hello p6 eager']);
    expect(outputs(walk(announced, ...longRest), restIsDue)).toEqual([]);
  });

  // g[verify gossip.announcement]
  it('is announced to the leader at once, even if the leader holds it', () => {
    const fromLeader = walk(
      one,
      opens('leader'),
      greets('leader', 'p5'),
      brings('leader', 'p6'),
      stores('p6'),
    );
    expect(lines(fromLeader, announcementsAreDue)).toEqual(['leader: hello p6 eager']);
  });

  // g[verify gossip.announcement]
  it('is announced to one peer in every fourth round, the one that has waited longest first, while payloads follow each other in a settled tree', () => {
    let state = walk(linked('p5', 'a', 'b', 'c'), prunes('b', 'p5'), prunes('c', 'p5'));
    const sent: string[] = [];
    for (let seq = 6; seq < 60; seq += 1) {
      const stored = walk(state, brings('a', `p${seq}`), stores(`p${seq}`));
      if (seq >= 44) sent.push(...lines(stored, announcementsAreDue));
      state = walk(stored, announcementsAreDue);
    }
    expect(sent).toEqual([
      'c: hello p46 eager',
      'b: hello p50 eager',
      'c: hello p54 eager',
      'b: hello p58 eager',
    ]);
  });

  // g[verify gossip.announcement]
  it('is announced within milliseconds again when none was stored for some time, however settled the tree is', () => {
    let state = walk(one, prunes('b', 'p5'));
    for (let seq = 6; seq < 60; seq += 1)
      state = settled(walk(state, brings('a', `p${seq}`), stores(`p${seq}`)));
    const next = [brings('a', 'p60'), stores('p60')] as const;
    expect(outputs(state, ...next)).not.toEqual([soon]);
    expect(outputs(walk(state, restIsDue), ...next)).toEqual([soon]);
  });

  // g[verify gossip.announcement]
  it('is not announced again for each of the payloads that follow quickly', () => {
    const busy = walk(one, brings('a', 'p6'), stores('p6'), brings('a', 'p7'));
    expect(outputs(busy, stores('p7'))).toEqual([]);
  });

  // g[verify gossip.announcement]
  it('is announced with growing delays while the tree needs no repair, and within milliseconds after a graft', () => {
    const waits: number[] = [];
    let state = walk(one, prunes('b', 'p5'));
    for (let seq = 6; seq < 60; seq += 1) {
      const [wait = ''] = outputs(state, brings('a', `p${seq}`), stores(`p${seq}`));
      waits.push(Number(/\d+/.exec(wait)?.[0]));
      state = settled(walk(state, brings('a', `p${seq}`), stores(`p${seq}`)));
    }
    expect(waits[0]).toBe(treeTimes.announceMin);
    expect(waits).toEqual(waits.toSorted((left, right) => left - right));
    expect(waits.at(-1)).toBe(treeTimes.announceMax);
    const grafted = walk(state, says('b', 'p59'), brings('a', 'p60'));
    expect(outputs(grafted, stores('p60'))).toEqual([soon]);
    const waiting = walk(state, brings('a', 'p60'), stores('p60'));
    expect(outputs(waiting, says('b', 'p59'))).toContain(soon);
  });

  // g[verify gossip.announce-first]
  it('that is long is announced at once over eager links, and sent in answer to the next hello', () => {
    expect(outputs(longStored, stores('l6'))).toEqual(['b: hello l6 eager', soon]);
    const announced = walk(longStored, stores('l6'));
    expect(outputs(announced, says('b', 'p5'))).toEqual(['b: l6 as patch of p5']);
    expect(outputs(announced, prunes('b', 'p5'))).toEqual([]);
    expect(outputs(announced, says('b', 'l6'))).toEqual([]);
  });

  // g[verify gossip.announce-first]
  it('that is long is not sent in answer to a hello that crossed the announcement', () => {
    const behind = walk(linked('p4', 'a', 'b'), brings('a', 'l6'));
    expect(outputs(behind, says('b', 'p5'))).toEqual([]);
    // A hello that wants payloads and claims no newer one is a graft.
    expect(outputs(behind, says('b', 'p4'))).toEqual(['b: l6 as patch of p4']);
  });

  // g[verify gossip.hello]
  it('that replaces its fork is announced at once, so that no hello claims the losing payload', () => {
    expect(lines(fed, brings('a', 'q5'))).toEqual(['b: q5', 'c: q5', 'd: q5']);
    expect(lines(fed, brings('a', 'q5'), stores('q5'))).toEqual(['a: hello q5 eager']);
  });
});

describe('a payload that a peer asks for', () => {
  const sent = walk(linked('p5', 'a'), publishes('p6'), stores('p6'));

  // g[verify gossip.once]
  it('is not sent twice when hellos cross, and is sent again when the peer repeats its graft', () => {
    expect(outputs(sent, says('a', 'p5'))).toEqual([]);
    const announced = walk(linked('p5', 'a'), publishes('l6'), stores('l6'));
    const asked = walk(announced, says('a', 'p5'));
    // The hello that answers this announcement was said after the payload was sent.
    expect(outputs(asked, says('a', 'p5'))).toEqual(['a: hello l6 eager']);
    expect(outputs(asked, says('a', 'p5'), says('a', 'p5'))).toEqual(['a: l6 as patch of p5']);
    expect(outputs(asked, prunes('a', 'p5'))).toEqual([]);
  });

  // g[verify gossip.pull]
  it('is answered with the newest payload, not the announced one', () => {
    const announced = walk(
      linked('p5', 'a'),
      prunes('a', 'p5'),
      publishes('p6'),
      stores('p6'),
      publishes('p7'),
    );
    expect(outputs(announced, says('a', 'p5'))).toEqual(['a: p7 as patch of p5']);
  });

  // g[verify gossip.patch]
  it('is sent whole when the peer could not apply the patch', () => {
    expect(outputs(sent, says('a', 'p5', { patches: undefined }))).toEqual(['a: p6']);
    expect(outputs(sent, says('a', 'p6', { patches: undefined }))).toEqual([]);
  });
});

describe('a patch that cannot be applied', () => {
  // g[verify gossip.patch]
  it('is answered with a hello that asks for the whole payload, and later hellos take patches again', () => {
    const unreadable: TreeEvent = { type: 'patch.unreadable', linkId: 'a' };
    expect(outputs(fed, unreadable)).toEqual(['a: hello p5 eager without patches']);
    const hellos = lines(fed, unreadable, brings('a', 'p6'), stores('p6'), ...longRest);
    expect(hellos).toContain('a: hello p6 eager');
  });
});

describe('an announced payload', () => {
  const pruned = walk(fed, copies('b', 'p5'));

  // g[verify gossip.pull] g[verify gossip.refused]
  check([
    ['is expected over the link that brings payloads for a moment', fed, says('b', 'p6'), [expectation]],
    ['is expected there as well when a lazy link announces it', pruned, says('b', 'p6'), [expectation]],
    [
      'is asked for at once when the link that brings payloads announces it',
      fed,
      says('a', 'p6'),
      ['a: hello p5 eager', patience],
    ],
    [
      'is asked for at once when no link brings payloads',
      orphaned,
      says('c', 'p6'),
      ['c: hello p5 eager', patience],
    ],
    [
      'is asked for at once when a second announcement shows that it will not come',
      walk(fed, says('b', 'p6')),
      says('a', 'p6'),
      ['b: hello p5 eager', patience],
    ],
    ['is of no interest when it is here', fed, says('b', 'p5', { push: 'hello' }), []],
    ['is of no interest when it was refused', walk(fed, refuses('p6')), says('a', 'p6'), []],
    [
      'is asked for when its refusal is forgotten',
      walk(fed, refuses('p6'), { type: 'refusal.forgotten', hash: 'p6' }),
      says('a', 'p6'),
      ['a: hello p5 eager', patience],
    ],
  ]);

  // g[verify gossip.ask-one]
  it('requests a missing payload from its announcers one by one, in the order of their hellos', () => {
    const searching = walk(fed, says('c', 'p6'), says('b', 'p6'));
    expect(outputs(searching, searchIsDue)).toEqual(['c: hello p5 eager', patience]);
    expect(outputs(searching, searchIsDue, says('d', 'p6'))).toEqual([]);
    expect(outputs(searching, searchIsDue, searchIsDue)).toEqual(['b: hello p5 eager', patience]);
    expect(outputs(searching, searchIsDue, searchIsDue, searchIsDue)).toEqual([found]);
  });

  // g[verify gossip.ask-one]
  it('is asked of an honest link though another one announces ever more and never sends', () => {
    const liar = Array.from({ length: 30 }, (_, index) => says('a', `p${index + 100}`));
    expect(outputs(fed, says('a', 'p99'), says('b', 'p6'), ...liar, searchIsDue)).toEqual([
      'b: hello p5 eager',
      patience,
    ]);
  });

  // g[verify gossip.ask-one]
  it('grafts the next announcer when the grafted link closes, and gives up without announcers', () => {
    const asked = walk(fed, says('b', 'p6'), says('c', 'p6'), searchIsDue);
    expect(outputs(asked, ends('b'))).toEqual(['c: hello p5 eager', patience]);
    expect(outputs(asked, ends('c'), ends('b'))).toEqual([found]);
    expect(outputs(walk(fed, says('b', 'p6'), ends('b')), searchIsDue)).toEqual([found]);
  });

  // g[verify gossip.ask-one]
  it('ends the search when the payload arrives, and grafts at once for a newer announced payload', () => {
    const asked = walk(fed, says('a', 'p6'));
    expect(outputs(asked, brings('a', 'p6'))).toEqual([found]);
    expect(outputs(asked, says('a', 'p7'), brings('a', 'p6'))).toEqual(['a: hello p5 eager', patience]);
    expect(outputs(walk(fed, says('a', 'p7')), brings('b', 'p6'))).toEqual([]);
  });

  // g[verify gossip.one-copy]
  describe('by a node that catches up on long payloads', () => {
    const started = walk(holding('l4'), opens('a'), opens('b'), opens('c'));
    const asked = walk(started, greets('a', 'l5'), greets('b', 'l7'), greets('c', 'l7'), searchIsDue);

    it('is asked of one peer, and the others are not invited by the announcement of an earlier payload', () => {
      expect(lines(asked, brings('a', 'l5'))).toEqual(['b: hello l4 eager']);
      expect(lines(asked, brings('a', 'l5'), stores('l5'))).toEqual([
        'b: hello l5 eager',
        'c: hello l5 lazy',
      ]);
    });

    it('keeps the link that was asked, although it is surplus', () => {
      expect(outputs(asked, { type: 'link.surplus', fingerprint: 'a' })).toEqual([]);
    });
  });

  // g[verify gossip.refused]
  it('ends the search for a refused payload, and continues it for an older announced payload', () => {
    const asked = walk(fed, says('a', 'p7'), says('b', 'p7'));
    expect(outputs(asked, refuses('p7'))).toEqual([found]);
    expect(outputs(asked, says('c', 'p6'), refuses('p7'))).toEqual(['c: hello p5 eager', patience]);
    expect(outputs(asked, refuses('p9'))).toEqual([]);
    expect(outputs(walk(fed, says('b', 'p6')), refuses('p6'))).toEqual([found]);
  });

  // g[verify gossip.refused]
  it('is remembered as refused with a bounded number of others', () => {
    const names = Array.from({ length: refusedPayloadsMax + 1 }, (_, index) => `p${index + 6}`);
    const refusing = walk(fed, ...names.map(refuses));
    expect(outputs(refusing, says('a', 'p7'))).toEqual([]);
    expect(outputs(refusing, says('a', 'p6'))).not.toEqual([]);
    expect(
      outputs(fed, refuses('p6'), ...names.slice(2).map(refuses), refuses('p6'), says('a', 'p6')),
    ).toEqual([]);
  });

  // g[verify gossip.ask-one]
  it('is remembered of a bounded number of announcers', () => {
    const peers = Array.from(
      { length: announcersMax + 2 },
      (_, index) => `${String.fromCharCode(101 + index)}`,
    );
    const many = walk(fed, ...peers.flatMap((linkId) => [opens(linkId), greets(linkId, 'p6')]));
    const asked = peers.flatMap((_, index) => lines(many, ...Array(index + 1).fill(searchIsDue)));
    expect(asked).toEqual(peers.slice(0, announcersMax).map((linkId) => `${linkId}: hello p5 eager`));
  });

  // g[verify gossip.pull]
  it('is forgotten with the grove that the node leaves', () => {
    expect(outputs(walk(fed, says('b', 'p6')), { type: 'grove.left' })).toEqual([found]);
    expect(outputs(fed, refuses('p6'), { type: 'grove.left' }, opens('e'))).toEqual([
      'e: hello nothing eager without patches',
    ]);
  });
});

describe('a link that announced a payload before another one brought it', () => {
  /** The wishes in our next hellos: which links are eager for us after the payload. */
  const wishesAfter = (...events: readonly TreeEvent[]) => {
    const arrived = walk(fed, ...events, stores('p6'));
    return [...lines(arrived, announcementsAreDue), ...lines(walk(arrived, announcementsAreDue), ...longRest)]
      .toSorted()
      .map((line) => line.replace('hello p6 ', ''));
  };
  const pruned = [copies('b', 'p5'), copies('c', 'p5')];

  // g[verify gossip.swap]
  it('becomes eager and the slower one lazy, with the next hellos', () => {
    expect(lines(walk(fed, ...pruned, says('b', 'p6')), brings('a', 'p6'))).toEqual([]);
    expect(wishesAfter(...pruned, says('b', 'p6'), says('c', 'p6'), brings('a', 'p6'))).toEqual([
      'a: lazy',
      'b: eager',
      'c: lazy',
      'd: eager',
    ]);
  });

  // g[verify gossip.swap]
  it('makes the link eager over which the payload was grafted, not the link of the first announcer', () => {
    const asked = [...pruned, says('b', 'p6'), says('c', 'p6'), searchIsDue, searchIsDue];
    expect(wishesAfter(...asked, brings('a', 'p6'))).toContain('a: lazy');
    // The next payload is expected from the link that was asked, so losing that one is what grafts another.
    const swapped = walk(fed, ...asked, brings('a', 'p6'));
    expect(lines(swapped, ends('c'))).toHaveLength(1);
    expect(lines(swapped, ends('a'))).toEqual([]);
  });

  // g[verify gossip.swap]
  it('changes no link when the announcer was eager already and not grafted', () => {
    expect(wishesAfter(says('b', 'p6'), brings('a', 'p6'))).toContain('a: eager');
    expect(wishesAfter(says('b', 'p6'), searchIsDue, brings('a', 'p6'))).toContain('a: lazy');
  });

  // g[verify gossip.swap]
  it('changes nothing when it announced another payload, is gone, or brought this one itself', () => {
    expect(wishesAfter(...pruned, says('b', 'q6'), brings('a', 'p6'))).toContain('a: eager');
    expect(wishesAfter(...pruned, says('b', 'p6'), ends('b'), brings('a', 'p6'))).toContain('a: eager');
    expect(wishesAfter(...pruned, says('b', 'p6'), brings('b', 'p6'))).toContain('b: lazy');
  });

  // g[verify gossip.swap]
  it("gives way to the second announcer when the first announcer's link is closed", () => {
    const wishes = wishesAfter(...pruned, says('b', 'p6'), says('c', 'p6'), ends('b'), brings('a', 'p6'));
    expect(wishes).toEqual(['a: lazy', 'c: eager', 'd: eager']);
  });

  // g[verify gossip.swap]
  it("stays lazy when the leader's own link delivered the payload", () => {
    const led = [opens('leader'), greets('leader', 'p5'), ...pruned, says('b', 'p6')];
    expect(wishesAfter(...led, brings('leader', 'p6'))).toContain('leader: eager');
  });

  // g[verify gossip.prune]
  it('is not pruned by the copy that its graft requested', () => {
    const swapped = walk(fed, ...pruned, says('b', 'p6'), searchIsDue, brings('a', 'p6'));
    expect(outputs(swapped, copies('b', 'p6'))).toEqual([]);
    expect(outputs(swapped, copies('a', 'p6'))).toEqual(['a: hello p5 lazy']);
  });
});

describe('a payload that comes a second time', () => {
  // g[verify gossip.prune]
  check([
    ['makes the link that brought the copy lazy', fed, copies('b', 'p5'), ['b: hello p5 lazy']],
    ['makes it lazy once', walk(fed, copies('b', 'p5')), copies('b', 'p5'), []],
    ['does not change the link that brings payloads', fed, copies('a', 'p5'), []],
    [
      'does not change two links to one peer, one of which is about to close',
      walk(fed, opens('b2'), greets('b2', 'p5')),
      copies('b', 'p5'),
      [],
    ],
  ]);

  // g[verify gossip.once]
  it('shows that the peer holds it, if it is the newest', () => {
    const stored = walk(linked('p5', 'a', 'b'), prunes('b', 'p5'), brings('a', 'p6'), copies('b', 'p6'));
    expect(outputs(stored, says('b', 'p5'))).toEqual([]);
    const older = walk(linked('p5', 'a', 'b'), prunes('b', 'p5'), brings('a', 'p7'), copies('b', 'p6'));
    expect(outputs(older, says('b', 'p5'))).toEqual(['b: p7 as patch of p5']);
  });

  // g[verify gossip.once]
  it('marks the payload as held on both links to the peer, of which the duplicate closes soon', () => {
    const twins = walk(linked('p5', 'a', 'b'), opens('b2'), greets('b2', 'p5'));
    const copied = walk(twins, brings('a', 'p6'), copies('b', 'p6'));
    expect(['b', 'b2'].map((link) => linkOf(copied, link)?.theirs)).toEqual([payload('p6'), payload('p6')]);
  });
});

describe('when the link goes that brought the newest payload', () => {
  // g[verify gossip.graft]
  check([
    ['another one is grafted at once', fed, ends('a'), ['b: hello p5 eager']],
    [
      'rather one whose peer gets its payloads elsewhere',
      walk(fed, says('b', 'p5'), says('c', 'p5')),
      ends('a'),
      ['d: hello p5 eager'],
    ],
    [
      'or any, if all the others may wait for ours',
      walk(fed, says('b', 'p5'), says('c', 'p5'), says('d', 'p5')),
      ends('a'),
      ['b: hello p5 eager'],
    ],
    [
      'but none that has not said hello',
      walk(linked('p4', 'a'), brings('a', 'p5'), opens('b')),
      ends('a'),
      [],
    ],
    [
      'and none that is about to close',
      walk(fed, opens('b2'), greets('b2', 'p5'), replaces('b2', 'b')),
      ends('a'),
      ['c: hello p5 eager'],
    ],
  ]);

  // g[verify gossip.graft]
  it('and only then: not for another link, for one that brought an older payload, nor twice', () => {
    expect(outputs(fed, ends('b'))).toEqual([]);
    expect(outputs(walk(fed, brings('c', 'p6')), ends('a'))).toEqual([]);
    expect(outputs(orphaned, ends('b'))).toEqual([]);
    expect(outputs(fed, ends('unknown'))).toEqual([]);
  });
});

describe('the surplus one of two links to a peer', () => {
  const twice = walk(fed, opens('a2'));

  // g[verify gossip.duplicate-links]
  it('hands over to the one that stays when it brought payloads, and becomes lazy', () => {
    expect(outputs(twice, replaces('a2', 'a'))).toEqual(['a2: hello p5 eager', 'a: hello p5 lazy']);
    const moved = walk(twice, replaces('a2', 'a'), greets('a2', 'p5'));
    expect(outputs(moved, ends('a'))).toEqual([]);
    expect(outputs(moved, ends('a2'))).toEqual(['b: hello p5 eager']);
  });

  // g[verify gossip.duplicate-links]
  it('stays eager when the other one leads to another process, which may not bring what this one does', () => {
    expect(outputs(twice, replaces('a2', 'a', false))).toEqual(['a2: hello p5 eager']);
  });

  // g[verify gossip.duplicate-links]
  it('becomes lazy while another peer brings payloads, and says so once', () => {
    const both = walk(fed, opens('b2', { isKnown: true }));
    expect(outputs(both, replaces('b2', 'b'))).toEqual(['b: hello p5 lazy']);
    expect(outputs(walk(both, copies('c', 'p5')), replaces('b2', 'b'), replaces('b2', 'b'))).toEqual([]);
  });

  // g[verify gossip.graft]
  it('hands over to its twin when a last payload arrived over the surplus link, without a graft elsewhere', () => {
    const late = walk(twice, replaces('a2', 'a'), greets('a2', 'p5'), brings('a', 'p6'));
    expect(outputs(late, ends('a'))).toEqual(['a2: hello p5 eager']);
    expect(outputs(late, ends('a'), ends('a2'))).toEqual(['b: hello p5 eager']);
  });

  // g[verify gossip.pull]
  it('is not grafted for its announcements: the twin that stays is grafted', () => {
    const replaced = walk(fed, opens('b2'), greets('b2', 'p5'), replaces('b2', 'b'));
    expect(lines(replaced, says('b', 'p6'), searchIsDue)).toEqual(['b2: hello p5 eager']);
    expect(lines(replaced, ends('b2'), says('b', 'p6'), searchIsDue)).toEqual(['b: hello p5 eager']);
  });
});

describe('a link that the dial loop gives up', () => {
  const givesUp = (fingerprint: string): TreeEvent => ({ type: 'link.surplus', fingerprint });
  const needed = walk(fed, says('b', 'p5'), says('c', 'p5'));
  const allNeeded = walk(needed, says('d', 'p5'));

  // g[verify dial.surplus]
  check([
    ['closes when neither side gets payloads over it', fed, givesUp('b'), ['b: close']],
    ['stays when it brings payloads', fed, givesUp('a'), []],
    ['stays when it brings payloads, though all the others are needed', allNeeded, givesUp('a'), []],
    ['stays when its peer gets payloads over it and another one is spare', needed, givesUp('b'), []],
    [
      'closes when its peer gets payloads over it and no other one is spare',
      allNeeded,
      givesUp('c'),
      ['c: close'],
    ],
    ['may be gone already', fed, givesUp('unknown'), []],
    [
      'closes with the other one to its peer',
      walk(fed, opens('b2'), greets('b2', 'p5', { push: 'hello' })),
      givesUp('b'),
      ['b: close', 'b2: close'],
    ],
    [
      'stays when the other one to its peer is needed',
      walk(fed, opens('b2'), greets('b2', 'p5')),
      givesUp('b'),
      [],
    ],
  ]);
});

describe('a peer that a payload removes', () => {
  const removal = (linkId: string): TreeEvent => ({
    type: 'link.revoked',
    linkId,
    version: { seq: 6, hash: 'p6' },
  });
  const removing = walk(linked('p5', 'a', 'b', 'c'), says('c', 'p5'), publishes('p6', ['a']));

  // g[verify gossip.revocation]
  it('is sent the removing payload once, if the peer holds the payload before or it is in flight', () => {
    expect(outputs(removing, removal('a'))).toEqual(['a: p6 as patch of p5']);
    expect(outputs(removing, removal('a'), removal('a'))).toEqual([]);
    const underWay = walk(linked('p4', 'a'), publishes('p5'), publishes('p6', ['a']));
    expect(outputs(underWay, removal('a'))).toEqual(['a: p6 as patch of p5']);
  });

  // g[verify gossip.revocation]
  it('sends no payload to a removed peer that is more than one number behind', () => {
    const behind = walk(holding('l5'), opens('a'), greets('a', 'p4'), publishes('p6', ['a']));
    expect(outputs(behind, removal('a'))).toEqual([]);
    expect(outputs(behind, removal('unknown'))).toEqual([]);
  });

  // g[verify removal.sent-nothing-else]
  it('is sent no later payload while the removal is not stored yet, whatever it asks for', () => {
    expect(outputs(removing, publishes('p7'))).not.toContainEqual(expect.stringMatching(/^a: p/));
    expect(outputs(removing, opens('a2'), greets('a2', ''))).not.toContainEqual(expect.stringMatching(/: p/));
  });
});

describe('a peer that brings another payload under our number', () => {
  // g[verify gossip.fork]
  it('is shown ours, once', () => {
    const forked: TreeEvent = { type: 'payload.forked', linkId: 'b', version: { seq: 5, hash: 'q5' } };
    expect(outputs(fed, forked)).toEqual(['b: p5']);
    expect(outputs(fed, forked, forked)).toEqual([]);
    expect(outputs(fed, says('b', 'q5', { push: 'hello' }))).toEqual(['b: p5']);
  });

  // g[verify gossip.fork]
  it('is sent the payload that replaced our side of the fork', () => {
    const other = walk(holding('q5'), opens('a'), greets('a', 'q5'));
    expect(outputs(other, publishes('p5'))).toEqual(['a: p5']);
  });
});

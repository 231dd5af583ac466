/** What the inspector is given to draw the tree and the route of reports. */
import { expect, it } from 'vitest';
import { handleInTree, routeViewOf, treeViewOf } from '../../../../src/node/protocol/index.ts';
import { leader } from '../fixtures.ts';
import { far, greeted, leaderFrom, member, one, other, reportsFrom, run } from '../reports/relay-fixture.ts';
import { brings, greets, holding, opens, prunes, stores } from './tree-fixture.ts';

it('the view of the tree shows where the newest version came from, and where it was sent or only announced', () => {
  const links = ['a', 'b', 'c'].flatMap((linkId) => [opens(linkId), greets(linkId, 'p5')]);
  const round = { type: 'announcements.due' } as const;
  const events = [...links, prunes('c', 'p5'), brings('a', 'p6'), stores('p6'), round];
  const view = treeViewOf(events.reduce((state, event) => handleInTree(state, event).state, holding('p5')));
  expect(view).toMatchObject({
    seq: 6,
    from: 'a',
    links: [
      { linkId: 'a', inbound: 'eager', newest: 'received' },
      { linkId: 'b', outbound: 'eager', newest: 'sent' },
      { linkId: 'c', outbound: 'lazy', newest: 'announced' },
    ],
  });
  expect(treeViewOf(holding('p5')).from).toBeNull();
});

it('the view of the route marks the link that takes the next reports, also after a neighbour fell silent', () => {
  const linked = run(member, greeted('a', one), greeted('b', other), greeted('c', far)).state;
  const waiting = run(linked, leaderFrom('b', 2), leaderFrom('a', 1), reportsFrom('c', far, other)).state;
  expect(routeViewOf(waiting)).toMatchObject({
    leader: leader.fingerprint,
    rank: 3,
    waiting: 2,
    relayed: 1,
    links: [
      { rank: 1, isNextHop: true },
      { rank: 2, isNextHop: false, reportsHere: false },
      { rank: null, isNextHop: false, reportsHere: true },
    ],
  });
  const handed = run(waiting, { type: 'relay.due' }).state;
  expect(routeViewOf(handed)).toMatchObject({ waiting: 0, unconfirmed: 2 });
  const { links } = routeViewOf(run(handed, { type: 'watch.due' }, { type: 'watch.due' }).state);
  expect(links).toMatchObject([{ isSilent: true, isNextHop: false }, { isNextHop: true }, {}]);
});

/** Random events for the broadcast tree: it never sends to a closed link and never sends a redundant copy. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { handleInTree } from '../../../../src/node/protocol/gossip/broadcast-tree.ts';
import type { TreeEvent, TreeOutput, TreeState } from '../../../../src/node/protocol/gossip/tree-state.ts';
import {
  announcementsAreDue,
  brings,
  copies,
  ends,
  greets,
  holding,
  opens,
  payload,
  prunes,
  publishes,
  refuses,
  replaces,
  says,
  searchIsDue,
  stores,
} from './tree-fixture.ts';

/** Two links to each of three peers. */
const linkIds = ['a', 'a2', 'b', 'b2', 'c', 'c2'];

/** What a test knows of an open link. */
interface Known {
  /** The newest payload that the peer claimed or brought. */
  holds: string;
  greeted: boolean;
  /** Payloads that went out since the peer's last hello. */
  sentSinceHello: Set<string>;
}

/** One random step: the kind of event, its link, and the choice among a few payloads. */
type Turn = readonly [kind: number, linkId: string, choice: number];

const turns: fc.Arbitrary<readonly Turn[]> = fc.array(
  fc.tuple(fc.nat(15), fc.constantFrom(...linkIds), fc.nat(3)),
  { maxLength: 80 },
);

/**
 * The next payload after the newest here: the following number, one further on, or a smaller hash under this
 * number.
 */
function nextName({ newest }: TreeState, choice: number): string {
  const { seq, hash } = newest.version;
  if (choice === 0 && hash > 'b') return `${String.fromCharCode(hash.charCodeAt(0) - 1)}${seq}`;
  return `${choice === 1 ? 'l' : 'p'}${seq + Math.max(1, choice - 1)}`;
}

/** A payload that the peer's next hello may claim: numbers never fall. */
function claimOf({ newest }: TreeState, { holds }: Known, choice: number): string {
  const name =
    [newest.version.hash, holds, `p${newest.version.seq + 1}`, `q${newest.version.seq}`][choice] ?? holds;
  return payload(name).seq < payload(holds).seq ? holds : name;
}

/** The events of one random step; none when the link's state allows no event. */
function eventsOf(
  state: TreeState,
  links: ReadonlyMap<string, Known>,
  [kind, linkId, choice]: Turn,
): TreeEvent[] {
  const link = links.get(linkId);
  const twinId = linkId.endsWith('2') ? linkId.slice(0, 1) : `${linkId}2`;
  if (kind === 0) return [publishes(nextName(state, choice))];
  if (kind === 1) return [stores(state.newest.version.hash)];
  if (kind === 2) return [announcementsAreDue];
  if (kind === 3) return [searchIsDue];
  if (kind === 4) return [refuses(`p${state.newest.version.seq + 1}`)];
  if (kind === 5) return [{ type: 'link.surplus', fingerprint: linkId.slice(0, 1) }];
  if (link === undefined) return [opens(linkId, { isKnown: choice === 0 })];
  if (kind === 6) return [ends(linkId)];
  if (!link.greeted) return [greets(linkId, claimOf(state, link, choice))];
  if (kind === 7 && links.has(twinId)) return [replaces(twinId, linkId, choice > 0)];
  if (kind === 8) return [{ type: 'patch.unreadable', linkId }];
  if (kind === 9) return [copies(linkId, state.newest.version.hash)];
  if (kind === 10) return [prunes(linkId, claimOf(state, link, choice))];
  if (kind < 13) return [brings(linkId, nextName(state, choice))];
  return [says(linkId, claimOf(state, link, choice), { patches: kind === 13 })];
}

/** Notes what an event tells of the links. */
function note(links: Map<string, Known>, event: TreeEvent, { newest }: TreeState): void {
  if (event.type === 'link.opened')
    links.set(event.linkId, { holds: '', greeted: false, sentSinceHello: new Set() });
  if (event.type === 'link.gone') links.delete(event.linkId);
  if (!('linkId' in event) || event.linkId === null) return;
  const link = links.get(event.linkId);
  if (link === undefined) return;
  const holds = (name: string) => {
    if (payload(name).seq >= payload(link.holds).seq) link.holds = name;
  };
  if (event.type === 'link.greeted' || event.type === 'link.heard') {
    link.greeted = true;
    link.sentSinceHello.clear();
    holds(event.hello.our_payload_hash);
  }
  if (event.type === 'payload.verified') holds(event.offer.version.hash);
  if (event.type === 'payload.copied') holds(newest.version.hash);
}

function judge(links: ReadonlyMap<string, Known>, output: TreeOutput): void {
  if (!('linkId' in output)) return;
  const link = links.get(output.linkId);
  expect(link, `something goes over link ${output.linkId}, which is gone`).toBeDefined();
  if (link === undefined || output.do !== 'send-payload') return;
  const { hash } = output.version;
  expect(link.greeted, `${hash} is sent to a peer that has not said hello`).toBe(true);
  expect(link.holds, `${hash} is sent over link ${output.linkId} to a peer that holds it`).not.toBe(hash);
  expect([...link.sentSinceHello], `${hash} is sent twice over link ${output.linkId}`).not.toContain(hash);
  link.sentSinceHello.add(hash);
}

describe('whatever happens to a node', () => {
  // g[verify gossip.once]
  it('nothing goes over a closed link, no payload twice unless the peer asks, and none to a peer that holds it', async () => {
    await fc.assert(
      fc.property(turns, (taken) => {
        const links = new Map<string, Known>();
        let state = holding('p5');
        for (const turn of taken) {
          for (const event of eventsOf(state, links, turn)) {
            note(links, event, state);
            const step = handleInTree(state, event);
            for (const output of step.outputs) judge(links, output);
            state = step.state;
          }
        }
      }),
      { seed: 20_260_507, numRuns: 800 },
    );
  });
});

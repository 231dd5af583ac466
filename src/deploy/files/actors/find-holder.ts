/**
 * The actors with which a fetch finds a peer to receive from. Their requests ask for no bytes.
 *
 * Nobody keeps a map of who has which source. When no linked peer has it, the search goes depth first: a peer
 * that is asked to relay answers `later` while it searches in its turn, and `missing` once it has tried its
 * own peers. `later` names the nodes that the peer waits for. A fetch that finds itself among them has met a
 * circle, and asks the next peer.
 */
import type { EventObject } from 'xstate';
import { callbackActor, noticesOf } from '../../../../actors/index.ts';
import type { FetchStranded } from '../../../../machines/dial/dial-events.ts';
import { dialLoopName, sendFrom } from '../../../../machines/index.ts';
import { nextHopOf } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { FetchInput, PeerFetchInput, RestInput, SeekInput } from '../machine/fetch-machine.ts';
import type { FetchEvent } from '../machine/file-events.ts';
import { type FileAnswer, relayHopsMax, relayMark } from '../rules/file-frames.ts';
import type { FileQuestion } from './file-links.ts';
import type { SourceHolding } from './holding.ts';

type FindNeeds = Needs<'sources' | 'fileLinks', 'clock' | 'signer'>;

/** In one round. A hub asks its other peers in the next rounds. */
const askedPeersMax = 256;
const relaysMax = 4;
/** Up to so many links, a round is cheap. */
const fewLinksMax = 16;
/** With the longest rests, another member is dialled once an hour. */
const roundsPerDial = 4;
const firstDialRound = 2;
/** A link to a machine that has vanished stays open for half a minute. */
const answersMs = 3_000;

// g[impl transfer.holder]
export function seekHolderActor({ sources, fileLinks, ports }: FindNeeds) {
  return callbackActor<EventObject, SeekInput>(
    ({ input: { source, rounds, peer: likely, stalled }, sendBack, system, inbox }) => {
      const tell: (event: FetchEvent) => void = sendBack;
      const holding = sources.fetched(source);
      sources.noteVia(holding, []);
      // A stalled peer comes last. It might otherwise win every round with a quick answer, and again send
      // nothing.
      const promising = () => [...fileLinks.peers()].filter(([peer]) => !stalled.includes(peer));
      const relaysBut = (holder: string | null) => {
        const { reports } = noticesOf(system);
        const nextHop = reports && nextHopOf(reports)?.fingerprint;
        const peers = promising()
          .map(([peer]) => peer)
          .filter((peer) => peer !== holder);
        const others = peers.filter((peer) => peer !== nextHop);
        return [
          ...peers.filter((peer) => peer === nextHop),
          ...inTurn(others, rounds, relaysMax),
          ...stalled.filter((peer) => fileLinks.peers().has(peer)),
        ];
      };
      const giveUp = () => tell({ type: 'holder.unknown', relays: relaysBut(null) });
      const linked = promising();
      const asked = [
        ...new Set([...linked.filter(([peer]) => peer === likely), ...inTurn(linked, rounds, askedPeersMax)]),
      ];
      const question = { ...questionOf(holding), hops: 0 };
      let unanswered = asked.length;
      inbox.timer(ports.clock, 'answers.due').set(unanswered === 0 ? 0 : answersMs, giveUp);
      const cancels = asked.map(([peer, link]) =>
        fileLinks.ask(
          link,
          question,
          inbox.callback('answer.heard', (answer) => {
            unanswered -= 1;
            if (answer?.type === 'bytes') tell({ type: 'holder.found', peer, relays: relaysBut(peer) });
            else if (unanswered === 0) giveUp();
          }),
        ),
      );
      return () => {
        for (const cancel of cancels) cancel();
      };
    },
  );
}

export function askPeerActor({ sources, fileLinks, ports }: FindNeeds) {
  return callbackActor<EventObject, PeerFetchInput>(({ input: { source, peer }, sendBack, inbox }) => {
    const holding = sources.fetched(source);
    const link = fileLinks.peers().get(peer);
    if (link === undefined) return sendBack({ type: 'peer.unlinked' } satisfies FetchEvent);
    if (holding.via?.[0] !== relayMark(peer)) sources.noteVia(holding, [relayMark(peer)]);
    return fileLinks.ask(
      link,
      questionOf(holding),
      inbox.callback('answer.heard', (answer) => {
        if (answer?.type === 'later')
          sources.noteVia(holding, [relayMark(peer), ...answer.via].slice(0, relayHopsMax));
        sendBack(eventOfAnswer(answer, ports.signer.fingerprint));
      }),
    );
  });
}

/** Of two links to one peer, the other may be open already. */
export function awaitPeerActor({ fileLinks }: FindNeeds) {
  return callbackActor<EventObject, PeerFetchInput>(({ input: { peer }, sendBack }) => {
    const tell = () => sendBack({ type: 'peer.linked' } satisfies FetchEvent);
    if (fileLinks.peers().has(peer)) tell();
    return fileLinks.opened.add((linked) => {
      if (linked === peer) tell();
    });
  });
}

// g[impl transfer.news]
/**
 * Tells a resting fetch that another round may succeed. A hub's links come and go all day, so it first asks
 * that one peer.
 */
export function watchLinksActor({ sources, fileLinks }: FindNeeds) {
  return callbackActor<EventObject, RestInput>(({ input, self, system, sendBack, inbox }) => {
    const { source, rounds, timeouts } = input;
    // g[impl transfer.other-link]
    const hasUselessLink =
      timeouts > 0 || fileLinks.peers().size < Object.keys(noticesOf(system).links.links).length;
    if (hasUselessLink && rounds % roundsPerDial === firstDialRound && sources.fetched(source).isNeeded)
      sendFrom<FetchStranded>(self, system.get(dialLoopName), { type: 'fetch.stranded' });
    const tell = (peer: string) => sendBack({ type: 'prospect.seen', peer } satisfies FetchEvent);
    const cancels = new Map<string, () => void>();
    const hear = inbox.callback('answer.heard', (peer: string, answer: FileAnswer | null) => {
      if (answer?.type === 'bytes') tell(peer);
    });
    const consider = inbox.callback('peer.changed', (peer: string) => {
      const link = fileLinks.peers().get(peer);
      if (link === undefined) return;
      if (fileLinks.count <= fewLinksMax) return tell(peer);
      cancels.get(peer)?.();
      cancels.set(
        peer,
        fileLinks.ask(link, { ...questionOf(sources.fetched(source)), hops: 0 }, (answer) =>
          hear(peer, answer),
        ),
      );
    });
    const stops = [fileLinks.opened.add(consider), fileLinks.gained.add(consider)];
    return () => {
      for (const stop of [...stops, ...cancels.values()]) stop();
    };
  });
}

/** While it runs, peers that ask for a lacking object of the source are answered `missing`. */
export function declineRelayingActor({ sources }: FindNeeds) {
  return callbackActor<EventObject, FetchInput>(({ input }) => {
    const holding = sources.fetched(input.source);
    sources.noteVia(holding, null);
    sources.noteObstacle(holding, holding.obstacle ?? { kind: 'no-holder' });
    return () => {
      sources.noteVia(holding, []);
    };
  });
}

export function eventOfAnswer(answer: FileAnswer | null, ownFingerprint: string): FetchEvent {
  if (answer === null) return { type: 'peer.unlinked' };
  if (answer.type === 'bytes') return { type: 'peer.holds' };
  const isComing = answer.type === 'later' && !answer.via.includes(relayMark(ownFingerprint));
  return { type: isComing ? 'peer.fetches' : 'peer.failed' };
}

export function hopsOf({ isNeeded, relaying }: SourceHolding): number {
  return isNeeded ? relayHopsMax : (relaying?.hops ?? 0);
}

function questionOf(holding: SourceHolding): FileQuestion {
  const { sha256: object } = holding.next() ?? holding.source;
  return { source: holding.source.sha256, object, offset: 0, length: 0, hops: hopsOf(holding) };
}

/** At most `count` items. The list rotates by `count` items in each round. */
function inTurn<Item>(items: readonly Item[], round: number, count: number): readonly Item[] {
  const start = (round * count) % Math.max(1, items.length);
  return [...items.slice(start), ...items.slice(0, start)].slice(0, count);
}

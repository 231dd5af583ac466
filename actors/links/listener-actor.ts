/**
 * The QUIC endpoint as an actor. It accepts inbound links, and tells the transport which keys may open a link
 * (the trust gate). It also reports when the machine has slept, or its clock or network has changed.
 */
import type { LinkAccepted, LinkReject, TrustSet, WorldChanged } from '../../machines/events.ts';
import type { ToReports } from '../../machines/gossip-events.ts';
import { linksName, peerName, reportsName, sendFrom } from '../../machines/index.ts';
import type { Clock, Host, Link } from '../../src/node/ports/index.ts';
import { closeCodes, isListed, revokedReason } from '../../src/node/protocol/index.ts';
import { callbackActor, type Inbox } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { removalOf } from '../payloads/removal-of.ts';
import { orWarning } from '../store-failure.ts';
import { offerIntroductions } from './introductions.ts';
import { noteReturnedMachine } from './returned-machines.ts';

export function listenerActor(
  needs: Needs<'links' | 'log' | 'cache', 'transport' | 'store' | 'clock' | 'host'>,
) {
  const { ports, links, log } = needs;
  return callbackActor<TrustSet | LinkReject, Record<never, never>>(
    ({ receive, sendBack, self, system, inbox }) => {
      const { transport, store } = ports;
      const tell = (event: WorldChanged) => sendBack(event);

      /** For each former member, the number of the first stored payload that no longer listed it. */
      let removedAt: ReadonlyMap<string, number> = new Map();

      /**
       * A link that has just been accepted, but is not in the map `links` yet. If this actor fails at that
       * moment, its clean-up closes the link, so that the peer dials again.
       */
      let unclaimed: Link | null = null;

      const accept = (link: Link) => {
        unclaimed = link;
        const { id: linkId, fingerprint, address } = link;
        const removal = removalOf(ports, log, fingerprint, removedAt.get(fingerprint));
        links.set(linkId, link);
        unclaimed = null;
        sendFrom<LinkAccepted>(self, system.get(linksName), {
          type: 'link.accepted',
          linkId,
          fingerprint,
          address,
          ...(removal === null ? {} : { removal }),
        });
      };
      const stopListening = transport.listen(inbox.callback('link.arrived', accept));
      const stopOffering = offerIntroductions(needs, inbox);
      const tellChange = (what: WorldChanged['what']) => {
        tell({ type: 'world.changed', what, ownAddresses: transport.addresses() });
        // Sleep is reported as `clock.moved` too, because the node cannot tell sleep from a clock that was
        // set forward.
        if (what !== 'network')
          sendFrom(self, system.get(reportsName), { type: 'clock.moved' } satisfies ToReports);
      };
      const formerCalled = inbox.callback('former.called', (fingerprint: string) => {
        if (noteReturnedMachine(needs, fingerprint))
          sendFrom(self, system.get(reportsName), { type: 'facts.changed' } satisfies ToReports);
      });
      const reject = (linkId: string, code: number, reason: string) => {
        links.get(linkId)?.close(code, reason);
        links.delete(linkId);
      };
      // g[impl membership.supervision]
      // Closes links that have no peer actor. Every link gets its peer actor in the same turn of the event
      // loop in which it opens. So a link without one must have been left behind by an actor that failed.
      const rejectOwnerless = () => {
        for (const linkId of [...links.keys()])
          if (system.get(peerName(linkId)) === undefined)
            reject(linkId, closeCodes.protocolError, 'internal mistake on this link');
      };
      watchWorld(ports, tellChange, inbox, rejectOwnerless);

      receive((event) => {
        if (event.type === 'link.reject') return reject(event.linkId, event.code, event.reason);
        const { members, farewell, admitsFormer = false } = event;
        if (farewell !== undefined) {
          transport.setTrust((fingerprint) => (isListed(members, fingerprint) ? null : farewell));
          return;
        }
        // g[impl gossip.trust]
        const warning = 'former members are refused as strangers: they could not be read';
        const former = orWarning(log, warning, [], () => store.formerMembers());
        removedAt = new Map(former.map(({ fingerprint, removedAtSeq }) => [fingerprint, removedAtSeq]));
        transport.setTrust((fingerprint, address) => {
          if (isListed(members, fingerprint)) return null;
          // The list of members is empty when this node has left its grove. The peer has done nothing wrong,
          // so close with `ok` and not with an error code.
          if (members.length === 0) return { code: closeCodes.ok, reason: 'this node takes no links now' };
          const seq = removedAt.get(fingerprint);
          // A new connection from a former member shows that its machine is still running, so record that.
          // The transport passes an `address` only for new connections, and not when it checks existing
          // links. An existing link proves nothing, because the link of a dead machine stays open until it
          // times out.
          if (seq !== undefined && address !== undefined) formerCalled(fingerprint);
          // g[impl terms.removed]
          if (seq !== undefined && admitsFormer) return null;
          return seq === undefined
            ? { code: closeCodes.unauthorised, reason: 'not a member of this grove' }
            : { code: closeCodes.revoked, reason: revokedReason(Math.max(seq, 1)) };
        });
      });

      // The clean-up does not undo `setTrust`, so that the links stay open when this actor fails and is
      // replaced. If the whole node is stopping, the transport has already been told to refuse every key.
      return () => {
        stopListening();
        stopOffering();
        unclaimed?.close(closeCodes.protocolError, 'internal mistake on this link');
      };
    },
  );
}

const lookEveryMs = 15_000;
/**
 * The smallest jump in time that counts as sleep, or as an adjustment of the wall clock. Smaller jumps are
 * ignored, because a timer on a busy machine can fire that late.
 */
const jumpMs = 5_000;

/**
 * Checks at regular intervals whether the machine has slept, its clock was set, or its network has changed.
 * It calls `looked` after each check.
 */
function watchWorld(
  { clock, host }: { readonly clock: Clock; readonly host: Host },
  changed: (what: 'slept' | 'network' | 'clock') => void,
  inbox: Inbox,
  looked: () => void,
): void {
  let wall = clock.now();
  let monotonic = clock.monotonicMs();
  let network = host.networkState();
  const timer = inbox.timer(clock, 'world.due');
  timer.set(lookEveryMs, look);

  function look(): void {
    timer.set(lookEveryMs, look);
    const wallPassed = clock.now() - wall;
    const monotonicPassed = clock.monotonicMs() - monotonic;
    wall += wallPassed;
    monotonic += monotonicPassed;
    // Sleep shows in one of two ways. On some systems the monotonic clock stops during sleep, so the wall
    // clock gets ahead of it. On other systems the monotonic clock keeps running, so the timer fires late.
    if (wallPassed - monotonicPassed > jumpMs || monotonicPassed > lookEveryMs + jumpMs) changed('slept');
    else if (monotonicPassed - wallPassed > jumpMs) changed('clock');
    const state = host.networkState();
    if (state !== network) changed('network');
    network = state;
    looked();
  }
}

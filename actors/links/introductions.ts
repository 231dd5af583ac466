/**
 * Client and server of an introduction, in which a member sends its version to a node that does not know the
 * member's key.
 */
import type { AnyActorRef } from 'xstate';
import type { IntroductionEnded } from '../../machines/dial/dial-events.ts';
import { applierName, sendFrom } from '../../machines/index.ts';
import type { Candidate } from '../../machines/peer/peer-events.ts';
import {
  isListed,
  listsBoth,
  memberFingerprints,
  provenCapacity,
  type RosterMessage,
} from '../../src/node/protocol/index.ts';
import { callbackActor, type Inbox } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { noticesOf } from '../notice-board.ts';
import { orWarning } from '../store-failure.ts';

// g[impl dial.introduction]
/**
 * Asks whichever node answers at one address for its version. The applier judges that version like one from
 * any peer, so the unknown node gains no trust here: it counts as a member only once its version is in force.
 */
export function introductionActor(needs: Needs<'work' | 'cache', 'transport' | 'signer'>) {
  const { work } = needs;
  const { transport, signer } = needs.ports;
  return callbackActor<{ type: string }, { readonly address: string }>(
    ({ input: { address }, sendBack, self, system, inbox }) => {
      const end = (fingerprint: string | null, bytes: number) =>
        sendBack({ type: 'introduction.ended', address, fingerprint, bytes } satisfies IntroductionEnded);
      const submit = (fingerprint: string, line: Uint8Array) => {
        const read = work.parseMessage(line);
        if (!read.ok || read.value.type !== 'version') return;
        const message = read.value;
        if (!listsBoth(message.payload, signer.fingerprint, fingerprint)) return;
        // The applier replies over the link that `linkId` names. This id belongs to no link, so the unknown
        // node gets no reply.
        const candidate: Candidate = { type: 'candidate', linkId: self.id, fingerprint, boot: null, message };
        sendFrom(self, system.get(applierName), candidate);
      };
      const capacityIn = (fingerprint: string, line: Uint8Array) => {
        const read = work.parseMessage(line);
        if (!read.ok || read.value.type !== 'roster') return undefined;
        return capacityOfRoster(needs, system, fingerprint, read.value);
      };
      return transport.askIntroduction(
        address,
        inbox.callback('introduction.answered', ({ fingerprint, line, bytes }) => {
          if (fingerprint !== null && line !== null) submit(fingerprint, line);
          end(fingerprint, bytes);
        }),
        (fingerprint, line) => inbox.readNow(() => capacityIn(fingerprint, line)) ?? undefined,
      );
    },
  );
}

/**
 * A node that wants to send a payload above the default size limit first sends a `roster` message, which
 * proves the grove's raised limit (its capacity). This verifies the roster, and returns that capacity, or
 * undefined if the proof fails.
 */
export function capacityOfRoster(
  needs: Needs<'cache', 'signer'>,
  system: AnyActorRef['system'],
  fingerprint: string,
  roster: RosterMessage,
): number | undefined {
  const { signer } = needs.ports;
  const { membership } = noticesOf(system).supervisor;
  const current = membership && needs.cache.get(membership.version);
  return current === null ? undefined : provenCapacity(roster, fingerprint, current.payload, signer.verify);
}

// g[impl dial.introduction]
/**
 * Offers the version in force to any node that asks and that is a member in this version. The transport's
 * check of the key is not enough, because it may also admit former members. Returns a function that ends the
 * offer.
 */
export function offerIntroductions(
  needs: Needs<'cache' | 'log', 'transport' | 'store'>,
  inbox: Inbox,
): () => void {
  const { ports, log } = needs;
  const { transport, store } = ports;
  const current = () =>
    orWarning(log, 'a member gets no introduction: the version could not be read', null, () => {
      const inForce = store.inForce();
      return inForce?.revokedAtSeq === null ? needs.cache.get(inForce.current) : null;
    });
  const lineFor = (fingerprint: string) => {
    const version = current();
    return version !== null && isListed(memberFingerprints(version.payload), fingerprint)
      ? version.line
      : null;
  };
  return transport.offerIntroductions(
    (fingerprint) => inbox.readNow(() => lineFor(fingerprint)),
    () => inbox.readNow(() => current()?.roster ?? null),
  );
}

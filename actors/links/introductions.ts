/**
 * The client and the server of an introduction. A node that has missed some versions may not know a newer
 * member's key, so it cannot link with that member. In an introduction, the member sends its version to the
 * node without a link.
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
 * Connects to an address and asks whichever node answers for its version. The applier checks that version
 * just like a version from a peer. So the unknown node is not trusted here. It counts as a member only after
 * its version has been applied.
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
        // The applier sends its replies over the link that `linkId` names. Pass an id that belongs to no
        // link, so that the unknown node gets no reply.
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
 * A grove can raise the size limit for its payloads, which is called its capacity. Before a node sends a
 * payload above the default limit, it sends a `roster` message as proof of the higher capacity. This verifies
 * such a message, and returns the capacity, or undefined if the proof is invalid.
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
 * Starts answering requests for this node's current version, and returns a function that stops that. Only
 * nodes that the version lists as members get an answer. This has to be checked here, because the transport
 * may also let former members connect.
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

/** The actors that the states of the catch-up invoke. */
import type { AnyActorRef } from 'xstate';
import type { OffersDue, PendingFound } from '../../machines/apps/app-events.ts';
import type { DefinitionAnswered, HolderGone, ReviewDone } from '../../machines/apps/catch-up-events.ts';
import { actuatorName, sendFrom, wireOfLink } from '../../machines/index.ts';
import { type HistoryQuestion, isListed } from '../../src/protocol/index.ts';
import { callbackActor } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { noticesOf } from '../notice-board.ts';
import { oncePerNode } from '../per-node.ts';
import { whenStoreFails } from '../store-failure.ts';
import { AppGuide, type Review } from './app-guide.ts';

type NoEvent = { type: string };
type NoInput = Record<never, never>;

const guideOf = oncePerNode((needs) => new AppGuide(needs));
const linkLookMs = 1_000;

export function reviewAppsActor({ log }: Needs<'log', never>) {
  return callbackActor<NoEvent, NoInput>(({ self, system, sendBack }) => {
    const { done, moved } = whenStoreFails<Review>(
      () => guideOf(system).review(memberLinks(system)),
      (detail) => {
        log.warn('the catch-up of the restored apps could not be read or stored', { detail });
        return { done: { type: 'review.failed' }, moved: [] };
      },
    );
    if (moved.length > 0) {
      const actuator = system.get(actuatorName);
      sendFrom<PendingFound>(self, actuator, {
        type: 'pending.found',
        apps: moved.map((app) => ({ app, params: [] })),
      });
      // A detour discards the verifier's answer about the assigned definition, so the definition is offered again.
      sendFrom<OffersDue>(self, actuator, { type: 'offers.due' });
    }
    sendBack(done satisfies ReviewDone);
  });
}

export function askForListsActor({ missedVersions }: Needs<'missedVersions', never>) {
  return callbackActor<NoEvent, NoInput>(({ self, system }) => {
    for (const linkId of missedVersions.askForLists(memberLinks(system)))
      sendFrom<HistoryQuestion>(self, wireOfLink(system, linkId), { type: 'history', step: 'list' });
  });
}

export function askForVersionActor({ missedVersions, ports, log }: Needs<'missedVersions' | 'log', 'clock'>) {
  return callbackActor<NoEvent, { seq: number }>(({ input, self, system, sendBack, inbox }) => {
    const asked = whenStoreFails<ReturnType<typeof missedVersions.askFor> | undefined>(
      () => missedVersions.askFor(input.seq),
      (detail) => void log.warn('the history could not be read', { detail }),
    );
    if (asked) sendFrom(self, wireOfLink(system, asked.linkId), asked.question);
    const timer = inbox.timer(ports.clock, 'link.due');
    const look = (): void => {
      if (asked && memberLinks(system).includes(asked.linkId)) timer.set(linkLookMs, look);
      else sendBack({ type: 'holder.gone' } satisfies HolderGone);
    };
    timer.set(linkLookMs, look);
    return () => missedVersions.endQuestion();
  });
}

export function verifyDefinitionActor({ ports }: Needs<never, 'verifier'>) {
  return callbackActor<NoEvent, { app: string }>(({ input: { app }, system, sendBack, inbox }) => {
    const guide = guideOf(system);
    const value = guide.unverified(app);
    return ports.verifier.offer(
      { app, value, local: null },
      inbox.callback('offer.answered', (answer) => {
        guide.noteVerified(app, value, answer);
        sendBack({ type: 'definition.answered' } satisfies DefinitionAnswered);
      }),
    );
  });
}

/** The greeted links with members. The leader's is first, because its history has the fewest gaps. */
function memberLinks(system: AnyActorRef['system']): readonly string[] {
  const { supervisor, links } = noticesOf(system);
  const { members = [], leaderFingerprint } = supervisor.standing ?? {};
  const rankOf = (fingerprint: string) => (fingerprint === leaderFingerprint ? 0 : 1);
  return Object.values(links.links)
    .filter(
      ({ greetedAt, retiring, fingerprint }) =>
        greetedAt !== null && !retiring && isListed(members, fingerprint),
    )
    .sort((left, right) => rankOf(left.fingerprint) - rankOf(right.fingerprint))
    .map(({ linkId }) => linkId);
}

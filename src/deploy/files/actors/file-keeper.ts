/**
 * Decides which sources a node fetches, and has the blocks removed that it no longer needs. In a grove
 * without files it never takes a step.
 */
import type { EventObject } from 'xstate';
import { callbackActor, whenStoreFails } from '../../../../actors/index.ts';
import { type Notices, noticesOf } from '../../../../actors/notice-board.ts';
import { isHub } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { SourcesLacking } from '../machine/file-events.ts';
import { type AppSource, namedSources, namedSourcesMax } from '../rules/source-pins.ts';
import { collectBlocks, leadsOrStandsBy } from './block-room.ts';

type KeeperNeeds = Needs<
  'sources' | 'earlierSources' | 'log' | 'fileLinks' | 'cache' | 'metered',
  'clock' | 'blocks' | 'store'
>;

/** Other programs fill the disk, and a fetch stalls, without any event. */
const reviewEveryMs = 600_000;

export function fileKeeperActor(needs: KeeperNeeds) {
  const { sources, fileLinks, ports, cache } = needs;
  return callbackActor<EventObject, undefined>(({ sendBack, system, inbox }) => {
    const soon = inbox.timer(ports.clock, 'review.due');
    const leases = inbox.timer(ports.clock, 'lease.due');
    const routine = inbox.timer(ports.clock, 'routine.due');
    /** The hashes of the sources that were lacking, and of those that were kept, at the last review. */
    let last = { lacking: '', kept: '' };
    /** The supervisor posts far more often than the version changes. */
    let named: { readonly hash: string; readonly sources: readonly AppSource[] } | null = null;

    const namedNow = (): readonly AppSource[] => {
      const { membership, revoked } = noticesOf(system).supervisor;
      if (membership === null || revoked) return [];
      const { hash } = membership.version;
      if (named?.hash === hash) return named.sources;
      const payload = cache.get(membership.version)?.payload;
      named =
        payload === undefined ? null : { hash, sources: namedSources(payload).slice(0, namedSourcesMax) };
      return named?.sources ?? [];
    };
    const review = ({ isRoutine = false } = {}) => {
      const nowMs = ports.clock.monotonicMs();
      const kept = sources.review(namedNow(), () => carriesAllSources(noticesOf(system), needs.metered));
      whenStoreFails(
        () => needs.earlierSources.review(namedNow()),
        (detail) => needs.log.warn('the list of held sources could not be stored', { detail }),
      );
      const fetched = [...sources.holdings.values()].filter(({ progressMs }) => progressMs !== null);
      const lacking = fetched.map(({ source }) => source.sha256);
      const now = { lacking: lacking.join(), kept: [...kept].join() };
      if (kept.size > 0) fileLinks.use();
      if (now.lacking !== last.lacking)
        sendBack({ type: 'sources.lacking', sources: lacking } satisfies SourcesLacking);
      sources.keepOnly(kept);
      if (isRoutine || now.kept !== last.kept || now.lacking !== last.lacking)
        collectBlocks(needs, noticesOf(system).supervisor, 0);
      last = now;
      if (isRoutine && lacking.length > 0) sources.progressed.tell();
      const ends = fetched.flatMap(({ relaying }) => relaying?.untilMs ?? []);
      if (ends.length > 0) leases.set(Math.ceil(Math.min(...ends) - nowMs), review);
      if (!routine.isSet) routine.set(reviewEveryMs, () => review({ isRoutine: true }));
    };
    const wake = () =>
      void inbox.readNow(() => {
        if (!soon.isSet && (sources.holdings.size > 0 || namedNow().length > 0)) soon.set(0, review);
      });

    if (ports.blocks.list().length > 0) soon.set(0, () => review({ isRoutine: true }));
    wake();
    const stops = [
      sources.needsChanged.add(wake),
      // A new link can make this node a hub.
      fileLinks.opened.add(() => {
        if ([...sources.holdings.values()].some(({ isWhole, isNeeded }) => !isWhole && !isNeeded)) wake();
      }),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  });
}

// g[impl transfer.who-fetches]
/** The leader, a standby, and a hub that is not metered. */
function carriesAllSources({ supervisor, links }: Notices, metered: boolean): boolean {
  const { book } = supervisor;
  if (leadsOrStandsBy(supervisor)) return true;
  const byFingerprint = <Row extends { readonly fingerprint: string }>(rows: readonly Row[]) =>
    Object.fromEntries(rows.map((row) => [row.fingerprint, row]));
  return !metered && isHub({ book: byFingerprint(book), linked: byFingerprint(Object.values(links.links)) });
}

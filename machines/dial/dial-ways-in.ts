/**
 * The dial loop's steps for ways in: old addresses at which a node that is cut off asks for the current
 * payload. `src/node/protocol/dialling/ways-in.ts` explains the idea.
 */
import {
  addConfigured,
  type Book,
  dueWaysIn,
  emptyRow,
  introductionBytesPerSweep,
  introductionsMax,
  openWaysIn,
  restDelay,
  type SavedRow,
  savedRow,
  unlistedRows,
  type WayIn,
  waysInOf,
  waysInOfRows,
  withWaysIn,
} from '../../src/node/protocol/index.ts';
import { changing, nothing, sending, together } from '../step.ts';
import { configuredRows, type DialContext, type DialStep, isOther } from './dial-context.ts';
import { sweepTimings } from './dial-delays.ts';
import type { IntroductionEnded } from './dial-events.ts';

/**
 * Picks the random pause before the node next asks at its old addresses (a sweep). The pause is short when
 * the node has just lost contact with its grove, and doubles with each sweep.
 */
export function planSweep(context: DialContext): DialStep {
  const sweeps = context.sweeps + 1;
  const [sweepMs, sweepRandom] = restDelay(sweeps, sweepTimings, context.sweepRandom);
  return changing({ sweeps, sweepMs, sweepRandom });
}

export function sweep(context: DialContext): DialStep {
  const aged = { ...context, waysIn: context.waysIn.map((way) => ({ ...way, sweeps: way.sweeps + 1 })) };
  return ask(aged, dueWaysIn(aged));
}

export function askNewest(context: DialContext): DialStep {
  return ask(context, openWaysIn(context));
}

/**
 * Asks at the addresses in `wanted` for the current payload (an introduction). It takes them in order, and
 * stops when `introductionsMax` requests are open.
 */
function ask({ waysIn }: Pick<DialContext, 'waysIn'>, wanted: readonly WayIn[]): DialStep {
  const room = introductionsMax - waysIn.filter(({ isBeingAsked }) => isBeingAsked).length;
  const chosen = wanted.filter(({ isBeingAsked }) => !isBeingAsked).slice(0, room);
  return {
    changes: { waysIn: waysIn.map((way) => (chosen.includes(way) ? { ...way, isBeingAsked: true } : way)) },
    effects: chosen.map(({ address }) => ({ do: 'ask', address })),
  };
}

export function noteAnswer(
  context: DialContext,
  { address, fingerprint, bytes }: IntroductionEnded,
): DialStep {
  const answered = (way: WayIn): WayIn => ({
    address,
    fingerprint: fingerprint ?? way.fingerprint,
    isBeingAsked: false,
    asked: way.asked + 1,
    hasAnswered: fingerprint !== null,
    sweeps: 0 - Math.floor(bytes / introductionBytesPerSweep),
  });
  return {
    changes: { waysIn: context.waysIn.map((way) => (way.address === address ? answered(way) : way)) },
    effects: [{ do: 'stop-asking', address }],
  };
}

// g[impl dial.wrong-address]
/**
 * A node with another key has answered at the `wrong` addresses of a member. Keeps them in `waysIn`, so that
 * this node can ask there for the current payload if it loses contact with its grove.
 */
export function noteStrangers(context: DialContext, member: string, wrong: readonly string[]): DialStep {
  const isNews = (address: string) =>
    context.waysIn.every((way) => way.address !== address || way.fingerprint === member);
  const added = waysInOf(context.book[member])
    .filter((address) => wrong.includes(address) && isNews(address))
    .map((address) => ({ address, fingerprint: null }));
  return added.length === 0 ? nothing : changing({ waysIn: withWaysIn(context.waysIn, added) });
}

/**
 * When a member is linked again, the node stops asking at that member's addresses for the current payload.
 * Only ordinary dials use those addresses, until a node with another key answers there.
 */
export function noteReturn(
  context: DialContext,
  { fingerprint }: { readonly fingerprint: string },
): DialStep {
  const open = openWaysIn(context);
  if (open.length === 0) return nothing;
  const addresses = waysInOf(context.book[fingerprint]);
  const waysIn = context.waysIn.map((way) =>
    open.includes(way) && addresses.includes(way.address) ? { ...way, fingerprint } : way,
  );
  return changing({ waysIn });
}

// g[impl dial.members]
/**
 * Keeps the addresses of removed members in `waysIn`, so that the node can ask there for the current payload
 * if it loses contact with its grove. `context` must already have the new list of members. If that list is
 * empty, the node has left or is stopping, and `waysIn` is cleared.
 */
export function keepRemoved(context: DialContext, removed: Book): DialStep {
  if (context.members.length === 0) {
    const underWay = context.waysIn.filter(({ isBeingAsked }) => isBeingAsked);
    return {
      changes: { unlisted: {}, waysIn: [] },
      effects: underWay.map(({ address }) => ({ do: 'stop-asking', address })),
    };
  }
  const added = unlistedRows(removed);
  const stillOut = Object.entries(context.unlisted).filter(([fingerprint]) => !isOther(context, fingerprint));
  const isOfMember = (address: string) =>
    context.waysIn.some((way) => way.address === address && isOther(context, way.fingerprint ?? ''));
  const ways = waysInOfRows(added).filter(({ address }) => !isOfMember(address));
  const changes = {
    unlisted: unlistedRows({ ...added, ...Object.fromEntries(stillOut) }),
    waysIn: withWaysIn(context.waysIn, ways),
  };
  return { changes, effects: [] };
}

// g[impl dial.told]
/**
 * Saves the addresses that an operator gave for nodes which the current version does not list, and asks each
 * of those nodes for its current payload.
 */
export function askUnlisted(
  context: DialContext,
  { rows }: { readonly rows: readonly SavedRow[] },
): DialStep {
  const given = rows.filter(
    ({ fingerprint }) => fingerprint !== context.fingerprint && !isOther(context, fingerprint),
  );
  if (given.length === 0) return nothing;
  const added = Object.fromEntries(
    given.map(({ fingerprint, addresses }) => {
      const row = context.unlisted[fingerprint] ?? emptyRow;
      const texts = addresses.map(({ address }) => address);
      return [fingerprint, { ...row, addresses: addConfigured(row.addresses, texts) }];
    }),
  );
  const waysIn = withWaysIn(context.waysIn, waysInOfRows(added));
  return together(
    changing({ unlisted: unlistedRows({ ...context.unlisted, ...added }) }),
    save(added),
    ask(
      { waysIn },
      waysIn.filter(({ fingerprint }) => fingerprint !== null && fingerprint in added),
    ),
  );
}

/**
 * Builds address book rows for the nodes that `isWanted` selects, from the addresses at which they answered a
 * request for their current payload.
 */
export function rowsOfIntroduced(
  { waysIn }: DialContext,
  isWanted: (fingerprint: string) => boolean,
): readonly SavedRow[] {
  const targets = waysIn.flatMap(({ address, fingerprint, hasAnswered }) =>
    hasAnswered && fingerprint !== null && isWanted(fingerprint) ? [{ address, fingerprint }] : [],
  );
  return configuredRows(targets);
}

function save(book: Book): DialStep {
  const rows = Object.entries(book).map(([fingerprint, row]) => savedRow(fingerprint, row));
  return sending({ do: 'send', event: { type: 'book.save', rows } });
}

/**
 * The dial loop's steps for "ways in", which are old addresses that the node keeps as a fallback. A node that
 * has lost contact with its grove connects to them and asks for the current payload.
 * `src/node/protocol/dialling/ways-in.ts` explains the idea.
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
 * Picks the random pause before the next sweep, a pass over the old addresses in search of the grove. The
 * pause is short when the node has just lost contact with its grove, and doubles with each sweep.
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
 * Connects to the addresses in `wanted`, and asks whoever answers for the current payload. Such a request is
 * called an introduction. The addresses are taken in order, until `introductionsMax` requests are open.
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
 * This node has dialled a member, and a node with a different key has answered at the addresses in `wrong`.
 * Those addresses are kept as a fallback (`waysIn`). If this node loses contact with its grove, it can ask
 * there for the current payload.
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
 * Runs when this node has a link to a member again. The member's addresses may be on the list of fallback
 * addresses (`waysIn`), for example because the member was removed for a while. This marks those entries as
 * belonging to the member. Ordinary dials now cover them, so the node stops using them as a fallback. That
 * lasts until a node with another key answers there.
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
 * Keeps the addresses of removed members as a fallback (`waysIn`). If the node loses contact with its grove,
 * it can ask there for the current payload.
 *
 * `context` must already have the new list of members. An empty list means that the node has left its grove
 * or is stopping, and then `waysIn` is cleared.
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
 * An operator may give addresses of nodes that are not members in this node's current version. This saves
 * those addresses, and asks each of those nodes for its current payload.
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
 * Returns rows for the address book, made from the fallback addresses (`waysIn`) at which a node has
 * answered. A row pairs such an address with the node that answered there. `isWanted` selects the nodes that
 * get a row.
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

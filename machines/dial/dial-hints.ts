/**
 * The dial loop's step for a `peers` message. From such a message the node learns new addresses of members,
 * which of those addresses answer dials, and how many links the sender has.
 */
import {
  addHints,
  type BookRow,
  emptyRow,
  hasAnswered,
  hintsPerSenderMax,
  isMarkShared,
  isNamed,
  judgeHints,
  markAddresses,
  mayAnswer,
  missesLinks,
  missesOwnLinks,
  peersEntriesMax,
  recordWith,
} from '../../src/node/protocol/index.ts';
import type { PeerEntry } from '../../src/node/protocol/types.ts';
import { changing, nothing, together } from '../step.ts';
import { advertiseLater, newsOf } from './dial-advertising.ts';
import {
  type DialContext,
  type DialEffect,
  type DialStep,
  isOther,
  remember,
  saveBook,
} from './dial-context.ts';
import type { HintsHeard } from './dial-events.ts';

// g[impl dial.hinted]
export function hintsHeard(context: DialContext, { from, entries }: HintsHeard): DialStep {
  if (!isOther(context, from)) return nothing;
  const looked = context.hintsLooked[from] ?? 0;
  const addressesLeft = hintsPerSenderMax - looked;
  const judged = judgeHints(entries, { ...context, own: context.fingerprint, from, addressesLeft });
  const rows = new Map<string, BookRow>();
  const rowOf = (fingerprint: string) => rows.get(fingerprint) ?? context.book[fingerprint];
  const fresh = new Set<string>();
  for (const { fingerprint, addresses } of judged.accepted) {
    const row = rowOf(fingerprint) ?? emptyRow;
    const known = addHints(row.addresses, { addresses, from, isThePeer: from === fingerprint });
    if (known === row.addresses) continue;
    rows.set(fingerprint, { ...row, addresses: known });
    fresh.add(fingerprint);
  }
  // To limit the work that one peer can cause, the node reads a limited number of addresses from that peer in
  // each round. Beyond that limit, it reads only the peer's entry about itself.
  const read = entries
    .slice(0, peersEntriesMax)
    .filter(({ fingerprint }) => addressesLeft > 0 || fingerprint === from);
  for (const entry of read) {
    const row = rowOf(entry.fingerprint);
    if (row === undefined) continue;
    const said = withWordOf(row, entry, entry.fingerprint === from);
    if (said !== row) rows.set(entry.fingerprint, said);
    if (hasAnswered(said) && !hasAnswered(row)) fresh.add(entry.fingerprint);
  }
  const hintsLooked = recordWith(context.hintsLooked, [[from, looked + judged.looked]]);
  if (rows.size === 0) return changing({ hintsLooked });

  const effects: DialEffect[] = [];
  for (const [fingerprint, row] of rows) {
    if (!fresh.has(fingerprint)) continue;
    const rests = row.phase === 'resting';
    const isFresh = context.linked[fingerprint] === undefined;
    rows.set(fingerprint, { ...row, isFresh, phase: rests ? 'idle' : row.phase });
    if (rests) effects.push({ do: 'stop-waiting', fingerprint });
  }
  const book = recordWith(context.book, rows);
  // Dial the new addresses only if links are missing. Most nodes that hear of an address already have enough
  // links.
  if (fresh.size > 0 && missesLinks({ ...context, book }))
    effects.push({ do: 'want', fingerprints: [...fresh] });
  const changed = [...rows.keys()].filter((name) => book[name]?.addresses !== context.book[name]?.addresses);
  const misses = changed.length > 0 && missesOwnLinks({ ...context, book });
  const news = changed.filter((fingerprint) =>
    isNews(context, { fingerprint, from, misses }, book[fingerprint]),
  );
  const remembered = changed.length === 0 ? nothing : remember(context, changed);
  // If a hub has sent a host name, save it at once. After a power loss, that name may be the node's only way
  // to reach the grove.
  const hasNewName =
    hasAnswered(book[from]) &&
    judged.accepted.some(({ addresses }) => addresses.some((address) => isNamed({ address })));
  return together(
    { changes: { book, hintsLooked }, effects },
    hasNewName ? saveBook({ ...context, book, ...remembered.changes }) : remembered,
    news.length === 0 ? nothing : advertiseLater(context, newsOf(...news)),
  );
}

// g[impl hint.links]
/**
 * Updates a member's row in the address book from an entry of a `peers` message. Two facts are believed only
 * if the member sent the entry itself (`isThePeer`): how many links it has, and that its connection is no
 * longer metered.
 */
function withWordOf(row: BookRow, entry: PeerEntry, isThePeer: boolean): BookRow {
  const named =
    isThePeer && entry.names !== undefined ? [...entry.names, ...entry.addresses] : entry.addresses;
  const addresses = markAddresses(row.addresses, {
    addresses: named,
    isThePeer,
    dialled: entry.dialled === true,
  });
  const links = isThePeer && row.direction !== null ? (entry.links ?? null) : row.links;
  const metered = entry.metered === true || (row.metered && !isThePeer);
  const isSame = addresses === row.addresses && links === row.links && metered === row.metered;
  return isSame ? row : { ...row, addresses, links, metered };
}

// g[impl hint.when] g[impl hint.routine]
/**
 * A `peers` message has changed a member's addresses. Decides whether this node passes that change on to its
 * other peers.
 */
function isNews(
  { book, linked, members }: DialContext,
  {
    fingerprint,
    from,
    misses,
  }: { readonly fingerprint: string; readonly from: string; readonly misses: boolean },
  row: BookRow | undefined,
): boolean {
  const before = book[fingerprint];
  if (row === undefined || linked[fingerprint] === undefined) return fingerprint === from;
  // This node may have just learnt that a linked peer can be dialled. If this node is short of links, it
  // passes that news on to its other peers. This is how the members of one hub learn that there is a second
  // hub.
  if (misses && isMarkShared(row) && !isMarkShared(before)) return true;
  if (fingerprint !== from) return false;
  const hasMoved = row.addresses.some(
    ({ address }) => !before?.addresses.some((known) => known.address === address),
  );
  // In a small grove, tell the other peers whenever a member announces a new address. Also tell them when the
  // member confirms an address that this node had only guessed, from the source of the member's inbound link.
  if (members.length <= peersEntriesMax) return hasMoved || sourcesOf(row) < sourcesOf(before);
  return mayAnswer(row) && (hasMoved || (misses && !mayAnswer(before)));
}

function sourcesOf(row: BookRow | undefined): number {
  return row?.addresses.filter(({ reach }) => reach === 'source').length ?? 0;
}

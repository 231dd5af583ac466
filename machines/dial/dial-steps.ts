/**
 * The steps of the dial loop, which keeps a node linked with its grove.
 *
 * The problem: no server knows where the members are. Most members are behind NAT and never answer a dial. An
 * unanswered dial costs up to 15 KB, on a connection that may be paid by the byte. But a site that stops
 * dialling its hub is unreachable until somebody travels there. So a node should dial rarely while it is
 * linked, and must never stop dialling while it has no link.
 *
 * The idea: the address book has a row for each member, and each row goes through a cycle of phases. A row is
 * `idle` at first, and then `dialling`. From the handshake until the peer's first message it is `settling`.
 * After a failure it is `resting`, for a back-off that doubles each time.
 *
 * About every 30 s the loop runs a round: it counts the links, and dials idle members if links are missing
 * (`src/node/protocol/dialling/plan-round.ts` chooses them). Between rounds the node dials only when a link
 * has broken, a short back-off has ended, or it has learnt a new address. While the node has a link, failed
 * dials also use up an allowance that refills slowly.
 *
 * What must always hold:
 * - A row that is not idle has exactly one attempt or timer that will end its phase. Otherwise its member
 *   would never be dialled again.
 * - A link counts only from the peer's first message, because a peer that refuses this node does so after the
 *   handshake.
 * - If a node has no link or hears nothing from its leader, it redials the members that it reached most
 *   recently. It does so at least every 30 s, even if its allowance is used up.
 * - An address that has worked, or that an operator gave, is saved at once, and no failed dial deletes it. If
 *   a node with another key answers there, or the member is removed, the address is kept as a fallback (a
 *   "way in"). A node that has lost contact with its grove asks there for the current payload
 *   (`dial-ways-in.ts`).
 *
 * Each step is a pure function that takes the context and an event, and returns changes to the context and
 * effects. The chart in `dial-machine.ts` decides when a step runs.
 */
import {
  addConfigured,
  type Book,
  type BookRow,
  bookFromRows,
  changeRow,
  type DialPlan,
  emptyRow,
  failedDialsDebtMax,
  failedDialsSavedMax,
  forgetAddresses,
  hasAnswered,
  hasReach,
  isAlone,
  isCutOff,
  isListed,
  isMesh,
  isSearching,
  lastErrorCharactersMax,
  lastReached,
  lastReachedMax,
  markAddresses,
  mayAnswer,
  missesLeader,
  missesLinks,
  missesOwnLinks,
  nextFloat,
  normalisePeerAddresses,
  peersEntriesMax,
  planDials,
  planImmediateDials,
  planOtherLink,
  planRound,
  printable,
  proveAddress,
  recordWith,
  restDelay,
  roundDelay,
  roundsBetweenAdvertisements,
  roundsBetweenSearches,
  roundsBetweenTrades,
  roundsPerFailedDial,
  roundsUntilCutOff,
  type SavedRow,
  spreadMsPerMember,
  tradedAway,
  unverifiedDialsMax,
  unverifiedDialsPerRound,
} from '../../src/node/protocol/index.ts';
import { chain, changing, nothing, sending, together } from '../step.ts';
import { advertiseLater, advertiseLinks, newsOf } from './dial-advertising.ts';
import type { DialAttemptOutput } from './dial-attempt-machine.ts';
import {
  type DialContext,
  type DialEffect,
  type DialStep,
  isOther,
  remember,
  saveBook,
} from './dial-context.ts';
import { dialDelays, dialTimings } from './dial-delays.ts';
import type {
  AddressesChanged,
  AddressesGiven,
  IntroductionEnded,
  LinkDown,
  LinkUp,
  MembersChanged,
} from './dial-events.ts';
import { keepRemoved, noteAnswer, noteStrangers, rowsOfIntroduced } from './dial-ways-in.ts';

// g[impl dial.round]
/**
 * Runs one round, the dial loop's periodic check of its links. The round refills the allowances that limit
 * how much the node may dial, and dials members if links are missing. A peer whose link is still open gets
 * its count of short-lived links reset.
 */
export function haveRound(context: DialContext): DialStep {
  const rounds = context.roundsSinceAdvertisement + 1;
  const counted = countRound(context);
  const refilled = {
    ...context,
    ...counted,
    book: steadied(context.book, context.linked),
    unverifiedLeft: Math.min(context.unverifiedLeft + unverifiedDialsPerRound, unverifiedDialsMax),
  };
  const planned = carryOut(refilled, planRound(refilled));
  const [roundMs, random] = roundDelay(dialTimings, planned.changes.random ?? context.random);
  const advertises = rounds >= roundsBetweenAdvertisements;
  const round: DialStep = {
    changes: {
      roundMs,
      hintsLooked: {},
      roundsSinceAdvertisement: advertises ? 0 : rounds,
      ...counted,
      ...planned.changes,
      random,
    },
    effects: planned.effects,
  };
  const everything = context.roundsSinceAdvertisement === roundsBetweenAdvertisements;
  return together(
    round,
    advertises ? advertiseLater(context, { everything, members: [] }) : advertiseLinks(context),
  );
}

// g[impl dial.allowance] g[impl dial.cut-off]
/**
 * Advances the dial loop's counters by one round. The node has an allowance of dials that may fail
 * (`failedDialsLeft`), and this slowly refills it. The allowance refills faster if the node has not heard
 * from its leader for about 15 minutes, unless the node's connection is metered.
 */
function countRound(context: DialContext) {
  const roundsUnheard = context.leads ? 0 : Math.min(context.roundsUnheard + 1, roundsUntilCutOff);
  const next = { ...context, roundsUnheard };
  const isUrgent = isCutOff(next) && !context.metered;
  const isDue = context.roundsSinceAllowance + 1 >= (isUrgent ? roundsBetweenSearches : roundsPerFailedDial);
  const left = isUrgent ? Math.max(0, context.failedDialsLeft) : context.failedDialsLeft;
  return {
    roundsUnheard,
    roundsSinceAllowance: isDue ? 0 : context.roundsSinceAllowance + 1,
    failedDialsLeft: isDue ? Math.min(left + 1, failedDialsSavedMax) : context.failedDialsLeft,
    roundsToTrade: Math.max(0, Math.min(context.roundsToTrade, roundsToNextTrade(next)) - 1),
  };
}

// g[impl dial.trade]
function roundsToNextTrade(context: DialContext): number {
  return isSearching(context) && !context.metered ? roundsBetweenSearches : roundsBetweenTrades;
}

// g[impl dial.trade]
/**
 * A report from the leader has arrived, which proves that the current links connect this node to the leader.
 * If the node was trying out other links to find a route to the leader, it can stop now.
 */
export function leaderHeard(context: DialContext): DialStep {
  const roundsToTrade = isSearching(context) ? roundsBetweenTrades : context.roundsToTrade;
  return changing({ roundsUnheard: 0, isInDoubt: false, roundsToTrade });
}

export function dialOtherLink(context: DialContext): DialStep {
  return carryOut(context, { ...planOtherLink(context), more: context.more });
}

/**
 * Dials without waiting for the next periodic round, if links are missing. It dials the given members, or
 * chooses members itself if `fingerprints` is null.
 */
export function dialWanted(context: DialContext, fingerprints: readonly string[] | null): DialStep {
  const plan = planDials(context, fingerprints);
  // `more` is true while members are waiting for a free dial slot. If this plan considered only the given
  // members, keep the flag set, because other members may still be waiting.
  return carryOut(context, { ...plan, more: plan.more || (fingerprints !== null && context.more) });
}

// g[impl dial.report]
export function attemptEnded(context: DialContext, fingerprint: string, output: DialAttemptOutput): DialStep {
  const row = context.book[fingerprint];
  const ended: DialEffect[] = [{ do: 'stop-dial', fingerprint }];
  if (row === undefined) return { changes: {}, effects: ended };
  if (output.outcome === 'connected') {
    const { linkId, address, reached = address } = output;
    const dialled: DialEffect = {
      do: 'send',
      event: { type: 'link.dialled', linkId, fingerprint, address: reached },
    };
    const book = changeRow(context.book, fingerprint, { phase: 'settling' });
    return {
      changes: { book },
      effects: [dialled, { do: 'await-acceptance', fingerprint }, ...ended],
    };
  }
  const { attempts } = output;
  const wrong = attempts
    .filter(({ kind }) => kind === 'wrong_fingerprint' || kind === 'invalid_address')
    .map(({ address }) => address);
  const addresses = forgetAddresses(row.addresses, wrong);
  const known = { ...context, book: changeRow(context.book, fingerprint, { addresses, trading: false }) };
  const error = attempts.map(({ address, detail }) => `${address}: ${detail}`).join('; ');
  return together(
    failed(known, fingerprint, error, { addresses: attempts.length }),
    addresses.length === row.addresses.length ? nothing : remember(known, [fingerprint]),
    noteStrangers(known, fingerprint, wrong),
    { changes: {}, effects: ended },
  );
}

// g[impl dial.accepted]
/** Records a failed dial for a peer that completed the handshake but never sent a message. */
export function acceptanceOver(context: DialContext, fingerprint: string): DialStep {
  if (context.book[fingerprint]?.phase !== 'settling') return nothing;
  return failed(context, fingerprint, 'the peer completed the handshake and then said nothing');
}

export function restOver(context: DialContext, fingerprint: string, retry: boolean): DialStep {
  if (context.book[fingerprint]?.phase !== 'resting') return nothing;
  const book = changeRow(context.book, fingerprint, { phase: 'idle' });
  return { changes: { book }, effects: retry ? [{ do: 'want', fingerprints: [fingerprint] }] : [] };
}

// g[impl hint.proven] g[impl dial.accepted]
export function linkUp(context: DialContext, event: LinkUp): DialStep {
  const { fingerprint, at } = event;
  if (!isOther(context, fingerprint)) return nothing;
  const row = context.book[fingerprint] ?? emptyRow;
  const { direction } = event;
  const addresses = proveAddress(row.addresses, event.address, direction);
  const linkIds = [...(context.linked[fingerprint] ?? []), event.linkId];
  const linked = recordWith(context.linked, [[fingerprint, linkIds]]);
  // g[impl dial.crossing]
  const phase = row.phase === 'dialling' ? 'dialling' : 'idle';
  const unsteady = row.unsteady + 1;
  const proof = { addresses, lastConnectedAt: at, lastSeenAt: at, failures: 0, unsteady, lastError: null };
  const book = changeRow(context.book, fingerprint, {
    phase,
    trading: false,
    isFresh: false,
    isProbed: false,
    direction,
    ...proof,
  });
  const [victim, random] = row.trading
    ? tradedAway({ ...context, book, linked }, fingerprint)
    : [null, context.random];
  // g[impl dial.catching-up]
  // If the peer is about to send a newer payload, do not start further dials yet. On a slow connection the
  // payload would delay their handshakes, so that they would time out and have to be repeated.
  const waitsForPayload = event.isAhead === true && context.replacing === null;
  const effects: DialEffect[] = [
    { do: 'stop-waiting', fingerprint },
    ...(waitsForPayload ? [] : letNextOneGo(context)),
  ];
  if (victim !== null) effects.push({ do: 'send', event: { type: 'link.retire', fingerprint: victim } });
  const proved = { ...context, book };
  const roundsToTrade = row.trading ? roundsToNextTrade(context) : context.roundsToTrade;
  // An inbound link normally shows that this node can be dialled from outside. It does not if this node has
  // dialled that member before, because the member may have come in through the NAT mapping of that dial.
  const wasDialled = context.wasDialled || (direction === 'inbound' && !hasReach(row, 'dialled'));
  const up = { changes: { book, linked, random, at, roundsToTrade, wasDialled }, effects };
  const own = wasDialled === context.wasDialled ? [] : [context.fingerprint];
  const isKnown = provenList(row) === provenList({ addresses });
  if (isKnown && hasReach(row, 'dialled') === hasReach({ addresses }, 'dialled')) {
    const announced =
      own.length === 0 ? advertiseLinks({ ...proved, linked }) : advertiseLater(context, newsOf(...own));
    return together(up, remember(proved, [fingerprint]), announced);
  }
  // This link has shown for the first time that an address works, so save the address at once. Otherwise a
  // node that is killed before the next regular save might know no address of its grove.
  const unsaved = [...new Set([...context.unsaved, fingerprint])];
  const news = isRoutineLink(context, addresses) ? newsOf(...own) : newsOf(...own, fingerprint);
  return together(up, saveBook({ ...proved, unsaved }), advertiseLater(context, news));
}

// g[impl hint.routine]
/**
 * Whether the node can skip telling its peers the address of a newly linked member. In a small grove it
 * always tells them.
 *
 * In a large grove, most new links are with members that the node has never met. A hub that announced them
 * all would send every member's address to every peer. So in a large grove the node announces the address
 * only if both of these hold:
 * - The member is likely to answer dials.
 * - The member has several addresses and so may have moved, or this node is short of links.
 */
function isRoutineLink(context: DialContext, addresses: BookRow['addresses']): boolean {
  if (context.members.length <= peersEntriesMax) return false;
  const mayHaveMoved = addresses.length > 1;
  return !mayAnswer({ addresses }) || (!mayHaveMoved && !missesOwnLinks(context));
}

// g[impl dial.redial]
export function linkDown(context: DialContext, event: LinkDown): DialStep {
  const { fingerprint } = event;
  const row = context.book[fingerprint];
  const linkIds = context.linked[fingerprint] ?? [];
  if (row === undefined) return nothing;
  // The dial loop has not counted this link as open. Either the peer never accepted the link, or the link is
  // left over from before the peer was removed and invited again.
  if (!linkIds.includes(event.linkId)) {
    const isRefusal = row.phase === 'settling' && (linkIds.length === 0 || event.greeted === false);
    return isRefusal ? failed(context, fingerprint, event.reason, event) : nothing;
  }
  const { [fingerprint]: _, ...others } = context.linked;
  const left = linkIds.filter((linkId) => linkId !== event.linkId);
  if (left.length > 0) return changing({ linked: { ...others, [fingerprint]: left } });
  const at = event.at ?? context.at;
  const lastError = event.error ? printable(event.reason, lastErrorCharactersMax) : row.lastError;
  const book = changeRow(context.book, fingerprint, {
    lastSeenAt: at,
    lastError,
    direction: null,
    links: null,
    // A node deliberately replaces (renews) a link once the link has carried a certain number of bytes. A
    // fast file transfer reaches that limit within seconds. Short-lived links normally earn the peer a
    // back-off, but a renewal is not a failure. So reset the peer's count of short-lived links.
    ...(event.isRenewed && { unsteady: 0 }),
  });
  const changes = { at, linked: others, book, isInDoubt: context.isInDoubt || event.error };
  const woken = wakeHubs({ ...context, ...changes }, fingerprint);
  const known = { ...context, ...changes, ...woken.changes };
  return together({ changes, effects: [] }, woken, redial(known, event, row));
}

// g[impl dial.worked]
/**
 * When a node loses its last link, this ends the back-off of the other hubs that it has reached recently.
 * They may be up again, so they are worth dialling at once.
 */
function wakeHubs(context: DialContext, lost: string): DialStep {
  const rested = (isAlone(context) ? lastReached(context.book) : []).filter((fingerprint) => {
    const row = context.book[fingerprint];
    return fingerprint !== lost && row?.phase === 'resting' && row.unsteady <= 1;
  });
  return {
    changes: { book: rested.reduce((book, name) => changeRow(book, name, { phase: 'idle' }), context.book) },
    effects: rested.map((fingerprint) => ({ do: 'stop-waiting', fingerprint })),
  };
}

/**
 * Decides whom to dial after a link has closed:
 * - The same peer, if the link broke with an error or was closed in order to be replaced by a fresh one.
 * - Any member, if the node now has too few links.
 *
 * If links to the peer keep closing soon after they open, the peer gets a growing back-off.
 */
function redial(context: DialContext, { fingerprint, error, isRenewed }: LinkDown, row: BookRow): DialStep {
  const alone = isAlone(context);
  const tooFew = missesLinks(context) && !isMesh(context) && row.unsteady === 0;
  if (row.phase !== 'idle') return nothing;
  if (isRenewed)
    return carryOut(context, { ...planImmediateDials(context, [fingerprint]), more: context.more });
  if (row.unsteady > 1) return error || alone ? rest(context, fingerprint, row.unsteady - 1) : nothing;
  if (error && spreadMsOf(context, row) > 0) {
    const others: DialEffect[] = alone ? [{ do: 'want', fingerprints: null }] : [];
    return together(rest(context, fingerprint, 1), { changes: {}, effects: others });
  }
  if (alone || (tooFew && !error)) return sending({ do: 'want', fingerprints: null });
  return error ? sending({ do: 'want', fingerprints: [fingerprint] }) : nothing;
}

// g[impl dial.told]
/**
 * Adds addresses to the address book. They come from an operator, from an invite, or from a member that has
 * answered at an old address. They are saved at once, because they may be the node's only route to its grove.
 *
 * If one of these members is being dialled already, that dial is restarted with the new addresses. Otherwise
 * it would run until its time-out if the old addresses are dead.
 */
export function addressesGiven(context: DialContext, { rows }: Pick<AddressesGiven, 'rows'>): DialStep {
  const given = rows.filter(({ fingerprint }) => isOther(context, fingerprint));
  if (given.length === 0) return nothing;
  const names = given.map(({ fingerprint }) => fingerprint);
  const before = Object.fromEntries(names.map((name) => [name, context.book[name] ?? emptyRow]));
  const learnt = { ...before, ...mergeConfigured(before, given), ...markedByOperator(context, given) };
  const apart = names.filter(
    (name) => context.linked[name] === undefined && before[name]?.phase !== 'settling',
  );
  const book = apart.reduce((known, name) => changeRow(known, name, { phase: 'idle' }), {
    ...context.book,
    ...learnt,
  });
  const known = { ...context, book, unsaved: [...new Set([...context.unsaved, ...names])] };
  const ended = apart.flatMap((fingerprint): DialEffect[] => [
    { do: 'stop-waiting', fingerprint },
    ...(before[fingerprint]?.phase === 'dialling' ? [{ do: 'stop-dial' as const, fingerprint }] : []),
  ]);
  const dialled = carryOut(known, planImmediateDials(known, apart));
  const more = context.more || dialled.changes.more === true;
  return together({ changes: {}, effects: ended }, dialled, changing({ more }), saveBook(known));
}

// g[impl enrolment.reachable]
/**
 * An operator may give the leader an address of a member that is already linked. The leader then marks the
 * address as reachable without testing it. It has to trust the operator, because the dial loop does not dial
 * a member that is linked.
 */
function markedByOperator({ leads, linked, book }: DialContext, rows: readonly SavedRow[]): Book {
  return Object.fromEntries(
    rows.flatMap(({ fingerprint, addresses: given }) => {
      const row = book[fingerprint];
      if (!leads || row === undefined || linked[fingerprint] === undefined) return [];
      const addresses = given.map(({ address }) => address);
      const word = { addresses, isThePeer: false, dialled: true };
      return [
        [fingerprint, { ...row, addresses: markAddresses(addConfigured(row.addresses, addresses), word) }],
      ];
    }),
  );
}

// g[impl dial.introduction]
/**
 * This node has connected to an old address to ask for the current payload, and the request has ended. If the
 * node that answered is a member, it is now dialled at that address. If it is not, it is dialled only once a
 * payload lists it as a member.
 */
export function introductionEnded(context: DialContext, event: IntroductionEnded): DialStep {
  const dialThere = (known: DialContext) =>
    addressesGiven(known, { rows: rowsOfIntroduced(known, (peer) => peer === event.fingerprint) });
  return chain(noteAnswer, dialThere)(context, event);
}

// g[impl dial.members] g[impl dial.merge]
export function membersChanged(context: DialContext, event: MembersChanged): DialStep {
  const listed = { ...context, members: event.members };
  const removed = Object.fromEntries(Object.entries(context.book).filter(([peer]) => !isOther(listed, peer)));
  const isNew = (peer: string) => !isOther(context, peer);
  return chain(
    () => together(followMembers(context, event, Object.keys(removed)), keepRemoved(listed, removed)),
    (known: DialContext) => addressesGiven(known, { rows: rowsOfIntroduced(known, isNew) }),
  )(context, event);
}

/** Adds address book rows for new members, and cancels the dials and timers of the members in `gone`. */
function followMembers(context: DialContext, event: MembersChanged, gone: readonly string[]): DialStep {
  const { members, leads = false, rows = [] } = event;
  const isPeer = (fingerprint: string) =>
    fingerprint !== context.fingerprint && isListed(members, fingerprint);
  const ofPeers = <Value>(record: Readonly<Record<string, Value>>) =>
    Object.fromEntries(Object.entries(record).filter(([fingerprint]) => isPeer(fingerprint)));
  const kept = ofPeers(context.book);
  const fresh = bookFromRows(
    rows.filter(({ fingerprint }) => kept[fingerprint] === undefined),
    isPeer,
  );
  const merged = mergeConfigured(kept, rows);
  const learnt = [...Object.keys(fresh), ...Object.keys(merged)];
  // If one of the removed members was this node's hub, the node may have lost its route to the leader. Its
  // remaining links may all go to machines at its own site.
  const hasLostHub = gone.some(
    (peer) => context.linked[peer] !== undefined && hasReach(context.book[peer], 'dialled'),
  );
  const changes = {
    members,
    leads,
    book: { ...kept, ...fresh, ...merged },
    linked: ofPeers(context.linked),
    hintsLooked: ofPeers(context.hintsLooked),
    unsaved: [...new Set([...context.unsaved.filter(isPeer), ...learnt])],
    isInDoubt: context.isInDoubt || hasLostHub,
  };
  const effects: DialEffect[] = [
    ...gone.flatMap((fingerprint): DialEffect[] => [
      { do: 'stop-dial', fingerprint },
      { do: 'stop-waiting', fingerprint },
    ]),
    { do: 'want', fingerprints: context.more ? null : Object.keys(fresh) },
  ];
  // A node that has just joined announces its own addresses now, because it did not send them during the
  // join.
  const own = context.members.length === 0 && members.length > 1 ? [context.fingerprint] : [];
  return together(
    { changes, effects },
    learnt.length === 0 ? nothing : saveBook({ ...context, ...changes }),
    gone.length + own.length === 0 ? nothing : advertiseLater(context, newsOf(...own)),
  );
}

/**
 * Adds addresses from `rows` to the existing rows of the address book. Only addresses that came from an
 * operator or an invite are added. Returns the rows that have changed.
 */
function mergeConfigured(book: Book, rows: readonly SavedRow[]): Book {
  const merged: Record<string, BookRow> = {};
  for (const { fingerprint, addresses } of rows) {
    const row = merged[fingerprint] ?? book[fingerprint];
    if (row === undefined) continue;
    const configured = addresses.filter(({ source }) => source === 'configured');
    const known = addConfigured(
      row.addresses,
      configured.map(({ address }) => address),
    );
    if (sourceList(known) !== sourceList(row.addresses)) merged[fingerprint] = { ...row, addresses: known };
  }
  return merged;
}

// g[impl dial.wake]
/**
 * Ends every back-off and resets the counts of failures. This runs when the machine wakes up or its network
 * changes, because addresses that failed before may work now.
 */
export function wake(context: DialContext): DialStep {
  const effects: DialEffect[] = [];
  const rows = Object.entries(context.book).map(([fingerprint, row]): [string, BookRow] => {
    const rests = row.phase === 'resting';
    if (rests) effects.push({ do: 'stop-waiting', fingerprint });
    return [fingerprint, { ...row, phase: rests ? 'idle' : row.phase, failures: 0, unsteady: 0 }];
  });
  return {
    changes: { book: Object.fromEntries(rows), failedDialsLeft: failedDialsSavedMax },
    effects: [...effects, { do: 'want-round' }],
  };
}

export function addressesChanged(context: DialContext, event: AddressesChanged): DialStep {
  const { listensOnLoopback } = event;
  const ownAddresses = normalisePeerAddresses(event.ownAddresses);
  const same =
    listensOnLoopback === context.listensOnLoopback && ownAddresses.join() === context.ownAddresses.join();
  // This event also comes when the machine has merely woken from sleep on the same network. Its addresses are
  // then unchanged, so there is nothing to announce.
  return same
    ? nothing
    : together(
        changing({ ownAddresses, listensOnLoopback }),
        advertiseLater(context, newsOf(context.fingerprint)),
      );
}

/**
 * Carries out a dial plan. It starts the planned dials, marks those members as `dialling` in the address
 * book, and asks the links actor to close the links that are no longer needed.
 */
function carryOut(context: DialContext, plan: DialPlan): DialStep {
  const dialled = plan.dials.map(({ fingerprint, trading }): [string, BookRow] => [
    fingerprint,
    { ...(context.book[fingerprint] ?? emptyRow), phase: 'dialling', trading, isFresh: false },
  ]);
  const book = dialled.length === 0 ? context.book : recordWith(context.book, dialled);
  const { random, more, unverifiedLeft } = plan;
  return {
    changes: { book, random, more, unverifiedLeft },
    effects: [
      ...plan.dials.map(({ fingerprint, targets }): DialEffect => ({ do: 'dial', fingerprint, targets })),
      ...plan.retire.map(
        (fingerprint): DialEffect => ({ do: 'send', event: { type: 'link.retire', fingerprint } }),
      ),
    ],
  };
}

/**
 * Records a failed dial and gives the peer a back-off, unless the peer has meanwhile opened a link to this
 * node. `addresses` is the number of addresses that failed. It is 0 if the handshake succeeded, but the peer
 * then refused the link or stayed silent.
 */
function failed(
  context: DialContext,
  fingerprint: string,
  error: string,
  { addresses = 0, saysRevoked = false } = {},
): DialStep {
  const row = context.book[fingerprint] ?? emptyRow;
  const next = letNextOneGo(context);
  if (context.linked[fingerprint] !== undefined) {
    const book = changeRow(context.book, fingerprint, { phase: 'idle', trading: false });
    return { changes: { book }, effects: [{ do: 'stop-waiting', fingerprint }, ...next] };
  }
  const failures = row.failures + 1;
  const lastError = printable(error, lastErrorCharactersMax);
  const book = changeRow(context.book, fingerprint, { failures, lastError, trading: false });
  const failedDialsLeft = Math.max(context.failedDialsLeft - Math.max(1, addresses), -failedDialsDebtMax);
  const known = { ...context, book };
  // A peer that refuses this node normally gets a long back-off. But a hub's refusal may be temporary: the
  // hub may be revoked itself, or may be waiting for its backup to be restored. So a node that has no route
  // to its leader retries its hub quickly, unless the hub said that this node is revoked.
  const needsHub = missesLeader(known) && hasAnswered(row) && !saysRevoked;
  const restMaxMs = addresses > 0 || needsHub ? restMaxOf(known, fingerprint) : dialDelays.restMax;
  const resting = rest(known, fingerprint, failures, restMaxMs);
  return together(resting, { changes: { failedDialsLeft }, effects: next });
}

/**
 * A node that has lost its hub may still have other links, but it cannot tell whether they lead to the rest
 * of the grove. So it redials the hub with a short back-off. After this many failed dials, which take about
 * ten minutes, it returns to the normal back-off.
 */
const quickRetriesMax = 20;

// g[impl dial.back-off] g[impl dial.worked]
/** Returns the cap on a member's back-off after a dial that the member did not answer. */
function restMaxOf(context: DialContext, fingerprint: string): number {
  const row = context.book[fingerprint] ?? emptyRow;
  if (!mayAnswer(row)) return dialDelays.restSilentMax;
  const mayBeApart = context.leads ? !context.wasDialled : context.isInDoubt;
  const isUrgent = missesLeader(context) || (mayBeApart && row.failures <= quickRetriesMax);
  return isUrgent && lastReached(context.book, context.linked).includes(fingerprint)
    ? dialDelays.restAloneMax
    : dialDelays.restMax;
}

// g[impl dial.spread]
/**
 * When a hub goes down, all its members would redial it at the same moment, so each member adds a random
 * delay. Returns the upper bound of that delay, or 0 if the grove is too small to overload the hub.
 */
function spreadMsOf(context: DialContext, row: BookRow | undefined): number {
  const { members, linked } = context;
  const isHub = hasAnswered(row) && Object.keys(linked).length < lastReachedMax;
  return isHub && members.length > peersEntriesMax ? members.length * spreadMsPerMember : 0;
}

function letNextOneGo(context: DialContext): readonly DialEffect[] {
  return context.more ? [{ do: 'want', fingerprints: null }] : [];
}

// g[impl dial.back-off]
/**
 * Starts a member's back-off, during which it is not dialled. When a short back-off ends, the member is
 * dialled again at once. When a long one ends, the dial waits for the next periodic round.
 */
function rest(
  context: DialContext,
  fingerprint: string,
  failures: number,
  restMaxMs = dialDelays.restMax,
): DialStep {
  const [backOffMs, drawn] = restDelay(failures, { ...dialTimings, restMaxMs }, context.random);
  const spreadMs = spreadMsOf(context, context.book[fingerprint]);
  const [share, random] = spreadMs === 0 ? [0, drawn] : nextFloat(drawn);
  const delayMs = backOffMs + Math.round(share * spreadMs);
  const book = changeRow(context.book, fingerprint, { phase: 'resting' });
  const retry = backOffMs <= dialTimings.roundMs;
  return {
    changes: { book, random },
    effects: [
      { do: 'stop-waiting', fingerprint },
      { do: 'rest', fingerprint, delayMs, retry },
    ],
  };
}

/**
 * Each row of the address book counts the peer's short-lived links in `unsteady`. A link that is still open
 * when a round starts has lasted long enough, so this resets the count of every linked peer.
 */
function steadied(book: Book, linked: DialContext['linked']): Book {
  const lasted = Object.keys(linked).filter((fingerprint) => (book[fingerprint]?.unsteady ?? 0) > 0);
  return lasted.reduce((rows, fingerprint) => changeRow(rows, fingerprint, { unsteady: 0 }), book);
}

function provenList({ addresses }: Pick<BookRow, 'addresses'>): string {
  return addresses
    .flatMap(({ address, proven }) => (proven ? [address] : []))
    .toSorted()
    .join(' ');
}

function sourceList(addresses: BookRow['addresses']): string {
  return addresses.map(({ address, source }) => `${source} ${address}`).join('\n');
}

// g[impl terms.listen-first]
/**
 * Before a node takes over as leader, it tries to link with all members. This tells whether that search is
 * over: every member with a known address is either linked or has failed to answer. There are two special
 * cases:
 * - The old leader is presumed lost, so the search waits for it only while the node has no link at all.
 * - A node without any link has learnt nothing about the grove, so it keeps trying the other members even
 *   after their dials have failed.
 */
export function hasSought({ replacing, book, linked }: DialContext): boolean {
  if (replacing === null) return false;
  const hasLink = Object.keys(linked).length > 0;
  return Object.entries(book).every(([fingerprint, { addresses, lastError }]) => {
    if (linked[fingerprint] !== undefined || addresses.length === 0) return true;
    return fingerprint === replacing ? hasLink || lastError !== null : hasLink && lastError !== null;
  });
}

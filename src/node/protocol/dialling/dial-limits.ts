/** The bounds of dialling and of the address book, with the relations between them. */
import { assert } from '../assert.ts';
import { addressesPerPeerMax, peersEntriesMax } from '../limits.ts';

/** How many members a node dials at once. */
export const dialsMax = 4;
/** In a grove of up to this many members, every member links to every other one (a full mesh). */
export const meshMembersMax = 8;
/** In a grove that is too large for a full mesh, a node dials until it has this many links. */
export const linksMin = 6;
/** Largest number of links in a larger grove. */
export const linksMax = 8;
/**
 * The leader keeps more links than a member, because every payload starts there. Each of its links saves many
 * members a hop.
 */
export const leaderLinksMin = 24;
export const leaderLinksMax = 26;
/** A dialling round closes this fraction of the surplus links, one eighth, and at least one link. */
export const surplusShare = 8;

export const configuredPerPeerMax = 4;
export const verifiedPerPeerMax = 8;
/** Addresses known only as the source of inbound links. A NAT may give each link another port. */
export const sourcesPerPeerMax = 2;
export const hintsPerPeerMax = addressesPerPeerMax;
/** Hints for one peer that may come from one other member, so that no single liar fills the list. */
export const hintsPerPeerFromOneMax = 2;
/** How many hinted addresses a node examines from one sender between two rounds. This is one full message. */
export const hintsPerSenderMax = peersEntriesMax * addressesPerPeerMax;
/** The most addresses that one dial tries. */
export const targetsMax = configuredPerPeerMax + verifiedPerPeerMax + hintsPerPeerMax;

/** Each round allows this many more dials to unproven addresses. */
export const unverifiedDialsPerRound = dialsMax * hintsPerPeerMax;
/** The unused allowance for dials to unproven addresses adds up to at most this many. */
export const unverifiedDialsMax = 2 * unverifiedDialsPerRound;

/** Longest error text in the address book. */
export const lastErrorCharactersMax = 256;
/**
 * A node of a larger grove trades a link every so many rounds, about hourly. Each trade costs both nodes a
 * handshake.
 */
export const roundsBetweenTrades = 120;
/**
 * The rounds between two trades of a link while the node may be cut off from the leader: about five minutes.
 */
export const roundsBetweenSearches = 10;
/** After this many rounds without a report of the leader, about 15 minutes, the node counts as cut off. */
export const roundsUntilCutOff = 30;

/**
 * A node may dial one more address in vain every so many rounds. An address that does not answer costs up to
 * 15 KB, so this comes to 0.18 MB a day, which leaves room for an allowance that was saved up or overdrawn.
 */
export const roundsPerFailedDial = 240;
export const failedDialsSavedMax = 5;
/** A new address is still dialled until the allowance for failed dials is overdrawn by this much. */
export const failedDialsAdvanceMax = 3;
/**
 * The allowance for failed dials is never overdrawn by more than this. Larger debts come from dials that
 * needed no allowance, and are forgiven.
 */
export const failedDialsDebtMax = 16;
/**
 * A node without a link retries this many of the members that answered last, and keeps a dial free for each.
 */
export const lastReachedMax = 2;
/**
 * A member that lost its hub waits for a random time before it dials again. The longest wait is this many
 * milliseconds times the number of members, so that the hub gets 200 handshakes a second.
 */
export const spreadMsPerMember = 5;

/** The list of addresses for greetings is drawn anew after this many rounds: about five minutes. */
export const roundsBetweenAdvertisements = 10;

assert(linksMin <= linksMax && linksMax <= meshMembersMax, 'a grove just above a mesh can fill its links');
assert(lastReachedMax < dialsMax, 'a node without a link also dials members that never answered');
assert(dialsMax <= linksMin, 'one round alone never overshoots');
assert(hintsPerPeerFromOneMax < hintsPerPeerMax, 'one liar leaves room for an honest hint');

/** The limits of dialling and of the address book. Assertions at the end check the relations between them. */
import { assert } from '../assert.ts';
import { addressesPerPeerMax, peersEntriesMax } from '../limits.ts';

/** How many members a node dials at once. */
export const dialsMax = 4;
/** In a grove of up to this many members, every member links to every other one (a full mesh). */
export const meshMembersMax = 8;
/** In a grove that is too large for a full mesh, a node dials until it has this many links. */
export const linksMin = 6;
/**
 * In a grove that is too large for a full mesh, a node closes surplus links when it has more than this many.
 */
export const linksMax = 8;
/**
 * The leader keeps more links than a member, because every payload starts there. Each of its links saves many
 * members a hop.
 */
export const leaderLinksMin = 24;
export const leaderLinksMax = 26;
/** Each round of dialling closes one in this many of the surplus links, and at least one link. */
export const surplusShare = 8;

export const configuredPerPeerMax = 4;
export const verifiedPerPeerMax = 8;
/**
 * The most addresses that are kept for a peer only because inbound links came from them. They need a limit,
 * because a NAT may give each link another port.
 */
export const sourcesPerPeerMax = 2;
export const hintsPerPeerMax = addressesPerPeerMax;
/**
 * The most addresses for one peer that are kept from any single other member, so that one lying member cannot
 * fill the whole list of hints.
 */
export const hintsPerPeerFromOneMax = 2;
/** How many hinted addresses a node examines from one sender between two rounds. This is one full message. */
export const hintsPerSenderMax = peersEntriesMax * addressesPerPeerMax;
/** The most addresses that one dial tries. */
export const targetsMax = configuredPerPeerMax + verifiedPerPeerMax + hintsPerPeerMax;

/**
 * Dials to unproven addresses are rate-limited by an allowance. Each round of dialling adds this many dials
 * to it.
 */
export const unverifiedDialsPerRound = dialsMax * hintsPerPeerMax;
/** The unused allowance for dials to unproven addresses adds up to at most this many. */
export const unverifiedDialsMax = 2 * unverifiedDialsPerRound;

/** Longest error text in the address book. */
export const lastErrorCharactersMax = 256;
/**
 * In a grove that is too large for a full mesh, a node trades a link after this many rounds of dialling,
 * about hourly. It dials a random member, and then closes one of its other links. Each trade costs both nodes
 * a handshake.
 */
export const roundsBetweenTrades = 120;
/**
 * While a node may be cut off from the leader, it replaces one of its links after this many rounds of
 * dialling, which is about five minutes.
 */
export const roundsBetweenSearches = 10;
/** After this many rounds without a report of the leader, about 15 minutes, the node counts as cut off. */
export const roundsUntilCutOff = 30;

/**
 * Failed dials are rate-limited by an allowance, which grows by one address after this many rounds of
 * dialling. Dialling an address that does not answer costs up to 15 KB, so this comes to 0.18 MB a day. That
 * is low enough to leave room for the days on which a node spends a saved allowance, or overdraws it.
 */
export const roundsPerFailedDial = 240;
export const failedDialsSavedMax = 5;
/**
 * When the allowance for failed dials is used up, a node still dials newly learned addresses, until the
 * allowance is overdrawn by this many dials.
 */
export const failedDialsAdvanceMax = 3;
/**
 * The allowance for failed dials is never overdrawn by more than this. Some dials are made regardless of the
 * allowance, such as those of a node without a link, and their failures beyond this limit are not counted.
 */
export const failedDialsDebtMax = 16;
/**
 * A node without any link keeps redialling this many of the members that answered most recently. It reserves
 * one of its parallel dials for each of them.
 */
export const lastReachedMax = 2;
/**
 * A member that lost its hub waits for a random time before it dials again. The longest wait is this many
 * milliseconds times the number of members, so that the hub gets 200 handshakes a second.
 */
export const spreadMsPerMember = 5;

/**
 * After this many rounds of dialling, which is about five minutes, a node chooses its list of members'
 * addresses again and sends the whole list to its peers.
 */
export const roundsBetweenAdvertisements = 10;

assert(linksMin <= linksMax && linksMax <= meshMembersMax, 'a grove just above a mesh can fill its links');
assert(lastReachedMax < dialsMax, 'a node without a link also dials members that never answered');
assert(dialsMax <= linksMin, 'one round alone never overshoots');
assert(hintsPerPeerFromOneMax < hintsPerPeerMax, 'one liar leaves room for an honest hint');

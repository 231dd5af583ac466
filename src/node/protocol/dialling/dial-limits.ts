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
 * The leader keeps more links than other members do, because it is the source of every payload. Each extra
 * link saves one hop for all the members that get their payloads through it.
 */
export const leaderLinksMin = 24;
export const leaderLinksMax = 26;
/**
 * A node with too many links closes them gradually. In each round of dialling, it divides the surplus by this
 * number, rounds up, and closes that many links.
 */
export const surplusShare = 8;

export const configuredPerPeerMax = 4;
export const verifiedPerPeerMax = 8;
/**
 * When a peer connects to this node, the link's source address is stored. At most this many such addresses
 * are kept per peer, because a NAT may give each link a different port.
 */
export const sourcesPerPeerMax = 2;
export const hintsPerPeerMax = addressesPerPeerMax;
/**
 * When a peer sends addresses of another member, a node keeps at most this many of them. So a single lying
 * peer cannot push out all the addresses that other peers have sent for that member.
 */
export const hintsPerPeerFromOneMax = 2;
/**
 * Between two rounds of dialling, a node examines at most this many of the addresses that one peer sends.
 * That is as many as one full `peers` message holds.
 */
export const hintsPerSenderMax = peersEntriesMax * addressesPerPeerMax;
/** The most addresses that one dial tries. */
export const targetsMax = configuredPerPeerMax + verifiedPerPeerMax + hintsPerPeerMax;

/**
 * Dials to unverified addresses are rate-limited by a token bucket. Each round of dialling adds this many
 * dials to the bucket.
 */
export const unverifiedDialsPerRound = dialsMax * hintsPerPeerMax;
/** The token bucket for dials to unverified addresses holds at most this many dials. */
export const unverifiedDialsMax = 2 * unverifiedDialsPerRound;

/** Longest error text in the address book. */
export const lastErrorCharactersMax = 256;
/**
 * In a grove that is too large for a full mesh, a node replaces one of its links after this many rounds of
 * dialling, about once an hour. It dials a random member, and then closes one of its other links. We call
 * this a trade. Each trade costs both nodes a handshake.
 */
export const roundsBetweenTrades = 120;
/**
 * A node that may be cut off from the leader replaces its links more often, to find a route to the leader. It
 * replaces one after this many rounds of dialling, which is about five minutes.
 */
export const roundsBetweenSearches = 10;
/**
 * A node counts as cut off from the leader after this many rounds of dialling without a report from the
 * leader. That is about 15 minutes.
 */
export const roundsUntilCutOff = 30;

/**
 * A token bucket limits how many dials may go unanswered. The bucket gains one token each time that this many
 * rounds of dialling have passed, and each unanswered dial uses one token.
 *
 * An unanswered dial costs up to 15 KB, so the traffic averages 0.18 MB a day. The average is kept this low
 * because a single day can cost more: a node can save up tokens, and can also overdraw the bucket.
 */
export const roundsPerFailedDial = 240;
export const failedDialsSavedMax = 5;
/**
 * Unanswered dials are rate-limited by an allowance. When the allowance is used up, a node still dials
 * addresses that it has just learned, until the allowance is this far below zero.
 */
export const failedDialsAdvanceMax = 3;
/**
 * Unanswered dials are rate-limited by an allowance. Some dials ignore the limit, such as those of a node
 * without any link, so the allowance can become negative. It never falls further below zero than this number.
 * Any further failures are not counted.
 */
export const failedDialsDebtMax = 16;
/**
 * A node without any link keeps redialling this many members. It picks the members that answered its dials
 * most recently. Only a few dials may run in parallel, and the node reserves one of them for each of these
 * members.
 */
export const lastReachedMax = 2;
/**
 * A member that has lost its hub waits for a random time before it dials again, so that not all members
 * redial at once. The longest wait is this many milliseconds times the number of members. That gives the hub
 * about 200 handshakes a second.
 */
export const spreadMsPerMember = 5;

/**
 * A node sends its peers a fresh, complete list of members' addresses after this many rounds of dialling,
 * which is about five minutes.
 */
export const roundsBetweenAdvertisements = 10;

assert(linksMin <= linksMax && linksMax <= meshMembersMax, 'a grove just above a mesh can fill its links');
assert(lastReachedMax < dialsMax, 'a node without a link also dials members that never answered');
assert(dialsMax <= linksMin, 'one round alone never overshoots');
assert(hintsPerPeerFromOneMax < hintsPerPeerMax, 'one liar leaves room for an honest hint');

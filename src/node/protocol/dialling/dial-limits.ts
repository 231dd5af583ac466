/** The bounds of dialling and of the address book, with the relations between them. */
import { assert } from '../assert.ts';
import { addressesPerPeerMax, peersEntriesMax } from '../limits.ts';

/** Members dialled at once. */
export const dialsMax = 4;
/** In a grove of up to this many members, every member links to every other one (a full mesh). */
export const meshMembersMax = 8;
/** In larger groves a node dials until it has this many links … */
export const linksMin = 6;
/** Largest number of links in a larger grove. */
export const linksMax = 8;
/** The leader has more, because every payload starts there: each of its links saves many members a step. */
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
/** Addresses looked at from one sender between two rounds: one full message. */
export const hintsPerSenderMax = peersEntriesMax * addressesPerPeerMax;
/** Addresses of one dial. */
export const targetsMax = configuredPerPeerMax + verifiedPerPeerMax + hintsPerPeerMax;

/** Dials to addresses nobody proved: this many more are allowed each round … */
export const unverifiedDialsPerRound = dialsMax * hintsPerPeerMax;
/** Unused dials to unproven addresses add up to at most this many. */
export const unverifiedDialsMax = 2 * unverifiedDialsPerRound;

/** Longest error text in the address book. */
export const lastErrorCharactersMax = 256;
/**
 * A node of a larger grove trades a link every so many rounds, about hourly. Each trade costs both nodes a
 * handshake.
 */
export const roundsBetweenTrades = 120;
/** The same while the node may be cut off from the leader: about every five minutes. */
export const roundsBetweenSearches = 10;
/** After this many rounds without a report of the leader, about 15 minutes, the node counts as cut off. */
export const roundsUntilCutOff = 30;

/**
 * The allowance for dials that fail, counted in addresses. An address that does not answer costs up to 15 KB,
 * so one more every 240 rounds is 0.18 MB a day, which leaves room for what is saved up and overdrawn.
 */
export const roundsPerFailedDial = 240;
export const failedDialsSavedMax = 5;
/** A new address is dialled until the allowance is overdrawn by this much. */
export const failedDialsAdvanceMax = 3;
/** Larger debts are forgiven: they come from dials that needed no allowance. */
export const failedDialsDebtMax = 16;
/**
 * A node without a link retries this many of the members that answered last, and keeps a dial free for each.
 */
export const lastReachedMax = 2;
/**
 * A member that lost its hub waits at random up to this long for each member of the grove, so that a hub gets
 * 200 handshakes a second.
 */
export const spreadMsPerMember = 5;

/** The list of addresses for greetings is drawn anew after this many rounds: about five minutes. */
export const roundsBetweenAdvertisements = 10;

assert(linksMin <= linksMax && linksMax <= meshMembersMax, 'a grove just above a mesh can fill its links');
assert(lastReachedMax < dialsMax, 'a node without a link also dials members that never answered');
assert(dialsMax <= linksMin, 'one round alone never overshoots');
assert(hintsPerPeerFromOneMax < hintsPerPeerMax, 'one liar leaves room for an honest hint');

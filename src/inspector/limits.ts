/** Every bound of the inspector's server, in one place. */

/** Bytes of a request's body at the default capacity; the operator interface has the same bound. */
export const bodyBytesMax = 1_048_576;
/** Bytes of a refused request's body that are read and discarded, so that the client reads the refusal. */
export const discardedBytesMax = 16_777_216;
/** Bytes of one message a page sends over its feed. */
export const feedRequestBytesMax = 4_096;
/** Messages of one page in a second; a page sends a handful when a view is opened. */
export const feedRequestsPerSecondMax = 50;
/** Feeds open at once. */
export const feedsMax = 32;
/** Tools attached to /inspect at once: each is sent whole contexts. */
export const toolsMax = 4;
/** Connections of browsers and scrapers at once. */
export const connectionsMax = 128;
/** What happened is collected this long, then sent in one frame. */
export const batchMs = 50;
/** Bytes buffered for one page. Above this limit the page is sent nothing new. */
export const feedWaitingBytesMax = 524_288;
/** Records of the actors that are kept for pages that read slowly, and for a bug report. */
export const recordsKept = 4_096;
/** Bytes of the newest records that a page gets when it opens. Records without fields take about 130 each. */
export const pastBytesMax = 524_288;
/** Failures of each kind that are kept beside the newest records. */
export const failuresKept = 32;
/**
 * How many records are kept since the start of the last publish: in total, and from before its version was
 * verified.
 */
export const publishRecordsMax = 1_000;
export const publishLeadRecordsMax = 100;
/** Events of the log in one frame. */
export const eventsPerFrameMax = 256;
/** Number of ended statecharts whose final context is kept. */
export const finalContextsKept = 256;
/** Longest record as JSON. A longer one is sent without its fields. */
export const recordBytesMax = 4_096;
/** Interval of the heartbeat that each page has to answer. */
export const heartbeatMs = 30_000;
/** A session, from the exchange of the token or its last renewal. */
export const sessionMs = 24 * 60 * 60_000;
/** Number of ended sessions that are remembered until their expiry. */
export const endedSessionsMax = 1_000;
/** Sessions that were renewed while a feed was open and are remembered. */
export const renewedSessionsMax = 1_000;
/** Bytes of one file of the page. */
export const assetBytesMax = 8_388_608;
/** Files of the page. */
export const assetsMax = 512;

/** Longest text shown of a value. Longer texts are cut and marked. */
export const shownCharactersMax = 200;
export const shownEntriesMax = 32;

/** Shortest time between two rounds of the pages' queries, after a change and while nothing happens. */
export const busyRoundMsMin = 250;
export const idleRoundMsMin = 2_000;
/** Longest time between two rounds. */
export const roundMsMax = 30_000;
/**
 * The pause after a round is this many times the round's processor time: 10 % of a core after a change, and
 * else 0.3 %.
 */
export const busyPauseFactor = 10;
export const idlePauseFactor = 300;
/**
 * After a link has closed, which may be an outage: 3 % of a core in a grove whose links come and go all day.
 */
export const closedLinkPauseFactor = 30;
/** Rounds are frequent for this long after a change. */
export const busyMs = 10_000;
/** Answers and frames of this size or more are compressed. */
export const compressedBytesMin = 1_024;

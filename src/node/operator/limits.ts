/** All size, count and time limits of the operator interface. */
import { capacityBytesMax, historyVersionsMax, scaledBound } from '../protocol/index.ts';

export const operatorLimits = {
  /** The size limit of one request. `operatorLimitsOf` raises it for a grove that allows larger versions. */
  requestBytesMax: 1_048_576,
  /** The size of the largest answer that a client accepts. */
  answerBytesMax: 33_554_432,
  /**
   * How many requests the node handles at once over all connections, from reading a request to sending its
   * answer.
   */
  requestsInFlightMax: 64,
  /** A request must have arrived completely within this time after its stream was opened. */
  requestDeadlineMs: 10_000,
  /** A client must have read its answer within this time. */
  answerDeadlineMs: 30_000,
  /** How many connections of operators may be open at once. */
  connectionsMax: 64,
  /**
   * How many connections one key may have at once. This is enough for several command lines and a web page.
   */
  connectionsPerKeyMax: 32,
  /**
   * How many streams one connection may have open at once. This is higher than `requestsInFlightMax`, so that
   * a client that sends too many requests gets `server_busy` instead of waiting without an answer.
   */
  streamsPerConnectionMax: 80,
};

export type OperatorLimits = Readonly<typeof operatorLimits>;

// g[impl capacity.bounds]
/**
 * Returns the limits for a grove in which a version may have up to `capacityBytes` bytes. The size limit of a
 * request grows with `capacityBytes`, so that one request can fill a whole version. The request's deadline
 * grows by the same factor.
 */
export function operatorLimitsOf(capacityBytes = 0, limits = operatorLimits): OperatorLimits {
  const requestBytesMax = Math.max(limits.requestBytesMax, 2 * capacityBytes);
  const requestDeadlineMs = Math.ceil((limits.requestDeadlineMs * requestBytesMax) / limits.requestBytesMax);
  return { ...limits, requestBytesMax, requestDeadlineMs };
}

/** How many keys a node may authorise in its database, and how many in its file. */
export const operatorKeysMax = 1_000;
/** The size limit of `authorized_keys`. A larger file is not read. */
export const keysFileBytesMax = 262_144;
/** The most bytes that are handed to a stream in one piece. */
export const writeChunkBytesMax = 16_384;
/**
 * A request that changes params contains lists of changes, and this is the most entries that one list may
 * have. It is more than the number of values that fit into a payload.
 */
export const applyChangesMax = scaledBound(8_192, capacityBytesMax);
/** The most groups that one invite or one token may name. */
export const newcomerGroupsMax = 16;
/** The longest message that an operator can attach to a version. */
export const messageCharactersMax = 500;
export const bakeSecondsDefault = 300;
/** The most operations that one answer of `/apps/show` lists. */
export const operationsShownMax = 20;
/** The most versions that one answer of `/grove/history` lists. */
export const historyEntriesMax = historyVersionsMax;
/** The most lines that one answer of `/server/audit` lists. */
export const auditLinesMax = 1_000;
export const auditLinesDefault = 50;
/** The size of the longest line of the event stream that a client accepts. */
export const eventLineBytesMax = 1_048_576;
/** Longest time for which one `/server/debug` request collects data. */
export const debugSecondsMax = 30;
/** The most members that one command may name as the readers of a secret. */
export const secretReadersMax = 256;
/**
 * An app's files are uploaded in pieces, and one request may carry at most this many. Each piece may cost the
 * node a write to its disk.
 */
export const uploadPiecesMax = 64;

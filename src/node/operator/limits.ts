/** Every bound of the operator interface, in one place. */
import { capacityBytesMax, historyVersionsMax, scaledBound } from '../protocol/index.ts';

export const operatorLimits = {
  /** Bytes of one request, at the default capacity. */
  requestBytesMax: 1_048_576,
  /** Bytes of one answer, as a client accepts it. */
  answerBytesMax: 33_554_432,
  /** Requests being read, worked on or answered, over all connections. */
  requestsInFlightMax: 64,
  /** A request must be complete this long after its stream opened. */
  requestDeadlineMs: 10_000,
  /** A client must have read its answer within this time. */
  answerDeadlineMs: 30_000,
  /** How many connections of operators may be open at once. */
  connectionsMax: 64,
  /** Connections of one key at once, enough for several command lines and a web page. */
  connectionsPerKeyMax: 32,
  /**
   * Streams of one connection at once. This is above `requestsInFlightMax`, so that a single connection with
   * too many requests gets `server_busy` and not silence.
   */
  streamsPerConnectionMax: 80,
};

export type OperatorLimits = Readonly<typeof operatorLimits>;

// g[impl capacity.bounds]
/**
 * The limits for a grove whose versions may have `capacityBytes`. The size limit of a request, and with it
 * the deadline, grows so that one request can fill a whole version.
 */
export function operatorLimitsOf(capacityBytes = 0, limits = operatorLimits): OperatorLimits {
  const requestBytesMax = Math.max(limits.requestBytesMax, 2 * capacityBytes);
  const requestDeadlineMs = Math.ceil((limits.requestDeadlineMs * requestBytesMax) / limits.requestBytesMax);
  return { ...limits, requestBytesMax, requestDeadlineMs };
}

/** How many keys a node may authorise in its database, and how many in its file. */
export const operatorKeysMax = 1_000;
/** Bytes of `authorized_keys`; a longer file is not read. */
export const keysFileBytesMax = 262_144;
/** The most bytes that are handed to a stream in one piece. */
export const writeChunkBytesMax = 16_384;
/**
 * The most entries in one list of a request that changes params. That is more than the number of values that
 * fit into a payload.
 */
export const applyChangesMax = scaledBound(8_192, capacityBytesMax);
/** The most groups that one invite or one token may name. */
export const newcomerGroupsMax = 16;
/** The longest message that an operator can attach to a version. */
export const messageCharactersMax = 500;
export const bakeSecondsDefault = 300;
/** Operations in one answer of `/apps/show`. */
export const operationsShownMax = 20;
/** Versions in one answer of `/grove/history`. */
export const historyEntriesMax = historyVersionsMax;
/** Lines in one answer of `/server/audit`. */
export const auditLinesMax = 1_000;
export const auditLinesDefault = 50;
/** Bytes of one line of the event stream, as a client accepts it. */
export const eventLineBytesMax = 1_048_576;
/** Longest time for which one `/server/debug` request collects data. */
export const debugSecondsMax = 30;
/** The most members that one command may name as the readers of a secret. */
export const secretReadersMax = 256;
/** The most pieces in one request of an upload. Each may cost the node a write. */
export const uploadPiecesMax = 64;

/** The interface of the store's log, so that the store does not depend on the daemon's. */
import type { JsonObject } from '../protocol/types.ts';

/** Receives messages for operators, such as a migrated schema or a stale lock. */
export type StoreLog = (message: string, details: JsonObject) => void;

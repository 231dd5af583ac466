/** The interface of the transport's log; a pino logger fits. */

export interface TransportLog {
  debug(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export const silentLog: TransportLog = { debug: () => {}, warn: () => {}, error: () => {} };

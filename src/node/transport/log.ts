/** The logger that the transport writes to. A pino logger satisfies this interface. */

export interface TransportLog {
  debug(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export const silentLog: TransportLog = { debug: () => {}, warn: () => {}, error: () => {} };

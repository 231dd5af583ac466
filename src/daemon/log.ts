/** The node's log: JSON lines on stderr, readable text on a terminal. */
import { type Logger, pino } from 'pino';
import { logOutput, logStream } from './program/log-output.ts';

export const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const;
export type LogLevel = (typeof logLevels)[number];

/** Where a node writes its log; a pino logger fits. */
export interface NodeLog {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export const silentNodeLog: NodeLog = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

// i[impl daemon.log]
export async function createLog(
  level: LogLevel,
  { terminal }: { readonly terminal: boolean },
): Promise<Logger> {
  const options = { level, base: null, timestamp: pino.stdTimeFunctions.isoTime };
  const output = logOutput(process.stderr.fd, { terminal });
  if (!terminal) return pino(options, output);
  const { default: pretty } = await import('pino-pretty');
  return pino(
    options,
    pretty({ destination: logStream(output), translateTime: 'SYS:HH:MM:ss.l', ignore: 'pid,hostname' }),
  );
}

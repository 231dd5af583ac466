/** The node's log: JSON lines on stderr, readable text on a terminal and in systemd's journal. */
import type { Logger } from 'pino';
import type { NodeLog } from '../node/ports/index.ts';
import { journalLine } from './program/journal.ts';
import { logOutput, logStream } from './program/log-output.ts';

export const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const;

/** `auto`: readable text on a terminal and in the journal, otherwise JSON. */
export const logFormats = ['auto', 'json'] as const;

interface LogTarget {
  readonly terminal: boolean;
  readonly journal?: boolean;
  readonly format?: (typeof logFormats)[number];
}

export const silentNodeLog: NodeLog = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };

export async function createLog(
  level: (typeof logLevels)[number],
  { terminal, journal = false, format = 'auto' }: LogTarget,
): Promise<Logger> {
  // A node inside a program loads this file too, and has no use for pino.
  const { pino } = await import('pino');
  const options = { level, base: null, timestamp: pino.stdTimeFunctions.isoTime };
  const keepsJson = format === 'json';
  const output = logOutput(process.stderr.fd, {
    terminal,
    format: (line) => (journal ? journalLine(line, { keepsJson }) : line),
  });
  if (!terminal || keepsJson) return pino(options, output);
  const { default: pretty } = await import('pino-pretty');
  return pino(
    options,
    pretty({ destination: logStream(output), translateTime: 'SYS:HH:MM:ss.l', ignore: 'pid,hostname' }),
  );
}

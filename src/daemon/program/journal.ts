/** Lines for systemd's journal: readable text behind a priority, as `sd-daemon(3)` describes. */
import { fstatSync } from 'node:fs';
import { printable } from '../../node/protocol/index.ts';

/**
 * Below the journal's 48 KiB, also with three bytes a character: it would split a longer line, and the rest
 * would lose its priority.
 */
const lineCharactersMax = 12_000;

/**
 * Whether the descriptor is the journal's. Children of a service inherit the variable even when their output
 * goes elsewhere.
 */
export function isJournal(descriptor: number, journalStream: string | undefined): boolean {
  if (journalStream === undefined) return false;
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return journalStream === `${dev}:${ino}`;
}

interface LogEntry {
  readonly level: number;
  readonly msg?: string;
  readonly [field: string]: unknown;
}

/** Turns a JSON line of the log into one line for the journal, which adds the time itself. */
export function journalLine(json: string, { keepsJson }: { readonly keepsJson: boolean }): string {
  const { level, time: _time, msg = '', summary, ...fields } = JSON.parse(json) as LogEntry;
  if (keepsJson) return `<${priorityOf(level)}>${json}`;
  const head = summary === undefined ? msg : `${summary} (${msg})`;
  const pairs = Object.entries(fields).flatMap(([name, value]) =>
    value === null ? [] : [`${name}=${fieldText(value)}`],
  );
  // A line end in a user's text would begin an entry with a priority of that user's choice.
  return `<${priorityOf(level)}>${printable([head, ...pairs].join(' '), lineCharactersMax)}\n`;
}

/** Why the daemon ends, for standard error. In the journal each line is an error. */
export function lastWordsOf(message: string, { journal }: { readonly journal: boolean }): string {
  const text = `seedlingd: ${message}`;
  return `${journal ? text.replace(/^/gm, '<3>') : text}\n`;
}

function fieldText(value: unknown): string {
  return typeof value === 'string' && /^[\w.:/@-]+$/.test(value) ? value : JSON.stringify(value);
}

/** From pino's level to syslog's priority: critical, error, warning, info, debug. */
function priorityOf(level: number): number {
  if (level >= 60) return 2;
  if (level >= 50) return 3;
  if (level >= 40) return 4;
  return level >= 30 ? 6 : 7;
}

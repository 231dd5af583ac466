/**
 * The parts of a report that are only shown to people: facts about the machine, and the files that Grove
 * restored after somebody had edited them by hand. Both are encoded as short arrays, because some members pay
 * for their traffic by the byte. The leader leaves both out of its own report, which is sent over every link
 * every few minutes.
 */
import { isCount } from '../encoding/strict-json.ts';
import { isName } from '../payload/names.ts';
import type { Json, ReportFacts } from '../types.ts';
import type { ReportFields } from './report-attachments.ts';
import { shortPath, shownText } from './report-file-notices.ts';

export interface MachineFacts {
  readonly os: string;
  readonly kernel: string;
  readonly arch: string;
  readonly memoryBytes: number;
  /** The size of the disk that holds the data directory. */
  readonly diskBytes: number;
  readonly diskFreeBytes: number;
  readonly uptimeSeconds: number;
}

/** A number of files, with the path of one of them as an example. */
export interface SomeFiles {
  readonly path: string;
  readonly count: number;
}

/**
 * The last time that Grove restored an app's files after an edit by hand. `atMs` is by the member's wall
 * clock.
 */
export interface Repair extends SomeFiles {
  readonly app: string;
  readonly atMs: number;
}

export interface SiteFacts {
  readonly machine: MachineFacts | null;
  /** The repairs of the node's apps, with the newest first. */
  readonly repairs: readonly Repair[];
}

const repairShownMs = 7 * 24 * 60 * 60_000;
const mebibyte = 1_048_576;
const textCharactersMax = 64;
/**
 * A reader ignores the facts about a machine that claims a longer uptime. The limit ensures that a date
 * computed from the uptime has a four-digit year.
 */
const uptimeSecondsMax = 2 ** 30;

export function withFile(files: SomeFiles | undefined, path: string): SomeFiles {
  return { path: files?.path ?? path, count: (files?.count ?? 0) + 1 };
}

export function isRecentRepair({ atMs }: Pick<Repair, 'atMs'>, nowMs: number): boolean {
  return Math.abs(nowMs - atMs) < repairShownMs;
}

// g[impl report.machine]
export function machineField({ os, kernel, arch, uptimeSeconds, ...sizes }: MachineFacts): Json {
  return [
    ...[os, kernel, arch].map((text) => [...text].slice(0, textCharactersMax).join('')),
    ...[sizes.memoryBytes, sizes.diskBytes, sizes.diskFreeBytes].map((bytes) => Math.floor(bytes / mebibyte)),
    Math.floor(uptimeSeconds),
  ];
}

// g[impl report.repaired]
export function repairRow({ app, path, count, atMs }: Repair): Json {
  return [app, shortPath(path), count, Math.floor(atMs / 1_000)];
}

/** Reads the facts about the machine and the repairs from a report, and skips whatever is malformed. */
export function siteFactsOf(report: Pick<ReportFacts, 'seq'>): SiteFacts {
  const { machine, repaired }: ReportFields = report;
  return {
    machine: readMachine(machine),
    repairs: Array.isArray(repaired) ? repaired.flatMap(readRepair) : [],
  };
}

function readMachine(field: Json | undefined): MachineFacts | null {
  const [os, kernel, arch, memory, disk, free, uptimeSeconds] = Array.isArray(field) ? field : [];
  if (typeof os !== 'string' || typeof kernel !== 'string' || typeof arch !== 'string') return null;
  if (![memory, disk, free, uptimeSeconds].every(isCount) || uptimeSeconds > uptimeSecondsMax) return null;
  return {
    os: shownText(os),
    kernel: shownText(kernel),
    arch: shownText(arch),
    memoryBytes: memory * mebibyte,
    diskBytes: disk * mebibyte,
    diskFreeBytes: free * mebibyte,
    uptimeSeconds,
  };
}

function readRepair(row: Json): readonly Repair[] {
  const [app, path, count, seconds] = Array.isArray(row) ? row : [];
  const isValid = isName(app) && typeof path === 'string' && isCount(count) && isCount(seconds);
  return isValid ? [{ app, path: shownText(path), count, atMs: seconds * 1_000 }] : [];
}

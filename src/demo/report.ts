/** The demo's output on the terminal: each step with its command and duration. */
import { columnsOf, fitColumns } from '../support/text/index.ts';
import type { DemoNode } from './demo-node.ts';
import { type DemoMember, type MinMedianMax, spreadOf } from './result.ts';

/** The number of nodes with the newest change, and the milliseconds until the last node had the change. */
export interface ChangeReach {
  readonly seq: number;
  readonly reached: number;
  readonly ms: number;
}

export type DemoReport = ReturnType<typeof createReport>;

interface ReportOptions {
  readonly write: (text: string) => void;
  readonly colours: boolean;
  /** The width of the terminal. Absent for a pipe. */
  readonly columns?: number | undefined;
}

/** Width of the prompt and the command. The result is printed to the right. */
const commandColumns = 67;
const wordCharactersMax = 16;

export function createReport({ write, colours, columns }: ReportOptions) {
  const style = (code: number) => (text: string) => (colours ? `\u001b[${code}m${text}\u001b[0m` : text);
  const [strong, dim, good, bad] = [style(1), style(2), style(32), style(31)];
  /** Once a terminal shows the invitation, each line replaces the last, so that nothing scrolls. */
  let isPinned = false;
  const line = (text = '') => {
    const fitted = fitColumns(text, columns);
    write(isPinned ? `\r\u001b[K${fitted.split('\n', 1)[0]}` : `${fitted}\n`);
  };
  return {
    cast: (nodes: readonly DemoNode[]) => {
      line(
        'A grove of three nodes on this machine: three seedlingd processes, each with its own key and' +
          `${columns === undefined ? '\n' : ' '}database. Times are from the command to the last node that has applied the change.`,
      );
      line();
      for (const { name, fingerprint, address } of nodes) {
        line(`  ${strong(name)}  ${shortened(fingerprint)}  ${address}`);
      }
    },
    why: (sentence: string) => {
      line();
      line(sentence);
    },
    command: ({ name }: DemoNode, words: readonly string[], { seq, reached, ms }: ChangeReach) => {
      const typed = `  ${dim(`${name}$`)} ${strong(commandLine(words))}`;
      const nodes = reached === 1 ? '1 node ' : `${reached} nodes`;
      const outcome = `${dim(`version ${String(seq).padEnd(3)}`)} ${good(`${nodes}  ${milliseconds(ms)}`)}`;
      const room = Math.max(0, (columns ?? Number.POSITIVE_INFINITY) - columnsOf(outcome));
      const start = Math.min(room, Math.max(commandColumns, columnsOf(typed) + 2));
      const gap = start - columnsOf(typed);
      line(typed + (gap > 0 ? ' '.repeat(gap) : `\n${' '.repeat(start)}`) + outcome);
    },
    /** A command that ran on a machine, and the line that an app wrote to `source`; either may be empty. */
    told: ({ name }: Pick<DemoNode, 'name'>, command: string, wrote: string, source = 'sign.txt') => {
      // The sentence of a scene says more than its command.
      if (isPinned) return;
      if (command !== '') line(`  ${dim(`${name}$`)} ${strong(command)}`);
      if (wrote !== '') line(`  ${dim(`${name}  ${source}`)}  ${good(wrote)}`);
    },
    /** Why the leader aborted a trial. */
    aborted: (reason: string) => line(`  ${bad('exit code 4:')} ${reason}`),
    publishes: (latencies: readonly number[]) => {
      const spread = spreadOf(latencies);
      if (spread === null) return;
      line();
      const changes =
        latencies.length === 1 ? '1 more change' : `${latencies.length} more changes, one after the other`;
      line(`${changes}: ${good(spreadText(spread))}.`);
    },
    agreed: (members: readonly DemoMember[]) => {
      line();
      for (const { name, seq, params } of members) {
        const held = Object.entries(params).map(([param, value]) => `${param} = ${value}`);
        line(`  ${strong(name)}  ${good('holds')} version ${seq}, ${held.join(', ')}`);
      }
    },
    /** How to send commands to the nodes, and how to end the demo. */
    invitation: (lines: readonly string[]) => {
      line();
      // A line to paste is never broken.
      for (const text of lines)
        write(`${text.startsWith('  ') ? strong(text) : fitColumns(text, columns)}\n`);
      isPinned = columns !== undefined;
    },
    /** A change by the user, with the time from the first to the last node. */
    seen: (seq: number, paramsChanged: readonly string[], ms: number) => {
      const what = paramsChanged.length === 0 ? 'members changed' : paramsChanged.map(shownWord).join(', ');
      line(
        `version ${seq}  ${what}  ${good(`all nodes have it, the last ${milliseconds(ms).trim()} after the first`)}`,
      );
    },
  };
}

function spreadText({ min, p50, max }: MinMedianMax): string {
  const [fastest, median, slowest] = [min, p50, max].map((value) => milliseconds(value).trim());
  return `fastest ${fastest}, median ${median}, slowest ${slowest}`;
}

function milliseconds(value: number): string {
  return `${value.toFixed(0).padStart(4)} ms`;
}

export function commandLine(words: readonly string[]): string {
  return words.map(shownWord).join(' ');
}

/** A word of a command line as a shell would take it; fingerprints and invites cut short. */
function shownWord(word: string): string {
  if (/^[0-9a-f]{64}$/.test(word)) return shortened(word);
  if (word.length > wordCharactersMax && word.startsWith('grove1:'))
    return `${word.slice(0, wordCharactersMax)}…`;
  return /^[\w:.-]+$/.test(word) ? word : `"${word}"`;
}

function shortened(fingerprint: string): string {
  return `${fingerprint.slice(0, 12)}…`;
}

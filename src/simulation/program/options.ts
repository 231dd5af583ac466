/** The command line of grove-sim, read and checked, and the runs that it asks for. */
import { accessSync, constants, statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, resolve } from 'node:path';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { errorText, parseAddress } from '../../node/protocol/index.ts';
import { expandHome, readTextFile } from '../../support/files/index.ts';
import { onRepeatedOption, withoutCodeFence } from '../../support/text/index.ts';
import { type Plan, parsePlan } from '../plan/index.ts';
import { type Scenario, scenarioNamed, scenarios } from '../scenarios/index.ts';
import type { Job, JobFiles } from './job.ts';

export type SimOptions = Readonly<ReturnType<typeof toOptions>>;

/** Wrong use, or help that was asked for: `text` is to be shown. */
export class UsageError extends Error {
  readonly isHelp: boolean;

  constructor(text: string, isHelp = false) {
    super(text);
    this.isHelp = isHelp;
  }
}

const nodesMax = 20_000;
const runsMax = 1_000_000;
export const traceAddressDefault = '127.0.0.1:0';
const growthDefault = [10, 100, 1_000, 10_000];

/** Throws a `UsageError`. */
export function readSimOptions(argv: readonly string[]): SimOptions {
  let shown = '';
  const keep = (text: string) => {
    shown += text;
  };
  const command = simulationCommand().exitOverride().configureOutput({ writeOut: keep, writeErr: keep });
  onRepeatedOption(command, (sentence) => command.error(`error: ${sentence}`));
  try {
    command.parse([...argv], { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    throw new UsageError(shown.trimEnd(), error.exitCode === 0);
  }
  return toOptions(command.opts<RawOptions>());
}

interface RawOptions {
  readonly nodes?: number;
  readonly seed: number;
  readonly seeds: number;
  readonly publishes: number;
  readonly payloadBytes: number;
  readonly loss: number;
  readonly latency: number;
  readonly breakLinks: number;
  readonly crash: number;
  readonly powerCut: number;
  readonly partition: number;
  readonly scenario?: string;
  readonly scenarios?: boolean;
  readonly plan?: Plan;
  readonly growth?: readonly number[] | true;
  readonly trace?: string;
  readonly states?: boolean;
  readonly mermaid?: string;
  readonly window?: { from: number; to: number };
  readonly plot?: string;
  readonly open?: string;
  readonly inspect?: string | true;
  readonly json?: boolean;
  readonly jobs: number;
  readonly shrink: boolean;
}

/** The options of `grove-sim`, also for programs that write its manual and completions. */
export function simulationCommand(): Command {
  return new Command('grove-sim')
    .description(
      'Plays a grove of many nodes in one process: the daemon’s own actors, on a virtual clock, network and disk.',
    )
    .option(
      '--nodes <count>',
      'nodes, the leader included (default: 100, or the size of the scenario)',
      whole(1, nodesMax),
    )
    .option('--seed <number>', 'the same seed gives the same run', whole(0, 2 ** 32 - 1), 1)
    .option(
      '--seeds <count>',
      'the number of runs, from --seed on; without --scenario the scenarios take turns',
      whole(1, runsMax),
      1,
    )
    .option('--publishes <count>', 'changes the leader publishes', whole(0, 10_000), 10)
    .option('--payload-bytes <bytes>', 'bytes of params beside the list of members', whole(0, 60_000), 0)
    .option('--latency <ms>', 'mean time from one node to another', number(0.1, 10_000), 40)
    .option('--loss <share>', 'probability that a datagram is lost', number(0, 0.9), 0)
    .option('--break-links <share>', 'share of the links that breaks at each publish', number(0, 1), 0)
    .option('--crash <count>', 'nodes that die and start again', whole(0, 10_000), 0)
    .option('--power-cut <count>', 'nodes that lose power at once and start again', whole(0, 10_000), 0)
    .option('--partition <parts>', 'split the grove into this many parts for a while', whole(0, 100), 0)
    .option('--scenario <name>', 'play one of --scenarios, or `all`', scenarioName)
    .option('--scenarios', 'list the scenarios')
    .option(
      '--plan <file>',
      'play the actions of a JSON file, as a failing run prints them, after one publish of its own',
      planFile,
    )
    .option('--growth [sizes]', `compare sizes, by default ${growthDefault.join(',')}`, (text) =>
      text.split(',').map(whole(1, nodesMax)),
    )
    .option('--trace <file>', 'write what happened, as JSON lines', newFile)
    .option('--states', 'record changes of state in the trace as well')
    .option('--mermaid <file>', 'write a sequence diagram', newFile)
    .option(
      '--window <from..to>',
      'the part of the run that the diagram shows, in seconds of virtual time (default: after the first publish)',
      windowOf,
    )
    .option(
      '--plot <file>',
      'write an SVG: when each node got each version, or with --growth the curve',
      newFile,
    )
    .option('--inspect [addr:port]', "show the run in the inspector's page (default: a free port)", addressOf)
    .option(
      '--open <file>',
      "play nothing, and show this trace, such as one of simulate(), in the inspector's page",
      traceFile,
    )
    .option('--json', 'print one JSON object')
    .addOption(
      new Option('--jobs <count>', 'runs to play in parallel')
        .argParser(whole(1, 64))
        .default(availableParallelism(), 'as many as there are processors'),
    )
    .option('--no-shrink', 'leave a failing plan as it is')
    .addHelpText(
      'after',
      `
Exit codes: 0 all is well, 1 something was violated, 2 wrong use.

Examples:
  grove-sim --nodes 100 --seed 7 --publishes 20
  grove-sim --scenario leader-restored --seeds 50
  grove-sim --nodes 8 --publishes 1 --mermaid publish.mmd
  grove-sim --growth --plot growth.svg
  grove-sim --nodes 8 --publishes 2 --inspect
`,
    );
}

function toOptions(raw: RawOptions) {
  const { trace = null, states = false, mermaid = null, window = null, plot = null } = raw;
  const files: JobFiles = { trace, states, mermaid, window, plot };
  const growth = raw.growth === undefined ? [] : raw.growth === true ? growthDefault : raw.growth;
  const inspect = raw.inspect === undefined ? null : raw.inspect === true ? traceAddressDefault : raw.inspect;
  const writesOne = trace !== null || mermaid !== null || (plot !== null && growth.length === 0);
  const everyScenario = raw.scenario === 'all';
  const isOfMany = raw.seeds > 1 || everyScenario || growth.length > 0;
  if (writesOne && isOfMany)
    throw new UsageError(
      '--trace, --mermaid and --plot are of one run: leave --seeds, --growth and --scenario all out',
    );
  if (inspect !== null && isOfMany)
    throw new UsageError('--inspect shows one run: leave --seeds, --growth and --scenario all out');
  return {
    job: {
      seed: raw.seed,
      nodes: raw.nodes ?? null,
      scenario: everyScenario ? null : (raw.scenario ?? null),
      publishes: raw.publishes,
      latencyMs: raw.latency,
      loss: raw.loss,
      payloadBytes: raw.payloadBytes,
      faults: {
        breakLinks: raw.breakLinks,
        crashes: raw.crash,
        cutOff: raw.powerCut,
        parts: raw.partition,
      },
      plan: raw.plan ?? null,
      files,
      shrinks: raw.shrink,
    },
    /** Seeds played, from the job's on. */
    seeds: raw.seeds,
    /** Plays every scenario with every seed, instead of the next scenario for each seed. */
    everyScenario,
    /** Numbers of nodes to compare; empty for one run. */
    growth,
    json: raw.json ?? false,
    threads: raw.jobs,
    listsScenarios: raw.scenarios ?? false,
    /** Where to serve the page that shows the run; null for not at all. */
    inspect,
    /** A trace file to show in place of a run. */
    ...(raw.open !== undefined && { open: raw.open }),
  };
}

function whole(least: number, most: number): (text: string) => number {
  return number(least, most, { form: /^\d+$/, kind: 'a whole number' });
}

function number(least: number, most: number, { form = /^\d+(\.\d+)?$/, kind = 'a number' } = {}) {
  return (text: string): number => {
    const value = Number(text);
    if (form.test(text) && value >= least && value <= most) return value;
    throw new InvalidArgumentError(`It is ${kind} from ${least} to ${most}.`);
  };
}

function scenarioName(text: string): string {
  if (text === 'all' || scenarioNamed(text) !== undefined) return text;
  throw new InvalidArgumentError(`There are: all, ${scenarios.map(({ name }) => name).join(', ')}.`);
}

function addressOf(text: string): string {
  if (parseAddress(text, 0)?.kind === 'loopback') return text;
  throw new InvalidArgumentError(`It is an address of this machine, such as 127.0.0.1:7893.`);
}

function windowOf(text: string): { from: number; to: number } {
  const [, from = '', to = ''] = /^(\d+(?:\.\d+)?)\.\.(\d+(?:\.\d+)?)$/.exec(text) ?? [];
  if (from === '' || Number(to) < Number(from))
    throw new InvalidArgumentError('It is like 12.5..14, in seconds.');
  return { from: Number(from) * 1_000, to: Number(to) * 1_000 };
}

/** A plan of the most actions there may be has fewer bytes. */
const planBytesMax = 64 * 2 ** 20;

function planFile(path: string): Plan {
  let text: string;
  try {
    text = withoutCodeFence(readTextFile(expandHome(path, process.env), planBytesMax));
  } catch (error) {
    throw new InvalidArgumentError(errorText(error));
  }
  const read = parsePlan(text);
  if ('plan' in read) return read.plan;
  throw new InvalidArgumentError(`${path} holds no plan: ${read.problem}`);
}

function traceFile(path: string): string {
  try {
    accessSync(path, constants.R_OK);
  } catch {
    throw new InvalidArgumentError('It is not there, or may not be read.');
  }
  if (statSync(path).isFile()) return path;
  throw new InvalidArgumentError('It is no file.');
}

/** Checks before a long run that its output file can be written. */
function newFile(path: string): string {
  try {
    accessSync(dirname(resolve(path)), constants.W_OK);
    return path;
  } catch {
    throw new InvalidArgumentError('Its folder is not there, or may not be written to.');
  }
}

/** Which runs are made for the options of a command line. */
export function jobsOf({ job, seeds, everyScenario, growth }: SimOptions): Job[] {
  if (growth.length > 0)
    return growth.map((nodes) => ({ ...job, nodes, files: { ...job.files, plot: null } }));
  const numbers = Array.from({ length: seeds }, (_, index) => index);
  const inTurn = (scenario: Scenario, index: number): Job => {
    const nodes = job.nodes ?? scenario.nodesInTurn ?? null;
    return { ...job, nodes, scenario: scenario.name, seed: job.seed + index };
  };
  if (everyScenario) return scenarios.flatMap((scenario) => numbers.map((index) => inTurn(scenario, index)));
  return numbers.map((index) => {
    // Without a named scenario each seed plays the next scenario of the library.
    const turn =
      seeds > 1 && job.scenario === null && job.plan === null
        ? scenarios[index % scenarios.length]
        : undefined;
    return turn === undefined ? { ...job, seed: job.seed + index } : inTurn(turn, index);
  });
}

/**
 * `npm start`: runs three real nodes on this machine, shows a grove with them, and leaves them running with
 * the pages of two. Every exit stops the nodes and removes the directory.
 */

import { once } from 'node:events';
import { isError } from '../node/protocol/index.ts';
import { columnsDefault } from '../support/text/index.ts';
import { type DemoOptions, parseArguments } from './arguments.ts';
import { DemoError, Interrupted } from './demo-error.ts';
import { type Cast, DemoNode } from './demo-node.ts';
import { type DemoDirectory, openDirectory } from './directory.ts';
import { watchForInterruption } from './interruption.ts';
import { invitationLines, writeCtlScript } from './invitation.ts';
import { createLiveWatch } from './live-watch.ts';
import { killAllNodes } from './node-process.ts';
import { deployOwnApp } from './own-app.ts';
import { createReport, type DemoReport } from './report.ts';
import { checkConverged, failureJson, nodeCount, successJson } from './result.ts';
import { Scenes } from './scenes.ts';
import { tellStory } from './story.ts';

const exitFailed = 1;
const exitUsage = 2;

async function main(): Promise<number> {
  const parsed = parseArguments(process.argv.slice(2));
  if (parsed.kind === 'run') return runDemo(parsed.options);
  (parsed.kind === 'help' ? process.stdout : process.stderr).write(parsed.text);
  return parsed.kind === 'help' ? 0 : exitUsage;
}

async function runDemo(options: DemoOptions): Promise<number> {
  let directory: DemoDirectory;
  try {
    directory = openDirectory(options);
  } catch (error) {
    process.stderr.write(`demo: ${messageOf(error)}\n`);
    return exitUsage;
  }
  // The last cleanup, which also runs when the process exits without reaching `finally`.
  process.once('exit', () => {
    killAllNodes();
    directory.release();
  });
  const over = new AbortController();
  watchForInterruption((reason) => over.abort(reason));
  const columns = process.stdout.isTTY ? process.stdout.columns || columnsDefault : undefined;
  // `--json` shows nothing of the story.
  const report = createReport({ write: options.json ? () => {} : write, colours: wantsColours(), columns });
  const { cast, nodes, live, scenes } = makeNodes(options, directory, report, over);
  let isStoryOver = false;
  try {
    const result = await tellStory(cast, report, options.publishes);
    checkConverged(result);
    report.agreed(result.members);
    if (options.json) write(`${successJson(result)}\n`);
    isStoryOver = true;
    if (options.once) return 0;
    // A script gets nodes that change only when it changes them.
    if (options.json) return await untilOver(over.signal);
    const pages = await servePages(cast);
    // The pages record from now on, and have all four messages even if the user's first change stops the
    // scenes.
    await scenes.refuseLink();
    const ownApp = result.signedApp && (await deployOwnApp(cast));
    writeCtlScript(cast, directory);
    live.begin();
    report.invitation(invitationLines(cast, directory, pages, ownApp));
    // Ends the line of news.
    if (columns !== undefined) over.signal.addEventListener('abort', () => write('\n'));
    await scenes.play();
    return await untilOver(over.signal);
  } catch (error) {
    if (error instanceof Interrupted) return error.exitCode;
    const reason = messageOf(error);
    if (options.json && !isStoryOver) write(`${failureJson(reason)}\n`);
    process.stderr.write(`demo: ${reason}\n`);
    return exitFailed;
  } finally {
    // What still waits for something, a node that starts for one, need not.
    over.abort(new Interrupted(0));
    await Promise.all(nodes.map((node) => node.stop()));
    directory.release();
  }
}

function makeNodes(options: DemoOptions, { path }: DemoDirectory, report: DemoReport, over: AbortController) {
  const live = createLiveWatch(nodeCount, report.seen);
  const make = (name: string) =>
    new DemoNode({
      name,
      directory: path,
      stepMsMax: options.stepMsMax,
      signal: over.signal,
      died: (failure) => over.abort(failure),
      onApplied: (node, applied) => {
        if (applied.author === 'user') scenes.stop();
        // Only the user's versions get the leader's note, without which none is reported.
        if (applied.author === 'user' || applied.author === undefined) live.note(node, applied);
      },
    });
  const cast: Cast = { leader: make('clinic-1'), second: make('clinic-2'), third: make('clinic-3') };
  const scenes: Scenes = new Scenes(cast, report, over.signal);
  return { cast, nodes: [cast.leader, cast.second, cast.third], live, scenes };
}

/**
 * A node advertises its address from its second start on. Without that, the member's page would warn of
 * listening on loopback.
 */
async function servePages({ leader, second }: Cast): Promise<readonly [string, string]> {
  await second.stop();
  await second.start();
  await second.linked([leader]);
  return Promise.all([leader.servePage(), second.servePage()]);
}

/** Resolves with 0 when the user ends the demo; throws when a node dies. */
async function untilOver(signal: AbortSignal): Promise<number> {
  if (!signal.aborted) await once(signal, 'abort');
  if (signal.reason instanceof Interrupted) return 0;
  throw signal.reason;
}

/** Mistakes of the demo's own are shown with where they happened. */
function messageOf(error: unknown): string {
  if (error instanceof DemoError) return error.message;
  return isError(error) ? (error.stack ?? error.message) : String(error);
}

function write(text: string): void {
  process.stdout.write(text);
}

function wantsColours(): boolean {
  const { NO_COLOR: noColor = '', TERM: terminal } = process.env;
  return process.stdout.isTTY === true && noColor === '' && terminal !== 'dumb';
}

const exitCode = await main();
// A connection that opened too late to be closed would keep the process alive.
process.stdout.write('', () => process.exit(exitCode));

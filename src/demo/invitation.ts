/** The commands a person can paste to talk to the running nodes. */

import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cast } from './demo-node.ts';
import type { DemoDirectory } from './directory.ts';

const program = fileURLToPath(new URL('../cli/seedling-ctl.js', import.meta.url));

/** Lines of text; those to paste are indented. `workingDirectory` is where the person will paste them. */
export function invitationLines(
  { leader, second, third }: Cast,
  { path, isKept }: DemoDirectory,
  workingDirectory: string,
  pageAddress?: string,
  memberPageAddress?: string,
): readonly string[] {
  const script = relative(workingDirectory, program);
  const ctl = (dataDir: string, words: string) =>
    `  node ${quoted(script)} --data-dir ${quoted(dataDir)} ${words}`;
  return [
    'The nodes keep running. In another terminal, in this directory, change something on the leader:',
    ctl(leader.dataDir, 'set greeting "ata mārie"'),
    'look at it elsewhere:',
    ctl(third.dataDir, 'params'),
    'see that the app on a member followed it:',
    ctl(second.dataDir, 'apps show sign'),
    `  tail ${quoted(second.signFile)}`,
    'see who is linked to whom, or what happens as it happens:',
    ctl(second.dataDir, 'peers'),
    ctl(second.dataDir, 'events --follow'),
    '',
    ...(pageAddress === undefined ? [] : leaderPageLines(pageAddress)),
    ...(memberPageAddress === undefined ? [] : memberPageLines(second.name, memberPageAddress)),
    isKept
      ? `Ctrl-C stops them. Their data and logs stay in ${path}.`
      : `Ctrl-C stops them and removes ${path}.`,
  ];
}

function leaderPageLines(address: string): readonly string[] {
  return ["Open the leader's page in a browser. Its tab Statecharts shows the actors live:", `  ${address}`];
}

function memberPageLines(name: string, address: string): readonly string[] {
  return [
    `The page of the member ${name} opens on that tab, where its applier verifies and stores each version:`,
    `  ${address}#/machines`,
    'There, Events draws the last publish and Gossip the links. Click a peer on the left for its statechart.',
    'The nodes go on making changes, and wait for a minute after each of yours.',
  ];
}

function quoted(path: string): string {
  return /^[\w./:@%+=,-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
}

/** The commands a person can paste to talk to the running nodes. */

import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cast } from './demo-node.ts';
import type { DemoDirectory } from './directory.ts';
import type { OwnApp } from './own-app.ts';

const program = fileURLToPath(new URL('../cli/seedling-ctl.js', import.meta.url));

/** Lines of text; those to paste are indented. `workingDirectory` is where the person will paste them. */
export function invitationLines(
  { leader, second, third }: Cast,
  { path, isKept }: DemoDirectory,
  workingDirectory: string,
  pageAddress?: string,
  memberPageAddress?: string,
  ownApp?: OwnApp,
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
    '',
    ...(ownApp === undefined
      ? ['There is no app for you to deploy, because the demo skipped its signed app: see above.']
      : ownAppLines(ownApp, second.name, (words) => ctl(leader.dataDir, words))),
    '',
    isKept
      ? `Ctrl-C stops them. Their data and logs stay in ${path}.`
      : `Ctrl-C stops them and removes ${path}.`,
  ];
}

function ownAppLines(app: OwnApp, member: string, onLeader: (words: string) => string): readonly string[] {
  return [
    `Now deploy a release of your own. ${member} runs the app ${app.name}. Edit the greeting in this file:`,
    `  ${quoted(app.source)}`,
    `deploy it, and see what ${member} now runs:`,
    onLeader(app.deploy.map(quoted).join(' ')),
    `  sh ${quoted(app.target)}`,
    `Then add the line "exit 1", and deploy again: the health check fails, and ${member} undoes the release.`,
    'Take the broken release back on the leader too:',
    onLeader(`apps rollback ${app.name}`),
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
    'The nodes go on making changes until you make your first.',
  ];
}

function quoted(path: string): string {
  return /^[\w./:@%+=,-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
}

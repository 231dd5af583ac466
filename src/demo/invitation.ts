/**
 * The demo's last screen: its pages, and the commands a person can paste. With one line of news it must fit
 * 80 × 24.
 */

import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { packageRoot } from '../node/operator/index.ts';
import type { Cast } from './demo-node.ts';
import type { DemoDirectory } from './directory.ts';
import type { OwnApp } from './own-app.ts';
import { laptopOf } from './signed-app.ts';

const program = join(packageRoot(), 'dist/src/cli/seedling-ctl.cjs');
const script = 'ctl';

/** Lines of text; those to paste are indented. The person will paste them in the demo's directory. */
export function invitationLines(
  { second, third }: Cast,
  { path, isKept }: DemoDirectory,
  [pageAddress, memberPageAddress]: readonly [string, string],
  ownApp?: OwnApp,
): readonly string[] {
  const near = (file: string) => quoted(relative(path, file));
  // With `sh`, because the temporary folder may be mounted with noexec.
  const ctl = `  sh ${near(join(path, script))}`;
  return [
    "The nodes keep running. Open the leader's page in a browser:",
    `  ${pageAddress}`,
    `The page of ${second.name} shows its actors live. Click "Four messages" there:`,
    `  ${memberPageAddress}#/machines`,
    '',
    `In another terminal, change a value. ${script} is seedling-ctl for the leader.`,
    `  cd ${quoted(path)}`,
    `${ctl} set greeting "ata mārie"`,
    `${ctl} --data-dir ${near(third.dataDir)} params`,
    '',
    ...(ownApp === undefined
      ? ['There is no app to deploy, because the demo skipped its signed app: see above.']
      : [
          `Edit the file ${near(ownApp.source)} there, deploy it, and run ${second.name}'s copy:`,
          `${ctl} apps deploy ${near(ownApp.file)} --on ${second.name} --yes`,
          `  sh ${near(ownApp.target)}`,
          `Add the line "cat /missing" and deploy again: ${second.name} undoes that release.`,
          'Then take it back on the leader too:',
          `${ctl} apps rollback ${ownApp.name}`,
        ]),
    '',
    'The nodes go on making changes until you make your first.',
    `Ctrl-C stops them and ${isKept ? 'keeps' : 'removes'} that directory.`,
  ];
}

/**
 * Writes the script that the invitation names. Its home directory has the demo's signing key, and takes the
 * cache of uploads.
 */
export function writeCtlScript(cast: Cast, { path }: DemoDirectory): void {
  const command = [process.execPath, program].map(quoted).join(' ');
  const text = `#!/bin/sh
unset SEEDLING_HOST SEEDLING_FINGERPRINT XDG_CACHE_HOME
export HOME=${quoted(laptopOf(cast).laptop)} SEEDLING_DATA_DIR=${quoted(cast.leader.dataDir)}
exec ${command} "$@"
`;
  writeFileSync(join(path, script), text, { mode: 0o700 });
}

function quoted(path: string): string {
  return /^[\w./:@%+=,-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
}

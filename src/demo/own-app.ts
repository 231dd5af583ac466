/**
 * The app that the user changes and deploys: one shell script, which is also its health check. It needs
 * neither root nor systemd. It runs on one member, because all members share this machine and would write the
 * same target.
 */
import { cpSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import type { Cast } from './demo-node.ts';
import { laptopOf } from './signed-app.ts';

export type OwnApp = Awaited<ReturnType<typeof deployOwnApp>>;

const name = 'welcome';
const script = `# The health check runs this script. If it fails, the member undoes the release.
echo "Hello from the first release"
`;

/**
 * Writes the app beside the key that the nodes trust, and deploys its first release, to which the user can
 * roll back.
 */
export async function deployOwnApp(cast: Cast) {
  const { leader, second } = cast;
  const { laptop, key } = laptopOf(cast);
  /** The definition. */
  const file = join(laptop, `${name}.yaml`);
  /** The file to edit. */
  const source = join(laptop, `${name}.sh`);
  /** The member's copy of that file. */
  const target = `${second.dataDir}-${name}.sh`;
  writeFileSync(source, script);
  writeFileSync(file, definition(target));
  // The default of `--key`, for the user's own deploys.
  for (const suffix of ['', '.pub']) cpSync(key + suffix, join(laptop, `.ssh/grove-apps${suffix}`));
  const deploy = ['apps', 'deploy', file, '--key', key, '--on', second.name, '--yes'];
  await leader.run([...deploy, '--message', 'The first release']);
  return { name, source, target, file };
}

function definition(target: string): string {
  return `app: ${name}
user: ${JSON.stringify(userInfo().username)}
render:
  - source: ${name}.sh
    target: ${JSON.stringify(target)}
# The health check: a change that fails it is undone.
confirm:
  command: [/bin/sh, -e, ${JSON.stringify(target)}]
  within: 5s
  every: 1m
tell_leader: true   # the leader sees why it failed
diagnose: true      # the leader may ask for the failed run's output and the free disk
`;
}

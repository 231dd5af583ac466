/**
 * The demo's signed apps: signed with a new SSH key, published by the leader, and run as the user of the
 * demo. Every node runs `banner`, and `poster` brings a picture to the members.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { basename, dirname, join } from 'node:path';
import type { ResultOf } from '../daemon/methods/index.ts';
import { packageRoot } from '../node/operator/index.ts';
import { isCode } from '../support/files/index.ts';
import { DemoError, Interrupted } from './demo-error.ts';
import type { Cast, DemoNode } from './demo-node.ts';
import type { DemoReport } from './report.ts';
import type { SignedAppResult } from './result.ts';

const app = 'banner';
const picture = join(packageRoot(), 'docs/images/gossip-dark.png');

/** Undefined, after a sentence that says why, on a machine that cannot sign or trust a key. */
export async function runSignedApp(cast: Cast, report: DemoReport): Promise<SignedAppResult | undefined> {
  const { leader, second, third } = cast;
  const nodes = [leader, second, third];
  const { laptop } = laptopOf(cast);
  mkdirSync(join(laptop, 'apps'), { recursive: true, mode: 0o700 });
  const signer = await signAndTrust(cast).catch((error: Error) => {
    if (error instanceof Interrupted) throw error;
    report.why(`The demo skips its signed app: ${error.message.split('\n', 1)[0]}`);
    rmSync(laptop, { recursive: true, force: true });
    return null;
  });
  if (signer === null) return undefined;
  report.why(
    'An app can also come from the leader. A node runs it only if it trusts the key that signed it.',
  );
  report.told({ name: 'laptop' }, 'seedling-ctl apps sign apps/ --key key', '');
  report.told({ name: 'each node' }, 'seedling-ctl apps trust key.pub', '');
  await leader.run(['apply', join(laptop, 'params.json'), '--wait']);
  report.told(leader, 'seedling-ctl apply params.json --wait', '');
  const outputs: { [name: string]: string } = {};
  for (const node of nodes) {
    const output = await lastOutput(node);
    outputs[node.name] = output;
    report.told(node, '', output, app);
  }
  await showPoster(cast, report);
  return { app, signer, outputs };
}

/** The directory that stands for the signer's own machine, and the signing key in it. */
export function laptopOf({ leader }: Cast): { readonly laptop: string; readonly key: string } {
  const laptop = join(dirname(leader.dataDir), 'laptop');
  return { laptop, key: join(laptop, 'key') };
}

async function showPoster({ leader, second, third }: Cast, report: DemoReport): Promise<void> {
  report.why('A signed app can carry files. The members have fetched a picture through the grove.');
  for (const node of [second, third]) {
    if (!readFileSync(posterOf(node)).equals(readFileSync(picture)))
      throw new DemoError(`${node.name} has another picture than the signed one`);
    report.told(node, '', basename(posterOf(node)), 'poster');
  }
  report.why('The leader asks a member about that app, without a login.');
  const words = ['diagnose', 'poster', '--on', second.name];
  const { output } = await leader.run<{ readonly output: string }>(words);
  report.told(leader, `seedling-ctl ${words.join(' ')}`, '');
  report.told(second, '', output.trim(), 'poster');
}

function posterOf({ dataDir }: DemoNode): string {
  return `${dataDir}.png`;
}

/**
 * Writes and signs the definitions, has every node trust the key, and resolves with the key's fingerprint.
 */
async function signAndTrust(cast: Cast): Promise<string> {
  const { leader, second, third } = cast;
  const { laptop, key } = laptopOf(cast);
  makeKey(key);
  let signer = '';
  const signed = async (name: string, definition: object) => {
    const file = join(laptop, 'apps', `${name}.json`);
    writeFileSync(
      file,
      JSON.stringify({ ...definition, user: userInfo().username, confirm: false }, null, 2),
    );
    ({ signer } = await leader.run<{ readonly signer: string }>(['apps', 'sign', file, '--key', key]));
    return { kind: 'app', file: `apps/${name}.json` };
  };
  const banner = await signed(app, {
    app,
    params: [{ name: 'text' }],
    follow: { text: 'greeting' },
    on_change: ['/bin/sh', '-c', 'printf "* %s *" "$PARAM_TEXT"'],
  });
  copyFileSync(picture, join(laptop, 'apps/poster.png'));
  const members: { [name: string]: object } = {};
  // The members share this machine, so each needs a target, and thus a definition, of its own.
  for (const node of [second, third]) {
    const poster = await signed(node.name, {
      app: 'poster',
      render: [{ source: 'poster.png', target: posterOf(node) }],
      diagnose: ['/bin/sh', '-c', 'echo the picture has $(wc -c <"$0") bytes', posterOf(node)],
    });
    members[node.name] = { set: { 'app-poster': poster } };
  }
  writeFileSync(join(laptop, 'params.json'), JSON.stringify({ set: { [`app-${app}`]: banner }, members }));
  for (const node of [leader, second, third]) await node.run(['apps', 'trust', `${key}.pub`]);
  return signer;
}

function makeKey(file: string): void {
  try {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'demo', '-f', file], {
      stdio: 'pipe',
    });
  } catch (cause) {
    if (!isCode(cause, 'ENOENT')) throw cause;
    throw new DemoError('ssh-keygen is missing. It is in the package openssh-client.', { cause });
  }
}

async function lastOutput(node: DemoNode): Promise<string> {
  const [run] = (await node.run<ResultOf<'/apps/show'>>(['apps', 'show', app])).operations;
  if (run?.state !== 'succeeded') throw new DemoError(`${node.name} has not run the signed app`);
  return run.output ?? '';
}

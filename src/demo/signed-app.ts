/** The demo's signed app: signed with a new SSH key, published by the leader, and run by every node as the user of the demo. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { isCode } from '../files/index.ts';
import type { ResultOf } from '../operator/index.ts';
import { DemoError, Interrupted } from './demo-error.ts';
import type { Cast, DemoNode } from './demo-node.ts';
import type { Report } from './report.ts';
import type { SignedAppResult } from './result.ts';

const app = 'banner';

/** Undefined, after a sentence that says why, on a machine that cannot sign or trust a key. */
export async function runSignedApp(cast: Cast, report: Report): Promise<SignedAppResult | undefined> {
  const { leader, second, third } = cast;
  const nodes = [leader, second, third];
  // Stands for the signer's own machine.
  const laptop = join(dirname(leader.dataDir), 'laptop');
  const file = join(laptop, `${app}.json`);
  mkdirSync(laptop, { mode: 0o700 });
  try {
    const signer = await signAndTrust(cast, file).catch((error: Error) => {
      if (error instanceof Interrupted) throw error;
      report.why(`The demo skips its signed app: ${error.message.split('\n', 1)[0]}`);
      return null;
    });
    if (signer === null) return undefined;
    report.why(
      'An app can also come from the leader. A node runs it only if it trusts the key that signed it.',
    );
    report.told({ name: 'laptop' }, `seedling-ctl apps sign ${app}.json --key key`, '');
    report.told({ name: 'each node' }, 'seedling-ctl apps trust key.pub', '');
    const set = ['set', `app-${app}`, '--kind', 'app', '--wait', '--file'];
    await leader.run([...set, file]);
    report.told(leader, `seedling-ctl ${set.join(' ')} ${app}.json`, '');
    const outputs: { [name: string]: string } = {};
    for (const node of nodes) {
      const output = await lastOutput(node);
      outputs[node.name] = output;
      report.told(node, '', output, app);
    }
    return { app, signer, outputs };
  } finally {
    rmSync(laptop, { recursive: true, force: true });
  }
}

/** Writes and signs the definition, has every node trust the key, and resolves with the key's fingerprint. */
async function signAndTrust({ leader, second, third }: Cast, file: string): Promise<string> {
  const key = join(dirname(file), 'key');
  makeKey(key);
  const definition = {
    app,
    user: userInfo().username,
    params: [{ name: 'text' }],
    follow: { text: 'greeting' },
    on_change: ['/bin/sh', '-c', 'printf "* %s *" "$PARAM_TEXT"'],
    confirm: false,
  };
  writeFileSync(file, JSON.stringify(definition, null, 2));
  const { signer } = await leader.run<{ readonly signer: string }>(['apps', 'sign', file, '--key', key]);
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

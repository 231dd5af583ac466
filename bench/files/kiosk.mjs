/** An app that carries one directory, and groves whose sites run it. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FieldNode } from '../field/field-node.mjs';
import { listening, untilJoined } from '../field/groves.mjs';
import { fileOf } from '../lib/builds.mjs';
import { until } from '../lib/time.mjs';

export const limitMs = 900_000;
export const newFolder = () => mkdtempSync(join(tmpdir(), 'files-'));
export const rootOf = (build) => fileURLToPath(fileOf(build, '..'));

export class Kiosk {
  folder = newFolder();
  target = newFolder();
  source = join(this.folder, 'site');
  definition = join(this.folder, 'kiosk.yaml');
  key = join(this.folder, 'key');
  /** Words for `seedling-ctl`. The leader trusts no signer and runs no app, so the publish is forced. */
  commands = {
    trust: ['apps', 'trust', `${this.key}.pub`],
    sign: ['apps', 'sign', this.definition, '--key', this.key],
    upload: ['apps', 'upload', this.definition],
    set: ['set', 'app-kiosk', '--kind', 'app', '--file', this.definition, '--accept=holding'],
  };

  constructor() {
    mkdirSync(this.source);
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', this.key]);
    writeFileSync(
      this.definition,
      `app: kiosk\nuser: root\nconfirm: {command: ['true']}\nrender:\n  - {source: site/, target: ${this.target}/}\n`,
    );
  }

  /** Returns the file's random content. */
  write(name, bytes) {
    const content = randomBytes(bytes);
    writeFileSync(join(this.source, name), content);
    return content;
  }

  /** Resolves with the time of the publish. */
  async publish(leader) {
    await leader.ask(...this.commands.sign);
    const { seq } = await leader.ask(...this.commands.set);
    await until(() => leader.applied.has(seq), { limitMs, what: 'the leader logs its publish' });
    return leader.applied.get(seq);
  }

  /** Starts a site on each machine. Each sees its own folder, `placed`, at the app's target. */
  async startSites(leader, machines, flags = [], root = undefined, isProbed = false) {
    const env = { SEEDLING_APP_SIGNERS: join(this.folder, 'app-signers') };
    const sites = machines.map((machine) => {
      const placed = newFolder();
      const mounting = [
        'unshare',
        '--mount',
        'sh',
        '-c',
        'mount --bind "$0" "$1" && shift && exec "$@"',
        placed,
        this.target,
      ];
      const node = new FieldNode({ ...machine, enter: [...machine.enter, ...mounting] }, false, {
        root,
        env,
        isProbed,
      });
      return Object.assign(node, { placed });
    });
    await sites[0].ask(...this.commands.trust);
    await joinAll(leader, sites, flags);
    return sites;
  }
}

/** A node without signers. `root`: a built checkout. */
export function plainNode(machine, root, isProbed = false) {
  return new FieldNode(machine, false, {
    root,
    isProbed,
    env: { SEEDLING_APP_SIGNERS: join(newFolder(), 'app-signers') },
  });
}

export async function startLeader(machine, root, isProbed = false) {
  const leader = plainNode(machine, root, isProbed);
  await leader.start(listening);
  await leader.ask('grove', 'init');
  return leader;
}

export async function joinAll(leader, nodes, flags = []) {
  const { token } = await leader.ask('grove', 'token', 'create', '--uses', `${nodes.length}`);
  for (const node of nodes) await node.start([...listening, '--join', token, ...flags]);
  await untilJoined(nodes);
}

export const holds = (path, content) => existsSync(path) && content.equals(readFileSync(path));

/** Resolves with the time at which the file has this content, to 50 ms. */
export async function arrival(path, content) {
  await until(() => holds(path, content), { limitMs, what: `${path} has arrived` });
  return Date.now();
}

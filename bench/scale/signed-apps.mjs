/**
 * `node bench/scale/signed-apps.mjs OTHER`: the leader's processor time for a publish to 2,000 members with 20 signed apps, in this
 * build and in the built checkout OTHER. The two take turns, so that a busy machine slows both alike.
 */
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileOf, released } from '../lib/builds.mjs';
import { sleep } from '../lib/time.mjs';

const [membersCount, appsCount, rounds, warmUps] = [2_000, 20, 20, 5];
const numbers = Array.from({ length: appsCount }, (_, number) => number);

/** The app 0 also follows the label, so each member resolves it differently. */
const definition = (number, note) => `# ${note}
app: shop-${number}
user: root
params:
  - {name: port, required: true, pattern: '[0-9]+'}
  - {name: greeting, default_value: hello, pattern: '[a-z0-9 ]+'}
  - {name: site, default_value: here}
follow: {port: port-${number}, greeting: greeting${number === 0 ? ', site: member.label' : ''}}
render:
  - target: /etc/shop-${number}.conf
    template: "listen {{port}};\\nserver_name {{site | nginx}};\\nreturn 200 {{greeting | nginx}};\\n"
`;

const publishes = {
  'a value that no app follows': (round) => ({ name: 'unfollowed', value: `${round}` }),
  'a value of one app': (round) => ({ name: 'port-7', value: `${round}` }),
  'a value of an app that also follows the label': (round) => ({ name: 'port-0', value: `${round}` }),
  'a value of all 20 apps': (round) => ({ name: 'greeting', value: `hello ${round}` }),
  "a member's own value": (round) => ({ name: 'port-7', value: `${round}`, on: 'clinic-10' }),
  'a changed definition': (round, sign) => ({
    name: 'app-shop-7',
    kind: 'app',
    value: sign(definition(7, round)),
  }),
};

if (process.send === undefined) await compare(process.argv[2]);
else await serve(process.argv[2], process.argv[3]);

async function compare(other) {
  if (other === undefined) throw new Error('name a built checkout to compare with');
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-signed-'));
  const roots = [resolve(other), join(import.meta.dirname, '../..')];
  const leaders = roots.map((root, index) => fork(import.meta.filename, [root, join(directory, `${index}`)]));
  try {
    await Promise.all(leaders.map((leader) => once(leader, 'message')));
    process.stdout.write('| publish | other (ms) | this (ms) | ratio |\n| --- | --- | --- | --- |\n');
    for (const name of Object.keys(publishes)) {
      const times = [[], []];
      for (let round = 1; round <= warmUps + rounds; round += 1)
        for (const [index, leader] of leaders.entries()) {
          leader.send({ name, round });
          const [usedMs] = await once(leader, 'message');
          if (round > warmUps) times[index].push(usedMs);
        }
      const [before, now] = times.map((all) => all.sort((left, right) => left - right)[rounds / 2]);
      process.stdout.write(
        `| ${name} | ${before.toFixed(1)} | ${now.toFixed(1)} | ${(now / before).toFixed(2)} |\n`,
      );
    }
  } finally {
    await Promise.all(leaders.map((leader) => leader.kill() && once(leader, 'exit')));
    rmSync(directory, { recursive: true, force: true });
  }
}

/** A leader of the build at `root`, with a stored report of each member. It trusts no signer, so no app runs on this machine. */
async function serve(root, dataDir) {
  const load = (layer) => import(fileOf(root, `src/${layer}/index.js`));
  const [daemon, operator, protocol, store, transport] = await Promise.all(
    ['daemon', 'operator', 'protocol', 'store', 'transport'].map(load),
  );
  process.env.SEEDLING_APP_SIGNERS = `${dataDir}.no-signers`;
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', `${dataDir}.key`]);
  const sign = (input) =>
    input +
    execFileSync('ssh-keygen', ['-Y', 'sign', '-q', '-n', 'grove-app', '-f', `${dataDir}.key`], {
      input,
      stdio: 'pipe',
    });
  const start = () => daemon.startNode({ dataDir, listen: ['127.0.0.1:0'] });
  const actor = { kind: 'program', id: 'bench', display: 'bench' };
  const signers = Array.from({ length: membersCount - 1 }, () =>
    transport.createNodeSigner(transport.createEphemeralIdentity()),
  );
  const newcomers = signers.map(({ fingerprint: fp }, index) => ({
    fp,
    wanted: `clinic-${index}`,
    isNumbered: false,
  }));
  const set = numbers.flatMap((number) => [
    { name: `app-shop-${number}`, kind: 'app', value: sign(definition(number, 0)) },
    { name: `port-${number}`, kind: 'text', value: '80' },
  ]);
  const founder = await start();
  await founder.served.execute({ type: 'init', label: 'office' }, actor);
  for (const change of [
    { kind: 'enrol', newcomers },
    { kind: 'settings', set: [...set, { name: 'greeting', kind: 'text', value: 'hello' }] },
  ])
    valueIn(await founder.served.execute({ type: 'change', change, accept: ['holding'] }, actor));
  const { grove_id: groveId, current_seq: seq, payload_hash: hash } = founder.control.status();
  await founder.close();

  const facts = { seq, hash, lost: [], problems: [], apps: { followed: appsCount, waiting: 0, failing: 0 } };
  const follows = ['greeting', ...set.map(({ name }) => name)];
  const details = {
    program: released,
    boot: '1',
    hasSigners: true,
    conflicts: [],
    troubles: [],
    follows,
    takesSeconds: 0,
  };
  const [count, at] = [Date.now(), protocol.formatTimestamp(Date.now())];
  const opened = store.openStore({ directory: dataDir });
  opened.keepReports(
    signers.map((signer) => {
      const report = protocol.signReport(facts, { groveId, at, count }, signer, details);
      return { fingerprint: signer.fingerprint, report, heardAt: at, since: at };
    }),
  );
  opened.close();

  const { listening, fingerprint } = await start();
  const client = await operator.connectOperator({
    address: listening[0],
    fingerprint,
    identity: operator.readLocalOperatorKey(dataDir),
  });
  process.on('message', async ({ name, round }) => {
    const params = { kind: 'text', ...publishes[name](round, sign), accept: ['holding'] };
    const before = process.cpuUsage();
    valueIn(await client.request('/grove/params/set', params));
    const { user, system } = process.cpuUsage(before);
    // Work that follows the answer must not count for the next publish.
    await sleep(100);
    process.send((user + system) / 1_000);
  });
  process.send('ready');
}

function valueIn(verdict) {
  if (!verdict.ok) throw new Error(verdict.reason.message);
  return verdict.value;
}

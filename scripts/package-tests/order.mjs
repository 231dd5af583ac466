/**
 * The recipe for PostgreSQL and a client of it, which follow one password. The client logs in four times a
 * second and notes each outcome, so its own record says for how long it was locked out.
 */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { say, until } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { bootPair, readRecipe } from './recipes.mjs';

/** A lock-out that needs a person or a back-off lasts for minutes. */
const lockedSecondsMax = 60;

/** @param {string} release one that begins with `bad` cannot log in */
const records = (release) => `app: records
user: root
window: hours
${new PageBlocks('docs/deploying.md').take('for a database on the same machine')}
params: [{name: password, kind: password, required: true}]
follow: {password: db-password}
render:
  - target: /etc/default/records
    mode: "0600"
    template: "PGPASSWORD={{password | env}}\\nPGUSER=${release.startsWith('bad') ? 'nobody' : 'app'}\\nRELEASE=${release}\\n"
  - target: /usr/local/bin/records
    mode: "0755"
    template: |
      #!/bin/sh
      while sleep 0.25; do
        server=$(psql -XAtwq -h 127.0.0.1 -c 'SHOW cluster_name' app 2>/dev/null) && outcome=ok || outcome=failed
        echo "$(date +%s%3N) $RELEASE $outcome $server" | tee /run/records/last >>/var/log/logins
      done
  - target: /etc/systemd/system/records.service
    template: |
      [Service]
      EnvironmentFile=/etc/default/records
      RuntimeDirectory=records
      ExecStart=/usr/local/bin/records
restart: {unit: records.service}
confirm: {command: [grep, -q, ok, /run/records/last], for: 1s, within: 10s}
tell_leader: true
`;

/** @param {string} release one that begins with `bad` fails after the restart of the server */
const database = (release) =>
  readRecipe('postgresql.yaml')
    .replace('user: root\n', '$&window: hours\n')
    .replace("listen_addresses = '*'", `$&\n      cluster_name = '${release}'`)
    .replace('      systemctl restart postgresql\n', release.startsWith('bad') ? '$&      exit 1\n' : '$&');

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository
 */
export async function tryOrder(site, image, repository) {
  const { leader, member } = await bootPair(site, image);
  cpSync(repository, join(leader.root, 'var/www/html'), { recursive: true });
  member.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
  member.write('/var/log/logins', '');
  await leader.run(`ssh-keygen -q -t ed25519 -N '' -f signer`);
  await member.run(`seedling-ctl apps trust '${leader.read('signer.pub').trim()}'`);
  const committed = {
    postgresql: '1',
    records: '1',
    password: 'first-83kd02xq',
    town: 'Nelson',
    hours: 'always',
  };

  /** @param {Partial<typeof committed>} commit */
  async function job(commit, exitCode = 0, flags = '--wait --timeout 9m') {
    const { postgresql, records: client, password, town, hours } = Object.assign(committed, commit);
    leader.write('apps/postgresql.yaml', database(postgresql));
    leader.write('apps/records.yaml', records(client));
    leader.write('password.txt', password);
    const set = {
      town,
      hours,
      'db-clients': '192.0.2.0/24',
      'db-connections': '50',
      'db-password': { kind: 'password', file: 'password.txt' },
      'app-postgresql': { kind: 'app', file: 'apps/postgresql.yaml' },
      'app-records': { kind: 'app', file: 'apps/records.yaml' },
    };
    leader.write('settings.json', JSON.stringify({ groups: { sites: { members: [member.name], set } } }));
    const { status, output } = await leader.attempt(`seedling-ctl apps sign apps --key signer >/dev/null
      seedling-ctl apply settings.json --accept new-reader ${flags}`);
    assert.equal(status, exitCode, output);
    return output;
  }

  const logins = () =>
    member
      .read('/var/log/logins')
      .split('\n')
      .slice(0, -1)
      .map((line) => line.split(' '));

  /**
   * Runs the steps, waits for a login of this release of the client, and says for how long logins have
   * failed.
   *
   * @param {string} title @param {string} release @param {() => Promise<unknown>} steps
   */
  async function measure(title, release, steps) {
    const from = logins().length;
    await steps();
    const end = logins().length;
    await until(`release ${release} logs in`, async () =>
      logins()
        .slice(end)
        .some(([, running, outcome]) => running === release && outcome === 'ok'),
    );
    const lines = logins().slice(from);
    const failedMs = lines.map(([ms, , outcome], index) =>
      outcome === 'ok' ? 0 : Number(lines[index + 1]?.[0] ?? ms) - Number(ms),
    );
    const seconds = failedMs.reduce((sum, ms) => sum + ms, 0) / 1_000;
    assert.ok(seconds < lockedSecondsMax, `${title}: logins failed for ${seconds} s`);
    say(`${title}: logins failed for ${seconds.toFixed(1)} s`);
    return { seconds, releases: [...new Set(lines.map(([, running]) => running))] };
  }
  const serverTakes = (/** @type {string} */ password) =>
    member.run(`PGPASSWORD=${password} psql -XAtw -h 127.0.0.1 -U app -c 'SHOW cluster_name'`);
  const settle = () => leader.shows('seedling-ctl rollout', /All 2 members are up to date/);

  assert.equal((await measure('a new site', '1', () => job({}))).seconds, 0);
  await measure('a rotation', '1', () => job({ password: 'second-19xq77zz' }));
  assert.equal(await serverTakes(committed.password), '1');
  await measure('two releases with a new password', '2', () =>
    job({ postgresql: '2', records: '2', password: 'third-55ab01cd' }),
  );
  await measure("a client's bad release with a new password", '2', () =>
    job({ records: 'bad', password: 'fourth-77cd02ef' }, 4),
  );
  assert.equal(await serverTakes(committed.password), '2');
  await job({ records: '2' });

  const held = await measure('a rotation beside a held database', '2', async () => {
    await member.run('seedling-ctl apps hold postgresql');
    await job({ password: 'fifth-90ef13gh' }, 0, '');
    await leader.shows('seedling-ctl rollout', /records waits for postgresql/);
  });
  assert.equal(held.seconds, 0);
  await measure('the end of that hold', '2', async () => {
    await member.run('seedling-ctl apps resume postgresql');
    await settle();
  });
  assert.equal(await serverTakes(committed.password), '2');

  const before = { ...committed };
  let advice = '';
  const waiting = await measure("a database's bad release with a new password", '2', async () => {
    advice = await job({ postgresql: 'bad', records: '3', password: 'sixth-24gh68ij' }, 4);
    await leader.shows('seedling-ctl apps fleet records', /records waits for postgresql/);
    await member.shows('seedling-ctl apps show postgresql', /rolled-back|undone/);
  });
  assert.doesNotMatch(advice, /apps rollback/);
  const undone = await measure('the undo that was advised', '2', async () => {
    await leader.run(/seedling-ctl undo \d+/.exec(advice)?.[0] ?? assert.fail(advice));
    await settle();
  });
  assert.deepEqual([...waiting.releases, ...undone.releases], ['2', '2']);
  assert.equal(await serverTakes(before.password), '2');

  await job({ ...before, records: '4' });
  await measure('a rollback', '2', () => leader.run('seedling-ctl apps rollback records'));
  const next = await measure('the job after it', '2', async () => {
    assert.match(await job({ town: 'Picton' }, 1), /records was taken back on clinic-3/);
    await job({ records: '2' });
  });
  assert.deepEqual(next, { seconds: 0, releases: ['2'] });

  /** Deploys the database and then its client while their window is closed, and opens it. */
  async function deployIntoWindow(/** @type {string} */ postgresql, /** @type {string} */ client) {
    const farDay = await member.run(`LC_ALL=C date -d '3 days' +%a`);
    await job({ hours: `${farDay} 02:00-03:00` });
    await job({ postgresql }, 6);
    await job({ records: client }, 6);
    await job({ hours: 'always' }, 0, '');
  }
  /** What this release of the client has met: the releases of the server, and `failed`. */
  const metBy = (/** @type {string} */ release) => [
    ...new Set(
      logins().flatMap(([, running, outcome, server]) => (running === release ? server || outcome : [])),
    ),
  ];

  await measure('two deploys into one window', '5', async () => {
    await deployIntoWindow('5', '5');
    await settle();
  });
  assert.deepEqual(metBy('5'), ['5']);

  await measure("two deploys into one window, with a database's bad release", '5', async () => {
    await deployIntoWindow('bad-6', '6');
    await member.shows('seedling-ctl apps show postgresql', /rolled-back|undone/);
    await leader.shows('seedling-ctl rollout', /records waits for postgresql/);
  });
  await measure('the way back that a refused rollback names', '5', async () => {
    const { status, output } = await leader.attempt('seedling-ctl apps rollback postgresql');
    assert.equal(status, 1, output);
    assert.match(output, /--accept waiting-release/);
    await leader.run(/seedling-ctl revert \d+( app-[a-z]+){2}/.exec(output)?.[0] ?? assert.fail(output));
    await settle();
  });
  assert.deepEqual([metBy('6'), await serverTakes(committed.password)], [[], '5']);
}

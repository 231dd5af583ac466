/**
 * Apps on real nodes keep matching their definitions after changes to files, restarts of the node and a
 * change of the grove.
 */
import { execFile, spawn, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type Member, request, settled, show, startGrove } from './apps-support.ts';
import { canMount, mountSmallDisk } from './small-disk.ts';
import {
  createPlace,
  ctl,
  ctlProgram,
  type Daemon,
  daemonProgram,
  type Place,
  type Watch,
} from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

const read = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8') : null);
/** Each change of a file of an app is an event of the node. */
const holds = (watch: Watch, path: string, text: string) =>
  watch.until(async () => (read(path) === text ? true : null), `${path} with ${JSON.stringify(text)}`);

interface Mapping {
  readonly app: string;
  readonly state: string;
  readonly last_error: string | null;
}

// g[verify apps.compared] g[verify apps.diff] g[verify apps.preview]
it('one file and one command: the app is there, follows, and its file stays as it says', async () => {
  const [{ daemon, watch }] = (await startGrove(place, 'a')) as [Member];
  const [definition, template, target] = ['app.yaml', 'site.tpl', 'site.conf'].map((name) =>
    join(place.path, name),
  );
  if (definition === undefined || template === undefined || target === undefined) throw new Error('no paths');
  writeFileSync(template, 'server {{upstream}}\n');
  const write = (more = '') =>
    writeFileSync(
      definition,
      `app: web\nparams: [{name: upstream}, {name: token, kind: password}]\nfollow: {upstream: upstream}\nrender: [{target: ${target}, template_file: ${template}}]\n${more}`,
    );
  write();
  expect(await daemon.ask('apps', 'apply', definition)).toMatchObject({ created: true });
  expect(await daemon.ask('grove', 'mappings')).toMatchObject([{ state: 'pending' }]);
  await daemon.ask('grove', 'param', 'set', 'upstream', '192.0.2.1');
  await holds(watch, target, 'server 192.0.2.1\n');

  writeFileSync(template, '# two\nserver {{upstream}}\n');
  await holds(watch, target, '# two\nserver 192.0.2.1\n');
  await settled(watch, 'web');

  const rival = join(place.path, 'rival.yaml');
  writeFileSync(rival, `app: rival\nrender: [{target: ${target}, template: mine}]\n`);
  expect(await daemon.ctl('apps', 'apply', rival)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`${target} is written by the app web already`),
  });
  rmSync(rival);

  write('on_drift: report\n');
  const preview = await daemon.ask('apps', 'apply', definition, '--dry-run');
  expect(preview).toMatchObject({ created: false, changed: ['on_drift'], runs: [] });
  await daemon.ask('apps', 'param', 'set', 'web', 'token', 'pohutukawa');
  await daemon.ask('apps', 'apply', definition);
  await settled(watch, 'web');
  writeFileSync(target, 'by hand\n');
  const { stdout } = await daemon.ctl('apps', 'diff', 'web');
  expect(stdout).toContain(`${target} has another content\n  -by hand\n  +# two\n  +server 192.0.2.1\n`);
  await daemon.ask('apps', 'run', 'web');
  await holds(watch, target, '# two\nserver 192.0.2.1\n');
  const [copy] = (await daemon.ask('apps', 'overwritten', 'web')) as { name: string }[];
  expect(await daemon.ask('apps', 'overwritten', 'web', copy?.name ?? '')).toEqual({ text: 'by hand\n' });

  // As after a boot, when the file lay in memory.
  await daemon.stop();
  rmSync(target);
  write();
  const again = await place.start('a', { argv: ['--apps-dir', place.path] });
  const later = await place.follow(again);
  await holds(later, target, '# two\nserver 192.0.2.1\n');
  await settled(later, 'web');
});

// g[verify apps.compared] g[verify apps.one-owner] g[verify apps.left-file]
it('a file that cannot be written is a problem from the start, and one with a secret is private before it has any', async () => {
  const [{ daemon }] = (await startGrove(place, 'a')) as [Member];
  const [definition, target, link] = ['app.yaml', 'site.conf', 'link'].map((name) =>
    join(place.path, name),
  ) as [string, string, string];
  const apply = (app: string, ...render: readonly object[]) => {
    writeFileSync(definition, JSON.stringify({ app, params: [{ name: 'token', kind: 'password' }], render }));
    return daemon.ctl('apps', 'apply', definition);
  };
  const lastError = async (app: string) =>
    ((await daemon.ask('apps', 'show', app)) as { last_error: string | null }).last_error;
  await apply('folder', { target: place.path, template: 'x' });
  await expect.poll(() => lastError('folder')).toContain(`${place.path} `);
  await apply('lost', { target, template_file: join(place.path, 'no.tpl') });
  await expect.poll(() => lastError('lost')).toContain('no.tpl cannot be read');
  await daemon.ask('apps', 'remove', 'lost');

  symlinkSync(place.path, link);
  const twice = await apply(
    'twice',
    { target, template: 'x' },
    { target: join(link, 'site.conf'), template: 'y' },
  );
  expect([twice.exitCode, twice.stderr]).toEqual([1, expect.stringContaining('under another path')]);

  await apply('folder', { target: join(place.path, 'first'), template: 'x' });
  const moved = await apply('folder', { target: join(place.path, 'second'), template: 'x' });
  expect(moved.stderr).toContain(`${join(place.path, 'first')} belongs to folder no longer, and stays`);

  await apply('vault', { target, template: '{{#token}}{{token}}{{/token}}' });
  await expect.poll(() => existsSync(target)).toBe(true);
  expect(statSync(target).mode & 0o777).toBe(0o600);
});

it.runIf(canMount)(
  'a file that was handed into a container as a mount is written, and its mapping in sync',
  async () => {
    const [{ daemon, watch }] = (await startGrove(place, 'a')) as [Member];
    const [outside, target, definition] = ['outside', 'inside', 'app.yaml'].map((name) =>
      join(place.path, name),
    );
    if (outside === undefined || target === undefined || definition === undefined)
      throw new Error('no paths');
    for (const path of [outside, target]) writeFileSync(path, '');
    expect(spawnSync('mount', ['--bind', outside, target]).status).toBe(0);
    try {
      await daemon.ask('grove', 'param', 'set', 'greeting', 'kia ora');
      const text = `app: sign\nparams: [{name: text}]\nfollow: {text: greeting}\nrender: [{target: ${target}, template: "{{text}}"}]\n`;
      writeFileSync(definition, text);
      await daemon.ask('apps', 'apply', definition);
      await settled(watch, 'sign');
      expect(read(outside)).toBe('kia ora');
    } finally {
      spawnSync('umount', [target]);
    }
  },
);

// g[verify actuation.problems] g[verify actuation.full-disk]
it.runIf(canMount)(
  'a file that does not fit the disk stays whole, is a problem with its cause, and is written when there is room',
  async () => {
    const disks = [
      mountSmallDisk(place.directory('etc'), 64),
      mountSmallDisk(place.directory('b'), 4_096),
    ] as const;
    const [etc, data] = disks;
    try {
      const [leader, member] = (await startGrove(place, 'a', 'b')) as [Member, Member];
      const [definition, target] = [join(place.path, 'app.yaml'), join(place.directory('etc'), 'motd')];
      writeFileSync(
        definition,
        `app: motd\nparams: [{name: text}]\nfollow: {text: greeting}\nrender: [{target: ${target}, template: "{{text}}"}]\n`,
      );
      await leader.daemon.ask('grove', 'param', 'set', 'greeting', 'kia ora');
      await member.daemon.ask('apps', 'apply', definition);
      await settled(member.watch, 'motd');

      const long = 'kia ora koutou '.repeat(1_000);
      etc.fill();
      await leader.daemon.ask('grove', 'param', 'set', 'greeting', long);
      await member.watch.event(
        ({ type, outcome }) => type === 'OperationFinished' && outcome === 'failed',
        'a try without room',
      );
      expect(read(target)).toBe('kia ora');
      await expect
        .poll(() => member.daemon.ask('grove', 'mappings'))
        .toMatchObject([
          {
            state: 'failed',
            last_error: expect.stringContaining(`${target} cannot be written: the disk is full`),
          },
        ]);
      etc.empty();
      await member.daemon.ask('apps', 'retry', 'motd');
      await holds(member.watch, target, long);

      // Fills the node's own disk. The node keeps its state and continues when there is room.
      data.fill();
      // The database's log is overwritten from its start, so some writes still fit.
      let newest = '';
      let round = 0;
      const publishAndLook = async () => {
        round += 1;
        newest = `haere mai ${round} `.repeat(1_500);
        await request(leader.watch, '/grove/params/set', { name: 'greeting', kind: 'text', value: newest });
        return JSON.stringify(await request(member.watch, '/grove/status'));
      };
      await expect.poll(publishAndLook).toContain('disk');
      await publishAndLook();
      expect(read(target)).not.toBe(newest);
      data.empty();
      await holds(member.watch, target, newest);
    } finally {
      for (const disk of disks) disk.unmount();
    }
  },
);

// g[verify actuation.own-restart]
it('an app that restarts its own node does so once, and a command reaches the node that runs it', async () => {
  const [programs, restarts] = [place.directory('programs'), join(place.path, 'restarts')];
  mkdirSync(programs);
  // Stands in for systemd: the unit is stopped, and started again by whoever looks after it.
  const script = `#!/bin/sh\ntest $1 != show || exit 0\necho once >> ${restarts}\nkill $(cat ${place.path}/pid)\nsleep 9\n`;
  writeFileSync(join(programs, 'systemctl'), script, { mode: 0o755 });
  const env = { PATH: `${programs}:${process.env.PATH}` };
  const start = async (): Promise<Daemon> => {
    const daemon = await place.start('a', { env });
    writeFileSync(join(place.path, 'pid'), String(daemon.process.pid));
    return daemon;
  };
  const first = await start();
  await first.ask('grove', 'init', '--label', 'a');
  await first.ask('grove', 'param', 'set', 'level', 'info');
  const definition = join(place.path, 'agent.yaml');
  writeFileSync(
    definition,
    `app: agent\nparams: [{name: level}]\nfollow: {level: level}\nrestart: {unit: seedlingd.service}\non_change: [${process.execPath}, ${ctlProgram}, --json, ping]\n`,
  );
  await first.ask('apps', 'apply', definition);
  await first.exited;
  const again = await start();
  const watch = await place.follow(again);
  const { operations } = await settled(watch, 'agent');
  expect(operations.map(({ state }) => state)).toEqual(['succeeded']);
  await request(watch, '/apps/run', { app: 'agent' });
  await again.exited;
  const third = await start();
  expect(readFileSync(restarts, 'utf8')).toBe('once\nonce\n');

  const own = {
    app: 'asks',
    on_change: [process.execPath, ctlProgram, '--json', 'grove', 'status'],
    params: [{ name: 'text' }],
  };
  const last = await place.follow(third);
  await request(last, '/apps/create', own);
  await request(last, '/apps/params/set', { app: 'asks', name: 'text', value: 'x' });
  const printed = await last.until(async () => {
    const { operations: runs, state } = await show(last, 'asks');
    return state === 'operating' ? null : (runs[0]?.output ?? null);
  }, 'the answer');
  expect(printed).toContain(third.fingerprint);
});

// g[verify actuation.own-restart]
it('a restart of the node by an app counts as done when the command ends before the node hears of its stop', async () => {
  const [programs, asked] = [place.directory('programs'), join(place.path, 'asked')];
  mkdirSync(programs);
  writeFileSync(join(programs, 'systemctl'), `#!/bin/sh\necho $$ >> ${asked}\nkill $$\n`, { mode: 0o755 });
  const env = { PATH: `${programs}:${process.env.PATH}` };
  const first = await place.start('a', { env });
  await first.ask(
    'apps',
    'create',
    'agent',
    '--param',
    'level',
    '--on-change',
    'systemctl restart seedlingd',
  );
  await first.ask('apps', 'param', 'set', 'agent', 'level', 'debug');
  const isGone = () => existsSync(asked) && !existsSync(`/proc/${readFileSync(asked, 'utf8').trim()}`);
  await expect.poll(isGone, { interval: 10 }).toBe(true);
  await first.stop();
  const watch = await place.follow(await place.start('a', { env }));
  expect(await show(watch, 'agent')).toMatchObject({ state: 'idle', operations: [{ state: 'succeeded' }] });
});

// g[verify actuation.own-restart]
it.each(['systemctl restart seedlingd', 'a script of its own'])(
  '%s, run by an app, restarts the node once',
  async (named) => {
    const [programs, restarts] = [place.directory('programs'), join(place.path, 'restarts')];
    mkdirSync(programs);
    // As systemd does: the node is told to stop, then what runs in its control group.
    const script = `#!/bin/sh\necho once >> ${restarts}\nkill $(cat ${place.path}/pid) $PPID\nkill $$\n`;
    writeFileSync(join(programs, 'systemctl'), script, { mode: 0o755 });
    const env = { PATH: `${programs}:${process.env.PATH}` };
    const first = await place.start('a', { env });
    writeFileSync(join(place.path, 'pid'), String(first.process.pid));
    const own = join(programs, 'restart-all');
    writeFileSync(own, '#!/bin/sh\nset -e\nsystemctl restart seedlingd\n', { mode: 0o755 });
    const command = ['--on-change', named.startsWith('systemctl') ? named : own];
    await first.ask('apps', 'create', 'agent', '--param', 'level', ...command);
    await first.ask('apps', 'param', 'set', 'agent', 'level', 'debug');
    await first.exited;
    const watch = await place.follow(await place.start('a', { env }));
    expect(await show(watch, 'agent')).toMatchObject({ state: 'idle', operations: [{ state: 'succeeded' }] });
    expect(readFileSync(restarts, 'utf8')).toBe('once\n');
  },
);

// g[verify apps.unit]
it.runIf(spawnSync('unshare', ['--mount', 'true']).status === 0)(
  'a unit that is stopped when the node starts is started, and shown before that',
  async () => {
    const [programs, restarts] = [place.directory('programs'), join(place.path, 'restarts')];
    mkdirSync(programs);
    // Stands in for systemd, which keeps a link for each active unit: in a /run of the node's own.
    const link = '/run/systemd/units/invocation:web.service';
    const script = `#!/bin/sh\ncase "$*" in *show*) echo Type=simple; echo ActiveState=inactive ;; *) echo once >> ${restarts}; ln -sfn 0123 ${link} ;; esac\n`;
    writeFileSync(join(programs, 'systemctl'), script, { mode: 0o755 });
    const ownRun = 'mount -t tmpfs none /run && mkdir -p /run/systemd/units && exec "$@"';
    const options = {
      env: { PATH: `${programs}:${process.env.PATH}` },
      through: ['unshare', '--mount', 'sh', '-c', ownRun, 'sh'],
    };
    const first = await place.start('a', options);
    const watch = await place.follow(first);
    const definition = { app: 'web', params: [{ name: 'port' }], restart: { unit: 'web' } };
    await request(watch, '/apps/create', definition);
    await request(watch, '/apps/params/set', { app: 'web', name: 'port', value: '80' });
    await watch.event(({ type }) => type === 'OperationFinished', 'the restart of the unit');
    expect((await first.ctl('apps', 'diff', 'web')).stdout).toBe('web is as it is declared\n');
    rmSync(`/proc/${first.process.pid}/root${link}`);
    expect((await first.ctl('apps', 'diff', 'web')).stdout).toBe(
      'web.service does not run\nwould run: systemctl restart web\n',
    );
    expect(readFileSync(restarts, 'utf8')).toBe('once\n');
    await first.stop();
    await place.start('a', options);
    // The unit may be started before a reader of events is connected.
    await expect.poll(() => readFileSync(restarts, 'utf8')).toBe('once\nonce\n');
  },
);

// g[verify mapping.leave]
it('leaving the grove and joining again keeps what an app follows; a failed command has its output at hand', async () => {
  const [leader, member] = (await startGrove(place, 'a', 'b')) as [Member, Member];
  await leader.daemon.ask('grove', 'param', 'set', 'greeting', 'first');
  const flag = join(place.path, 'fixed');
  const definition = join(place.path, 'sign.yaml');
  const script = `echo "cannot hang the sign: $NEW_VALUE"; test -e ${flag}`;
  writeFileSync(
    definition,
    `app: sign\nparams: [{name: text}]\nfollow: {text: greeting}\non_change: [sh, -c, ${JSON.stringify(script)}]\n`,
  );
  await member.daemon.ask('apps', 'apply', definition);
  await member.watch.event((event) => event.type === 'OperationFinished', 'the end of a command');
  await expect
    .poll(async () => (await member.daemon.ctl('apps', 'show', 'sign')).stdout)
    .toMatch(/\n {2}cannot hang the sign: first\n/);
  await expect
    .poll(async () => (await member.daemon.ctl('apps', 'logs', 'sign')).stdout)
    .toMatch(/^\S+Z on_change failed: on_change exited with 1\n {2}cannot hang the sign: first\n/);
  expect(await member.daemon.ask('apps', 'logs', 'sign')).toContainEqual({
    started_at: expect.any(String),
    kind: 'on_change',
    state: 'failed',
    detail: 'on_change exited with 1',
    output: 'cannot hang the sign: first\n',
  });
  // The node also retries by itself, and refuses `retry` during such a try.
  await expect.poll(() => member.daemon.ask('apps', 'retry', 'sign')).toMatchObject({ schedule: 'accepted' });
  writeFileSync(flag, '');
  await settled(member.watch, 'sign');

  await member.daemon.ask('grove', 'leave');
  await leader.daemon.ask('grove', 'param', 'set', 'greeting', 'second');
  await leader.daemon.ask('grove', 'revoke', member.daemon.fingerprint);
  const invited = await leader.daemon.ask('grove', 'invite', member.daemon.fingerprint, 'b-again');
  await member.daemon.ask('grove', 'join', (invited as { invite: string }).invite);
  await member.watch.until(async () => {
    const { params } = await show(member.watch, 'sign');
    return params[0]?.value === 'second' ? true : null;
  }, 'the newest value');
});

it('a directory of definitions is applied at the start, and a half-written one leaves its app as it is', async () => {
  const apps = place.directory('apps');
  mkdirSync(apps);
  const target = join(place.path, 'motd');
  const good = `app: motd\nrender: [{target: ${target}, template: "kia ora\\n"}]\n`;
  writeFileSync(join(apps, 'motd.yaml'), good);
  const first = await place.start('a', { argv: ['--apps-dir', apps] });
  await holds(await place.follow(first), target, 'kia ora\n');
  await first.stop();
  writeFileSync(join(apps, 'motd.yaml'), `${good}on_change: [tru`);
  rmSync(target);
  const again = await place.start('a', { argv: ['--apps-dir', apps] });
  const watch = await place.follow(again);
  await holds(watch, target, 'kia ora\n');
  await expect
    .poll(async () => JSON.stringify(await request(watch, '/grove/status')))
    .toContain('definition-refused');
  const { problems } = (await request(watch, '/grove/status')) as {
    problems: { code: string; message: string }[];
  };
  const [problem] = problems.filter(({ code }) => code === 'definition-refused');
  expect(problem?.message).toContain(`${join(apps, 'motd.yaml')} was not applied`);
  expect(problem?.message).toMatch(/line 3:16: file /);
});

const asProcessOne = ['--pid', '--fork', '--mount-proc'];
const canBeProcessOne = spawnSync('unshare', [...asProcessOne, 'true']).status === 0;

it.runIf(canBeProcessOne)('an embedded node leaves the children of process 1 to its program', async () => {
  const program = join(import.meta.dirname, 'programs/host-with-child.mjs');
  const words = [process.execPath, program, join(daemonProgram, '../index.js'), place.directory('a')];
  const { stdout } = await promisify(execFile)('unshare', [...asProcessOne, ...words], { timeout: 60_000 });
  expect(JSON.parse(stdout)).toEqual({ pid: 1, childEnd: [0, null] });
});

it.runIf(canBeProcessOne)(
  'a node that is process 1 collects what its commands leave behind, and tells it when it stops',
  async () => {
    const directory = place.directory('a');
    const words = [...asProcessOne, process.execPath, daemonProgram, '--data-dir', directory];
    const outer = spawn('unshare', [...words, '--listen', '127.0.0.1:0'], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const exited = new Promise((resolve) => outer.once('close', resolve));
    try {
      await new Promise((resolve) => outer.stdout.once('data', resolve));
      const ask = async (...argv: readonly string[]) => {
        const { exitCode, stderr } = await ctl(['--data-dir', directory, '--json', ...argv]);
        expect([exitCode, stderr]).toEqual([0, '']);
      };
      const [reported, node] = [
        join(place.path, 'told'),
        readFileSync(`/proc/${outer.pid}/task/${outer.pid}/children`, 'utf8').trim(),
      ];
      const daemon = `trap 'echo asked to stop > ${reported}; exit' TERM; touch ${reported}.ready; while :; do sleep 0.1; done`;
      const script = `(sleep 0.01 &) ; setsid sh -c ${JSON.stringify(daemon)} >/dev/null 2>&1 &`;
      await ask(
        'apps',
        'create',
        'sign',
        '--param',
        'text',
        '--on-change',
        `sh -c '${script.replaceAll("'", `'"'"'`)}'`,
      );
      await ask('apps', 'param', 'set', 'sign', 'text', 'x');
      const children = () =>
        readFileSync(`/proc/${node}/task/${node}/children`, 'utf8')
          .split(' ')
          .filter((pid) => pid !== '')
          .map((pid) => (read(`/proc/${pid}/stat`) ?? ' ) gone').replace(/^.*\) /s, '').slice(0, 1));
      await expect.poll(() => existsSync(`${reported}.ready`)).toBe(true);
      await expect.poll(children).toEqual(['S']);
      process.kill(Number(node), 'SIGTERM');
      await exited;
      expect(read(reported)).toBe('asked to stop\n');
    } finally {
      outer.kill('SIGKILL');
      await exited;
    }
  },
);

// g[verify store.migrations] g[verify apps.one-owner]
it('a node of the released version goes on with its apps, its secrets, and two that write one file', async () => {
  const released = join(import.meta.dirname, '../released/format-3');
  const directory = place.directory('a');
  mkdirSync(directory, { mode: 0o700 });
  writeFileSync(join(directory, 'grove.db'), gunzipSync(readFileSync(join(released, 'grove.db.gz'))), {
    mode: 0o600,
  });
  for (const name of ['apps.key', 'oi.key']) {
    copyFileSync(join(released, name), join(directory, name));
    spawnSync('chmod', ['600', join(directory, name)]);
  }
  const daemon = await place.start('a');
  const watch = await place.follow(daemon);
  const states = async () => {
    const rows = (await request(watch, '/grove/mappings')) as unknown as readonly Mapping[];
    return rows.map(({ app, state }) => [app, state]);
  };
  await expect.poll(states).toEqual([
    ['broken', 'failed'],
    ['sign', 'in-sync'],
    ['site', 'in-sync'],
  ]);
  expect(await show(watch, 'late')).toMatchObject({ state: 'not-installed' });
  const { problems } = (await request(watch, '/grove/status')) as {
    problems: { code: string; message: string }[];
  };
  expect(problems.find(({ code }) => code === 'file-shared')?.message).toContain('other and site');
  const token = { app: 'site', name: 'token', value: 'rata' };
  expect(await request(watch, '/apps/params/set', token)).toMatchObject({ generation: 4 });
});

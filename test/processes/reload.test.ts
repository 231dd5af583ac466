/** `seedling-ctl reload` with a real node and its config file. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createPlace, type Daemon, type Place } from './support.ts';

describe('a running node whose config file was edited', () => {
  let place: Place;
  let node: Daemon;
  let apps: string;
  let configFile: string;
  const configure = (...lines: readonly string[]) => writeFileSync(configFile, `${lines.join('\n')}\n`);
  const unchanged = { applied: [], after_restart: [], apps: [], refused: [], warnings: [] };

  beforeEach(async () => {
    place = createPlace();
    apps = place.directory('apps');
    mkdirSync(apps);
    mkdirSync(place.directory('a'), { mode: 0o700 });
    configFile = join(place.directory('a'), 'seedling.yaml');
    configure('log_level: warn');
    node = await place.start('a');
  });
  afterEach(() => place.clear());

  // i[verify server.reload]
  it('changes its log level at once, and names the settings that wait for a restart', async () => {
    expect(await node.ask('reload')).toEqual(unchanged);
    expect(node.log().map(({ level }) => level)).not.toContain(30);

    configure('log_level: info', 'advertise: 192.0.2.7:7891');
    const first = { ...unchanged, applied: ['log_level'], after_restart: ['advertise'] };
    expect(await node.ask('reload')).toEqual(first);
    expect(await node.ask('reload')).toEqual({ ...unchanged, after_restart: ['advertise'] });
    await node.stop();
    expect(node.log().map(({ msg }) => msg)).toContain('the configuration was read again');
  });

  it('applies the definitions of its apps again, and says which one has a mistake', async () => {
    configure(`apps_dir: ${apps}`, 'log_level: warn');
    writeFileSync(join(apps, 'time.yaml'), 'app: time\nparams:\n  - name: servers\n');
    expect(await node.ask('reload')).toEqual({ ...unchanged, applied: ['apps_dir'], apps: ['time'] });

    const broken = join(apps, 'web.yaml');
    writeFileSync(broken, 'app: web\nparms: []\n');
    const answer = await node.ask('reload');
    expect(answer).toMatchObject({ applied: [], apps: ['time'], refused: [expect.stringContaining(broken)] });
    const problem = { code: 'definition-refused', message: expect.stringContaining(broken) };
    expect(await node.ask('grove', 'status')).toMatchObject({
      problems: expect.arrayContaining([expect.objectContaining(problem)]),
    });

    writeFileSync(broken, 'app: web\n');
    expect(await node.ask('reload')).toEqual({ ...unchanged, apps: ['time', 'web'] });
    expect(JSON.stringify(await node.ask('grove', 'status'))).not.toContain('definition-refused');
  });

  it('refuses a file with a mistake, names file, line and setting, and keeps what it had', async () => {
    configure('log_level: info', 'announce_first_bytes: many');
    const refused = await node.ctl('reload');
    expect(refused).toMatchObject({ exitCode: 1, stdout: '' });
    expect(refused.stderr).toContain(`${configFile}:2`);
    expect(refused.stderr).toContain('announce_first_bytes');
    expect(refused.stderr).toContain('keeps the options that it had');

    configure('log_level: warn');
    expect(await node.ask('reload')).toEqual(unchanged);
  });

  it('is told in words what changed', async () => {
    expect((await node.ctl('reload')).stdout).toBe('no option has changed\n');
    configure('log_level: info', 'tcp: false');
    const { stdout } = await node.ctl('reload');
    expect(stdout).toBe('in force now: log_level\nafter a restart of the node: tcp\n');
  });
});

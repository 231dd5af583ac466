/**
 * The procedures of `docs/operating/network.md` and its reference, run as they stand on real nodes. The
 * leader and two sites are behind NATs of their own, one site is off during each procedure, and no command
 * runs on a site.
 */
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { canSeparate, layInternet, type Machine } from '../namespaces.ts';
import { createPlace, ctlProgram, type Daemon } from '../support.ts';

type Name = 'office' | 'hub' | 'new' | 'on' | 'off';

const manual = ['operating', 'reference']
  .map((folder) => readFileSync(new URL(`../../../docs/${folder}/network.md`, import.meta.url), 'utf8'))
  .join('');
const hubName = 'hub.example.org';
const listen = ['--listen', '[::]:7891'];
const asHub = [...listen, '--advertise', `${hubName}:7891`];
const inTwoMinutes = (check: () => unknown) => vi.waitFor(check, { timeout: 120_000, interval: 500 });

async function starWithOneSiteOff() {
  const place = createPlace();
  const internet = await layInternet();
  onTestFinished(async () => {
    await place.clear();
    internet.close();
  });
  const machines: Record<Name, Machine> = {
    hub: await internet.inPublic(),
    new: await internet.inPublic(),
    office: await internet.behindNat(),
    on: await internet.behindNat(),
    off: await internet.behindNat(),
  };
  const [hosts, backup] = [place.directory('hosts'), place.directory('hub.backup')];
  const withHosts = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', hosts];
  const pointNameTo = (name: Name) => writeFileSync(hosts, `${machines[name].ip} ${hubName}\n`);
  const running: Partial<Record<Name, Daemon>> = {};
  const stop = (name: Name) => running[name]?.stop();
  const start = async (name: Name, argv: readonly string[] = listen) => {
    const through = [...machines[name].enter, ...withHosts];
    running[name] = await place.start(name, { listen: [], argv, through });
    return running[name];
  };
  const ctl = async (name: Name, ...words: readonly string[]) => {
    const [program = '', ...args] = [...machines[name].enter, process.execPath, ctlProgram];
    return (await promisify(execFile)(program, [...args, '--data-dir', place.directory(name), ...words]))
      .stdout;
  };
  const ask = async (...words: readonly string[]) => JSON.parse(await ctl('office', '--json', ...words));

  /**
   * Runs the lines `MACHINE$ COMMAND` under a heading, with what the command before printed in place of the
   * capitals.
   */
  const follow = async (heading: string) => {
    const block = manual.split(`## ${heading}\n`)[1]?.split('```')[1] ?? '';
    let printed = '';
    for (const [, name, line = ''] of block.matchAll(/^(\w+)\$ (.*)$/gm)) {
      const values: Record<string, string | undefined> = {
        BACKUP: backup,
        FINGERPRINT: /\b[0-9a-f]{64}\b/.exec(printed)?.[0],
        INVITE: /grove1:\S+/.exec(printed)?.[0],
      };
      const [program, ...words] = line.split(' ').map((word) => values[word] ?? word.replaceAll("'", ''));
      if (program === 'seedlingd') await start(name as Name, words);
      else printed = await ctl(name as Name, ...words);
    }
  };
  const expectAllLinked = async (value: string) => {
    const { seq } = await ask('set', 'greeting', value, '--accept=holding');
    const hasReported = (label: string) => expect.objectContaining({ label, seq, state: 'up-to-date' });
    const all = expect.arrayContaining(['hub', 'site-1', 'site-2'].map(hasReported));
    const rollout = async () =>
      JSON.parse(await ctl('office', '--json', 'grove', 'rollout').catch(({ stdout }) => stdout));
    await vi.waitFor(async () => expect((await rollout()).members).toEqual(all), {
      timeout: 120_000,
      interval: 4_000,
    });
  };

  pointNameTo('hub');
  const [hub] = await Promise.all([start('hub', asHub), start('office')]);
  await ask('grove', 'init', '--label', 'office');
  await ctl(
    'hub',
    'grove',
    'join',
    (await ask('grove', 'invite', hub.fingerprint, 'hub', '--at', `${hubName}:7891`)).invite,
  );
  const { token } = await ask('grove', 'token', 'create', '--uses', '2', '--label-prefix', 'site-');
  await Promise.all([
    start('on', [...listen, '--join', token, '--no-quic']),
    start('off', [...listen, '--join', token]),
  ]);
  await inTwoMinutes(async () => expect(await ask('grove', 'members')).toHaveLength(4));
  await expectAllLinked('before');
  await running.off?.stop('SIGKILL');

  const expectSitesBack = async () => {
    await start('off');
    await expectAllLinked('after');
  };
  return { place, backup, running, start, stop, ctl, pointNameTo, follow, expectSitesBack };
}

describe.runIf(canSeparate())('all sites come back to a hub', { timeout: 400_000 }, () => {
  it('that is rebuilt, and runs empty before its backup is restored', async () => {
    const star = await starWithOneSiteOff();
    await star.ctl('hub', 'backup', star.backup);
    await star.stop('hub');
    rmSync(star.place.directory('hub'), { recursive: true });
    const empty = await star.start('hub', asHub);
    await inTwoMinutes(() => expect(empty.stderr.join()).toContain(star.running.on?.fingerprint));
    await star.stop('hub');
    await star.follow('Rebuilt');
    await star.expectSitesBack();
  });

  it.each(['Moved', 'The hub has no backup'])('by the procedure "%s"', async (heading) => {
    const star = await starWithOneSiteOff();
    await star.stop('hub');
    star.pointNameTo('new');
    await star.follow(heading);
    await star.expectSitesBack();
  });

  // g[verify removal.last-hub]
  it('that is revoked by force and invited again, also a site that restarts in between', async () => {
    const star = await starWithOneSiteOff();
    await expect(star.ctl('office', 'grove', 'revoke', 'hub')).rejects.toThrow(
      /site-\d, site-\d.*--accept last-hub/s,
    );
    await star.ctl('office', 'grove', 'revoke', 'hub', '--accept', 'last-hub');
    await inTwoMinutes(() => expect(star.running.on?.stderr.join()).toContain('member-revoked'));
    await star.stop('on');
    await star.start('on');
    await star.follow('You revoke a hub');
    await star.expectSitesBack();
  });
});

/** `retry`, `set` of an undone value, and whom a change concerns, on whole nodes through the command line. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readFleet } from '../../src/deploy/operate/fleet/read-fleet.ts';
import { listApps } from '../../src/deploy/operate/local/app-views.ts';
import { temporaryDirectory } from '../cli/ctl.ts';
import { codesOf, groveOf, type OperatedNode, operatedNode, payloadOf } from './secret-nodes.ts';

/** A leader, and a site that has undone the release `new`, whose command fails until `fix` is called. */
async function undoneOnSite() {
  const [leader, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const pathOf = (name: string) => join(site.dataDir, name);
  const script = `[ "$PARAM_RELEASE" = old ] || { printf x >> ${pathOf('tries')}; test ! -e ${pathOf('down')}; }`;
  const definition = {
    app: 'web',
    params: [{ name: 'release', required: true }],
    follow: { release: 'release' },
    on_change: ['/bin/sh', '-c', script],
    confirm: { command: ['true'], for: '0s' },
  };
  writeFileSync(pathOf('web.json'), JSON.stringify(definition));
  writeFileSync(pathOf('down'), '');
  await site.run('apps', 'apply', pathOf('web.json'));
  await leader.run('set', 'release', 'old', '--wait');
  const failed = await leader.attempt('set', 'release', 'new', '--wait');
  expect(failed.exitCode).toBe(4);
  const tries = () => readFileSync(pathOf('tries')).length;
  return { leader, site, failed, tries, fix: () => rmSync(pathOf('down')) };
}

describe('a value that a member has undone', () => {
  // g[verify retry.wait]
  it('is tried again by retry, whose wait ends with the result of that try', async () => {
    const { leader, failed, tries, fix } = await undoneOnSite();
    expect(failed.stdout).toContain('1 member follows release, 1 has no app that does');
    expect(failed.stdout).toContain('seedling-ctl retry web --on ');
    const { seq } = payloadOf(leader);
    expect((await leader.attempt('retry', '--on', 'nowhere')).exitCode).toBe(1);
    expect([(await leader.attempt('retry', '--wait')).exitCode, tries()]).toEqual([4, 2]);
    fix();
    expect(await leader.run('retry', 'web', '--on', 'site', '--wait')).toContain('asked to try again: site');
    expect(tries()).toBe(3);
    expect(await leader.run('history', '--limit', '1')).toContain('retry of web on site');
    expect(await leader.json('undo', '--dry-run')).toMatchObject({ undone: seq });
  });

  it('is tried again by set, and not by an unchanged apply or a dry run', async () => {
    const { leader, tries, fix } = await undoneOnSite();
    const { seq } = payloadOf(leader);
    fix();
    writeFileSync(join(leader.dataDir, 'settings.yaml'), 'release: new\n');
    await leader.run('grove', 'apply', join(leader.dataDir, 'settings.yaml'));
    expect(await leader.run('set', 'release', 'new', '--dry-run')).toContain('try this value again: site');
    expect(payloadOf(leader).seq).toBe(seq);
    for (const _ of ['retried', 'unchanged']) await leader.run('set', 'release', 'new', '--wait');
    expect([payloadOf(leader).seq, tries()]).toEqual([seq + 1, 2]);
  });

  it('is tried again by a set that makes it the own value of the member', async () => {
    const { leader, tries, fix } = await undoneOnSite();
    fix();
    await leader.run('set', 'release', 'new', '--on', 'site', '--wait');
    expect(tries()).toBe(2);
  });
});

it('a retry reads a refused definition again, and leaves the edit of an applied one for a reload', async () => {
  const { path: appsDir, remove } = temporaryDirectory();
  onTestFinished(remove);
  const write = (app: string, field: string) =>
    writeFileSync(join(appsDir, `${app}.json`), JSON.stringify({ app, [field]: ['true'] }));
  write('clock', 'on_change');
  write('web', 'on_chnage');
  const node = await operatedNode({ appsDir });
  await node.run('init', '--label', 'office');
  await expect.poll(() => codesOf(node)).toContain('definition-refused');
  write('clock', 'half_edited');
  write('web', 'on_change');
  await node.run('retry');
  await expect.poll(() => listApps(node.served).length).toBe(2);
  await expect.poll(() => codesOf(node)).not.toContain('definition-refused');
});

// g[verify report.refused-file]
it('the leader learns where a refused definition is wrong, and its text only with tell_leader', async () => {
  const { path: appsDir, remove } = temporaryDirectory();
  onTestFinished(remove);
  const write = (app: string, text: string) =>
    writeFileSync(join(appsDir, `${app}.yaml`), `app: ${app}\n${text}\n`);
  write('syntax', 'params:\n  - name: token\n    secret: true\n    default_value: @Kereru');
  write('shell', 'on_change: mysql -pKereru');
  write('telling', 'on_change: mysql -pTakahe\ntell_leader: true');
  const node = await operatedNode({ appsDir });
  await node.run('init', '--label', 'office');
  const reasonOf = async (app: string) =>
    JSON.stringify(await readFleet(node.served, { app, members_limit: 1, members_offset: 0 }, false));
  await expect.poll(() => reasonOf('telling')).toContain('Takahe');
  const reasons = `${await reasonOf('syntax')}${await reasonOf('shell')}`;
  expect(reasons).toMatch(/line 5:.*line 2: on_change/);
  expect(reasons).not.toContain('Kereru');
});

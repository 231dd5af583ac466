/** The leader's warning of certificates that end. */
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { problemsOf } from '../../actors/test-grove.ts';
import { ctl } from '../../cli/ctl.ts';
import { startNode } from '../../node/operator/fixture.ts';

const dayMs = 24 * 60 * 60_000;

function keyAndCertificate(name: string, days: number, ...more: string[]): string {
  const words = `req -x509 -newkey ed25519 -nodes -keyout - -days ${days}`.split(' ');
  return execFileSync('openssl', [...words, '-subj', `/CN=${name}`, ...more], {
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

const certificate = (...facts: Parameters<typeof keyAndCertificate>) =>
  new X509Certificate(keyAndCertificate(...facts)).toString();

it("names a site's certificate for its last quarter, at most two weeks, until it is renewed, and no authority's", async () => {
  const node = await startNode();
  onTestFinished(() => node.stop());
  await node.own.found();
  await node.addMember('north');
  const set = async (name: string, value: string, ...flags: string[]) => {
    const file = join(node.directory, 'value');
    writeFileSync(file, value);
    const { exitCode, stderr } = await ctl([
      '--data-dir',
      node.directory,
      'set',
      name,
      '--file',
      file,
      '--kind',
      ...flags,
    ]);
    expect(exitCode, stderr).toBe(0);
  };
  const authority = certificate('Old Root', 1);
  const onDay = (day: number) => {
    const { clock } = node.own;
    const aheadMs = Date.parse(new X509Certificate(authority).validFrom) + day * dayMs - clock.now();
    clock.wallOffsetMs += aheadMs;
    const problems = problemsOf(node.own);
    clock.wallOffsetMs -= aheadMs;
    return problems
      .filter(({ code }) => code === 'certificate-ends')
      .map(({ message }) => message.split(' at ')[0]);
  };
  const leaf = certificate('Shop', 30, '-addext', 'basicConstraints=CA:FALSE');
  await set('chain', leaf + authority, 'multiline', '--on', 'north');
  await set('with-key', keyAndCertificate('shop.example.org', 40), 'password', '--for-all');
  await set('roots', authority + certificate('New Root', 900), 'multiline');
  await set('damaged', leaf.replace(/\n.{8}/, '\n'), 'multiline');

  expect(onDay(22.4)).toEqual([]);
  expect(onDay(22.6)).toEqual(['the certificate in chain on north expires']);
  expect(onDay(31)).toEqual([
    'the certificate in chain on north expired',
    'the certificate in with-key expires',
  ]);
  await set('chain', certificate('shop.example.org', 90), 'multiline', '--on', 'north');
  expect(onDay(31)).toEqual(['the certificate in with-key expires']);
  expect(onDay(75.9)).toEqual(['the certificate in with-key expired']);
  expect(onDay(76.1)).toContain('the certificate in chain on north expires');
});

it('opens many secrets in turns, and each only once', async () => {
  const node = await startNode();
  onTestFinished(() => node.stop());
  await node.own.found();
  const entries = Array.from({ length: 70 }, (_, index) => `  key-${index}: {kind: password, env: KEY}`);
  const opened = vi.spyOn(node.own.system, 'openSecret');
  const { exitCode, stderr } = await ctl(['--data-dir', node.directory, 'apply', '-'], {
    stdin: `set:\n${entries.join('\n')}`,
    env: { KEY: 'k'.repeat(600) },
  });
  expect(exitCode, stderr).toBe(0);
  problemsOf(node.own);
  expect(opened).toHaveBeenCalledTimes(64);
  node.grove.advance(1);
  expect(opened).toHaveBeenCalledTimes(70);
  await node.own.set('town', 'Gore');
  problemsOf(node.own);
  expect(opened).toHaveBeenCalledTimes(70);
});

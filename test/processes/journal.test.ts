/** `seedlingd` with its standard error connected as systemd connects it. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createPlace, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

/** A file stands for the journal's socket: systemd names either by device and inode. */
function asService() {
  const file = place.directory('journal');
  const script = 'exec 2>"$0"; JOURNAL_STREAM=$(stat -c %d:%i "$0") exec "$@"';
  return {
    through: ['sh', '-c', script, file],
    lines: () => readFileSync(file, 'utf8').split('\n').slice(0, -1),
  };
}

const onLinux = it.runIf(process.platform === 'linux');

onLinux('a failed app is a readable warning in the journal', async () => {
  const { through, lines } = asService();
  const node = await place.start('a', { through });
  await node.ask('apps', 'create', 'shop', '--param', 'price=1', '--on-change', 'false');
  await node.ctl('apps', 'param', 'set', 'shop', 'price', '2');
  const watch = await node.follow('');
  await watch.event(({ outcome }) => outcome === 'failed', 'the failure of the app');
  const warning = () => lines().find((line) => line.startsWith('<4>') && line.includes('shop'));
  await expect.poll(warning).toMatch(/^<4>a change of the app shop failed: .* exit_code=1 /);
  expect(lines().filter((line) => !/^<[346]>[^{]/.test(line))).toEqual([]);
});

onLinux('the reason of a failed start is an error in the journal', async () => {
  const { through, lines } = asService();
  await expect(place.start('a', { through, argv: ['--log-format', 'xml'] })).rejects.toThrow();
  expect(lines()).toEqual([expect.stringMatching(/^<3>seedlingd: --log-format must be auto or json/)]);
});

it('a node that only inherited the variable of a service writes JSON', async () => {
  const node = await place.start('a', { env: { JOURNAL_STREAM: '8:12345' } });
  await node.stop();
  expect(node.log().map(({ msg }) => msg)).toContain('ready');
});

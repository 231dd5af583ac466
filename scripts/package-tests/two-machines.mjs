/** Runs docs/two-machines.md as it stands, as a user without root. */
import { home, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryTwoMachines(site, image) {
  const page = new PageBlocks('docs/two-machines.md');
  const [first, second] = await Promise.all([site.boot('first', 1, image), site.boot('second', 2, image)]);
  const [start, variables] = [page.take('on first and second'), page.take('on first and second')];
  for (const machine of [first, second]) {
    machine.write('/srv/start.sh', start);
    await machine.run(`systemctl stop seedlingd; useradd --create-home --home-dir ${home} ana
      systemd-run --unit=by-hand --uid=ana bash -e /srv/start.sh`);
    await machine.shows('journalctl -u by-hand', /ready fingerprint=/);
  }
  const { stdout } = await first.type(variables + page.take('on first'));
  await second.type(variables + page.take('on second').replace('TOKEN', stdout.split('\n').at(-1) ?? ''));
  await first.type(variables + page.take('on first'));
  await second.type(variables + page.take('on second'));
  await second.shows(`cat ${home}/greeting.txt`, /^Good morning$/);
  page.assertAllTaken();
  say('the steps for two machines end with a file that follows the grove');
}

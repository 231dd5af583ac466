/**
 * Runs "From a clone" and "First start" of docs/install.md, and the local app of docs/apps.md, as a user
 * without root.
 */
import { home, say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryTwoMachines(site, image) {
  const page = new PageBlocks('docs/install.md');
  const [first, second] = await Promise.all([site.boot('first', 1, image), site.boot('second', 2, image)]);
  const [start, variables] = [page.take('on each machine'), page.take('in another terminal')];
  for (const machine of [first, second]) {
    machine.write('/srv/start.sh', start);
    await machine.run(`systemctl stop seedlingd; useradd --create-home --home-dir ${home} ana
      systemd-run --unit=by-hand --uid=ana bash -e /srv/start.sh`);
    await machine.shows('journalctl -u by-hand', /ready fingerprint=/);
  }
  const { stdout } = await first.type(variables + page.take('on the leader'));
  const token = stdout.split('\n').at(-1) ?? '';
  await second.type(variables + page.take('on the next machine').replace('TOKEN', token));
  await second.type(variables + new PageBlocks('docs/apps.md').take('on a member'));
  await first.type(`${variables}seedling-ctl set ntp-server 192.0.2.2 --wait`);
  await second.shows(`cat ${home}/ntp-server.txt`, /^192\.0\.2\.2$/);
  say('the steps for two machines end with a file that follows the grove');
}

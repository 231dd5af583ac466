/**
 * The recipes that can cut a member off: each gets a bad first value, a good one, and a bad one after that.
 */
import assert from 'node:assert/strict';
import { say, until } from './machines.mjs';
import { bootPair, copyRecipe } from './recipes.mjs';
import { fillDisk } from './storage.mjs';

/** @typedef {import('./machines.mjs').Site} Site */
/** @typedef {Awaited<ReturnType<typeof bootPair>>} Pair */

/** The longest `within` of the recipes, and two minutes. */
const undoneWithinMs = 240_000;

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryWireGuard(site, image) {
  const pair = await bootPair(site, image);
  const { leader, member, publish } = pair;
  // On a kernel without WireGuard, wg-quick runs wireguard-go.
  await leader.run(`umask 077
    for name in server clinic-3 laptop; do wg genkey | tee $name.key | wg pubkey >$name.pub; done
    printf '%s\\n' '[Interface]' Address=10.77.0.1/24 ListenPort=51820 PrivateKey=$(cat server.key) \\
      '[Peer]' PublicKey=$(cat clinic-3.pub) AllowedIPs=10.77.0.3 >/etc/wireguard/wg0.conf
    systemctl start wg-quick@wg0`);
  const [server, laptop] = [leader.read('server.pub').trim(), leader.read('laptop.pub').trim()];
  const peers = (/** @type {string} */ network) => {
    const list = [
      { 'public-key': server, endpoint: '192.0.2.1:51820', networks: ['10.77.0.0/24', network] },
      { 'public-key': laptop, networks: ['10.78.0.9/32'] },
    ];
    return `vpn-peers '${list.map((peer) => JSON.stringify(peer)).join('\n')}'`;
  };
  const cutting = peers('192.0.2.0/25');
  await beginWith(pair, 'wireguard.yaml', cutting);
  await undone(pair, 'vpn-');
  assert.doesNotMatch(await member.run('ip link; ls /etc/wireguard'), /grove0/);
  say('a first tunnel whose routes cut the member off is taken down');

  await publish(peers('10.79.0.0/24'), 0);
  assert.deepEqual(
    (await member.run('wg show grove0 allowed-ips')).split('\n').sort(),
    [`${server}\t10.77.0.0/24 10.79.0.0/24`, `${laptop}\t10.78.0.9/32`].sort(),
  );
  say('the tunnel has each peer of the list, with its networks');
  // While the server sends, wireguard-go answers it past the routes. The bad tunnel then seems to work.
  await leader.run(`ping -c 1 10.77.0.3; systemd-run ping -q -w 90 10.77.0.3
    seedling-ctl grove param set ${cutting}`);
  await undone(pair, 'vpn-peers');
  await member.reboot();
  await leader.shows('ping -c 1 -W 1 10.77.0.3', / 1 received/);
  say('the tunnel carries packets, also after such routes were undone and the machine was rebooted');
}

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryStaticAddress(site, image) {
  const pair = await bootPair(site, image);
  const { leader, member } = pair;
  const addresses = () => member.run("ip -4 -o address show dev eth0 | awk '{print $4}'");
  member.write(
    '/etc/systemd/network/50-factory.network',
    `[Match]\nName=eth0\n[Network]\nAddress=${member.address}/24\n`,
  );
  await member.run('ip -4 address flush dev eth0; systemctl enable --now systemd-networkd');
  const isCutOff = () => member.shows('ip -4 -brief address show dev eth0', /UP +198\.51\.100\.33\/24 *$/m);
  const cutting = 'lan-address 198.51.100.33/24 --on clinic-3';
  await beginWith(pair, 'static-address.yaml', cutting);
  await isCutOff();
  await undone(pair, 'lan-');
  await betweenTries(addresses, `${member.address}/24`);
  say('after a first address that cuts the member off, its earlier configuration is back');

  await cure(pair, 'lan-address 192.0.2.33/24 --on clinic-3');
  assert.equal(await addresses(), '192.0.2.33/24');
  await leader.run(`seedling-ctl grove param set ${cutting}`);
  await isCutOff();
  await undone(pair, 'lan-address');
  assert.equal(await addresses(), '192.0.2.33/24');
  say(
    'systemd-networkd reads a file of its group and moves the member to its address, and a wrong one is undone',
  );
}

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryFullDisk(site, image) {
  site.smallDisk('clinic-3');
  const pair = await bootPair(site, image);
  const { leader, member, publish } = pair;
  const rules = 'nft list ruleset';
  const cutting = 'grove-net 198.51.100.0/24';
  await member.run('rm /etc/nftables.conf');
  await beginWith(pair, 'nftables.yaml', cutting);
  await undone(pair, '-net');
  await betweenTries(() => member.run(rules), '');
  say('a first firewall that cuts the member off is taken out of force, without an earlier file');

  /** @param {string} good the value that the undo has to bring back */
  async function cutOffWithFullDisk(good) {
    await cure(pair, `grove-net ${good}`);
    await leader.run(`seedling-ctl grove param set ${cutting}`);
    await member.shows('seedling-ctl apps list', /probation/);
    // The reboot ends the link that the stateful firewall let through. The log moves into memory, where it
    // can still be written.
    await member.reboot();
    await member.run('journalctl --relinquish-var');
    await fillDisk(member, '/filler');
  }

  await cutOffWithFullDisk('192.0.2.0/26');
  // Once the member has noticed its full disk, the leader names the disk in place of the undo.
  await leader.shows(
    'seedling-ctl --json rollout',
    /clinic-3[^"]*(?:undid [^"]*grove-net|disk is full)/,
    undoneWithinMs,
  );
  assert.match(await member.run(rules), /daddr != 192\.0\.2\.0\/26/);
  await member.run('rm /filler');
  await undone(pair, 'grove-net');
  say('on a full disk the reserve makes room for an undo');

  await cutOffWithFullDisk('192.0.2.0/24');
  await member.run('truncate --size=0 /var/lib/seedling/reserve');
  await fillDisk(member, '/filler');
  await member.shows(
    'journalctl -u seedlingd; seedling-ctl apps show firewall',
    /(?:undo|verdict|probation).*(?:full|space)/i,
    undoneWithinMs,
  );
  assert.match(await member.run(rules), /daddr != 198\.51\.100\.0\/24/);
  assert.equal((await leader.ask('grove status')).connected_peers, 0);
  await member.run('rm /filler');
  await undone(pair, 'grove-net');
  assert.match(await member.run(rules), /daddr != 192\.0\.2\.0\/24/);
  await publish('grove-net 192.0.2.0/25', 0);
  say('with the reserve used up, the undo succeeds once there is room, and the next value arrives');
}

/**
 * Applies a recipe with the values of its first lines, except for one.
 *
 * @param {Pair} pair
 * @param {string} recipe
 * @param {string} words of `grove param set`
 */
async function beginWith({ leader, member }, recipe, words) {
  const { onLeader, onMember } = copyRecipe(member, recipe);
  await leader.run(`${onLeader}\nseedling-ctl grove param set ${words} --wait`);
  await member.run(onMember);
}

/**
 * Waits until the leader has heard of the undo, which shows that the member is linked again.
 *
 * @param {Pair} pair
 * @param {string} param a part of its name
 */
function undone({ leader }, param) {
  return leader.shows(
    'seedling-ctl --json rollout',
    new RegExp(`clinic-3[^"]*undid [^"]*${param}`),
    undoneWithinMs,
  );
}

/**
 * An undone first change is tried again within seconds, so one look at the machine may meet the next try.
 *
 * @param {() => Promise<string>} look
 * @param {string} expected
 */
function betweenTries(look, expected) {
  return until(`the undo leaves "${expected}"`, async () => (await look()) === expected, undoneWithinMs);
}

/**
 * Publishes a good value, and waits until the member runs it. A further try of the bad value may cut the
 * member off meanwhile.
 *
 * @param {Pair} pair
 * @param {string} words of `grove param set`
 */
async function cure({ leader }, words) {
  await leader.run(`seedling-ctl grove param set ${words}`);
  await leader.shows(
    'seedling-ctl grove rollout --wait --all && echo confirmed',
    /^confirmed$/m,
    undoneWithinMs,
  );
}

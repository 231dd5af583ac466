/**
 * Machines in network namespaces, public or behind a NAT of their own. The namespace of this process is the
 * router between them, and has no way out.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

const linkProgram = join(import.meta.dirname, '../network/link.py');
const mappingSeconds = 20;

const counting = `
table ip count {
  counter received {}
  counter sent {}
  chain in { type filter hook prerouting priority 0; iifname "eth0" counter name received; }
  chain out { type filter hook postrouting priority 0; oifname "eth0" counter name sent; }
}`;

const translating = (hasRandomPorts) => `
table ip nat {
  chain out { type nat hook postrouting priority 100; oifname "wan" masquerade ${hasRandomPorts ? 'fully-random' : ''}; }
  chain own { type filter hook input priority 0; iifname "wan" drop; }
  chain through { type filter hook forward priority 0; iifname "wan" ct state != { established, related } drop; }
}`;

const shell = (lines, enter = []) => {
  const [command, ...args] = [...enter, 'sh', '-ec', lines.join('\n')];
  return execFileSync(command, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
};
const entering = (name) => ['nsenter', `--net=/run/netns/${name}`];
const rules = (text) => `nft -f - <<'END'${text}\nEND`;
const setting = (name, value) => `echo ${value} > /proc/sys/net/${name}`;

/**
 * Resolves with `machine(options)`. Packets of a machine that `isFar` take `delayMs` through the router, over
 * a `line` to each address if one is given.
 */
export async function openInternet(delayMs, line = null) {
  shell([
    'mount -t tmpfs own /run',
    'ip link set lo up',
    setting('ipv4/ip_forward', 1),
    'ip route add blackhole default',
  ]);
  shell(['all', 'default'].map((device) => setting(`ipv4/conf/${device}/rp_filter`, 0)));
  const quality = line === null ? [0] : [line.lossPercent, line.kbits, line.queueMs];
  const link = spawn('python3', [linkProgram, '198.19.0.1', `${delayMs}`, ...quality.map(String)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  await once(link.stdout, 'data');
  shell(['ip route add default dev lossy table 101']);
  let machines = 0;

  /** `nat`: null for a public machine, or `{ hasRandomPorts }`. `address`: the public one. */
  return function machine({ nat = null, isFar = false, address = `198.18.${machines + 1}.2` } = {}) {
    machines += 1;
    const [name, router, port] = [`machine${machines}`, `router${machines}`, `port${machines}`];
    const gateway = address.replace(/\d+$/, '1');
    const [outer, device] = nat === null ? [name, 'eth0'] : [router, 'wan'];
    const plug = (end, own, via) => [
      `ip address add ${own}/24 dev ${end}`,
      `ip link set ${end} up`,
      `ip route add default via ${via}${line === null ? '' : ' congctl cubic'}`,
    ];
    shell([
      ...[...new Set([name, outer])].map((namespace) => `ip netns add ${namespace}`),
      `ip link add ${port} type veth peer name ${device} netns ${outer}`,
      `ip address add ${gateway}/24 dev ${port}`,
      `ip link set ${port} up`,
      ...(isFar ? [`ip rule add pref 30 iif ${port} lookup 101`] : []),
    ]);
    shell(plug(device, address, gateway), entering(outer));
    if (nat !== null) {
      const site = `192.168.${machines}`;
      const timeouts = ['udp_timeout', 'udp_timeout_stream', 'tcp_timeout_established'];
      shell(
        [
          `ip link add lan type veth peer name eth0 netns ${name}`,
          `ip address add ${site}.1/24 dev lan`,
          'ip link set lan up',
          setting('ipv4/ip_forward', 1),
          rules(translating(nat.hasRandomPorts)),
          ...timeouts.map((timeout) => setting(`netfilter/nf_conntrack_${timeout}`, mappingSeconds)),
          // An expired mapping of TCP must not come back with the next segment.
          setting('netfilter/nf_conntrack_tcp_loose', 0),
        ],
        entering(router),
      );
      shell(plug('eth0', `${site}.2`, `${site}.1`), entering(name));
    }
    const enter = entering(name);
    shell(['ip link set lo up', rules(counting)], enter);
    return {
      enter,
      address,
      /** IP bytes so far. */
      bytes: () => {
        const { nftables } = JSON.parse(shell(['nft -j list counters'], enter));
        return Object.fromEntries(
          nftables.flatMap(({ counter }) => (counter ? [[counter.name, counter.bytes]] : [])),
        );
      },
      /** Limits the line towards the machine, with a queue of two seconds. */
      slowDown: (kbits) => shell([`tc qdisc add dev ${port} root tbf rate ${kbits}kbit burst 2k latency 2s`]),
      /** No packet passes any more, and the machine is not told. */
      unplug: () => shell([`ip link set ${port} down`]),
      plugIn: () => shell([`ip link set ${port} up`]),
      /** Nodes that share this machine no longer reach each other. */
      cutLoopback: () =>
        shell(
          [rules('\ntable ip apart { chain in { type filter hook input priority 0; iif lo drop; }; }')],
          enter,
        ),
    };
  };
}

/** Whether the path to a member drops long packets, as some tunnels and mobile networks do. */
import { dropsLongPackets } from '../../transport/index.ts';
import { advice, type Finding } from './finding.ts';
import type { NodeAnswers } from './node-findings.ts';

const pathsMax = 5;
const next =
  'have the MTU of the tunnel or router corrected; until then keep net.ipv4.tcp_mtu_probing=1 on both machines, as the package sets it';

export async function pathFindings({ status, peers }: NodeAnswers): Promise<readonly Finding[]> {
  const noticed = status.narrow_paths ?? [];
  // A link over QUIC carries long packets.
  const isCutOff = !peers.some(({ connected }) => connected);
  const dialled = peers
    .filter(({ carrier, direction }) => isCutOff || (carrier === 'tcp' && direction === 'outbound'))
    .flatMap(({ reached_at, addresses = [] }) => reached_at ?? addresses[0] ?? []);
  const addresses = [...new Set([...noticed.flatMap(({ address }) => address ?? []), ...dialled])].slice(
    0,
    pathsMax,
  );
  const findings = addresses.map(async (address) => {
    const known = noticed.find((path) => path.address === address);
    const label = peers.find(
      (peer) => peer.reached_at === address || peer.addresses?.includes(address),
    )?.label;
    const path = `the path to ${label ? `${label} at ` : ''}${address}`;
    if (known?.is_certain === true || (await dropsLongPackets(address)))
      return [advice('path', `${path} drops long packets: links over it need TCP with short ones`, next)];
    const guess = `${path} may drop long packets: a link over TCP fell silent, and came back at once with short ones`;
    return known === undefined ? [] : [advice('path', guess, `if that happens again, ${next}`)];
  });
  return (await Promise.all(findings)).flat();
}

/** What a running node says about itself, its network, its clock and the other members. */

import { constants } from 'node:fs';
import type { AnswerOf } from '../../daemon/methods/index.ts';
import { packageVersion } from '../../node/operator/index.ts';
import { fewOf, parseNamedAddress, problemOf } from '../../node/protocol/index.ts';
import { dropsLongPackets } from '../../node/transport/index.ts';
import { errorCode, lookUpMsMax, lookUpName } from '../../support/files/index.ts';
import { spanText } from '../../support/text/index.ts';
import type { RolloutAnswer } from '../answer-types.ts';
import { count } from '../output.ts';
import { accessFailure, advice, bad, type DoctorFinding, good } from './finding.ts';

export interface NodeAnswers {
  readonly status: AnswerOf<'/server/status'>;
  readonly rollout: Pick<RolloutAnswer, 'sentences'>;
  /** Empty outside a grove. */
  readonly peers: AnswerOf<'/grove/peers'>;
}

/** Clocks that are set by a time server differ by much less than this. */
const clockSecondsMax = 60;
const namesMax = 5;

export function nodeFindings({ status, rollout, peers }: NodeAnswers): readonly DoctorFinding[] {
  return [
    versionFinding(status),
    ...networkFindings(status),
    ...clockFindings(status),
    ...rolloutFindings(rollout),
    ...peerFindings(peers),
    // The data directory itself shows a network disk, with and without a node.
    ...status.grove.problems
      .filter(({ code }) => code !== 'network-disk')
      .map(({ message, actions = [] }) => ({ ...bad('problem', message), actions })),
    ...(status.grove.is_member ? status.grove.advice : []).map(({ message, actions = [] }) => ({
      ...advice('advice', message),
      actions,
    })),
  ];
}

function versionFinding({ version, uptime_secs, hostname }: NodeAnswers['status']): DoctorFinding {
  const installed = packageVersion();
  const answers = `the node on ${hostname} answers: Grove ${version}, up ${spanText(uptime_secs * 1_000, 'fine')}`;
  if (version === installed) return good('node', answers);
  return advice(
    'node',
    `${answers}; this seedling-ctl is of Grove ${installed}`,
    'restart the node after an upgrade',
    'restart',
  );
}

function networkFindings(status: NodeAnswers['status']): readonly DoctorFinding[] {
  const { listen, carriers } = status;
  const at = `listens on ${listen.join(', ')}`;
  const ofAddresses = addressFindings(status);
  const { quic, tcp } = carriers;
  if (quic === null && tcp === null)
    return [good('ports', `${at}, on UDP (QUIC) and on TCP`), ...ofAddresses];
  // A node without QUIC is whole. Without TCP, machines that have no QUIC cannot reach it.
  const ports =
    tcp === null
      ? good('ports', `${at}, on TCP only: ${quic}`)
      : advice(
          'ports',
          `${at}, on UDP only: ${tcp}`,
          'members and operators without QUIC need TCP: free its port, or switch it on',
        );
  return [ports, ...ofAddresses];
}

/**
 * A node behind NAT that has a link is in order. Without a link, the problem `no-links` names the ways out.
 */
function addressFindings({ addresses, grove }: NodeAnswers['status']): readonly DoctorFinding[] {
  if (addresses.length === 0) return [];
  const list = addresses.join(', ');
  const wasDialled = grove.is_member ? grove.was_dialled : false;
  if (wasDialled) return [good('addresses', `others reach it at ${list}`)];
  const text = `it advertises ${list}, and nobody has ever dialled this node since it started`;
  if (!grove.is_member || grove.members_count === 1) return [good('addresses', text)];
  const cause = `${text}: it may be behind NAT or a firewall`;
  return [
    grove.connected_peers > 0 ? good('addresses', `${cause}, and dials out`) : advice('addresses', cause),
  ];
}

function clockFindings({ leader_clock_ahead_secs: ahead }: NodeAnswers['status']): readonly DoctorFinding[] {
  if (ahead === null) return [];
  if (Math.abs(ahead) <= clockSecondsMax) return [good('clock', "agrees with the leader's")];
  const message = `the leader's clock is ${spanText(Math.abs(ahead) * 1_000, 'fine')} ${ahead > 0 ? 'ahead of' : 'behind'} this machine's`;
  return [bad('clock', message, 'set the wrong one of the two, and let a time server keep both')];
}

function rolloutFindings({ sentences }: NodeAnswers['rollout']): readonly DoctorFinding[] {
  return sentences.map(({ text, next, actions = [], mood }) => {
    const state = mood === 'good' ? 'good' : mood === 'working' ? 'advice' : 'bad';
    return { check: 'grove', state, message: text, next, actions };
  });
}

function peerFindings(peers: NodeAnswers['peers']): readonly DoctorFinding[] {
  if (peers.length === 0) return [];
  const linked = peers.filter(({ connected }) => connected);
  const away = peers.filter(({ connected }) => !connected);
  const errors = away.map(
    (peer) => `${peer.label ?? peer.fingerprint.slice(0, 12)} (${peer.last_error ?? 'not met yet'})`,
  );

  const rest = away.length === 0 ? '' : `; without a link: ${fewOf(errors, namesMax)}`;
  const text = `${linked.length} of ${count(peers.length, 'other member')} linked${rest}`;
  // Not every pair of members has a link. `status` already reports a node without any link.
  return [linked.length > 0 ? good('links', text) : advice('links', text)];
}

/**
 * Whether the root helper answers now. The node itself learns that only when an app needs the helper. Empty
 * for a node without a helper, for one that has the problem already, and for a user who may not open the
 * socket.
 */
export async function helperFindings({ status }: NodeAnswers): Promise<readonly DoctorFinding[]> {
  const { helper } = status;
  const { message, actions = [] } = problemOf('helper-silent', null);
  if (helper?.socket === undefined || helper.is_silent) return [];
  if (accessFailure(helper.socket, constants.W_OK) === 'EACCES') return [];
  const { helperAnswers } = await import('../../deploy/helper/index.ts');
  return [
    (await helperAnswers(helper.socket))
      ? good('helper', 'the root helper answers')
      : { ...bad('helper', message), actions },
  ];
}

const pathsMax = 5;
const pathAdvice =
  'have the MTU of the tunnel or router corrected; until then keep net.ipv4.tcp_mtu_probing=1 on both machines, as the package sets it';

/** Whether the path to a member drops long packets, as some tunnels and mobile networks do. */
export async function pathFindings({ status, peers }: NodeAnswers): Promise<readonly DoctorFinding[]> {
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
      return [
        advice('path', `${path} drops long packets: links over it need TCP with short ones`, pathAdvice),
      ];
    const guess = `${path} may drop long packets: a link over TCP fell silent, and came back at once with short ones`;
    return known === undefined ? [] : [advice('path', guess, `if that happens again, ${pathAdvice}`)];
  });
  return (await Promise.all(findings)).flat();
}

/** Rejects for a name without an address. */
type LookUp = (name: string) => Promise<readonly string[]>;

/**
 * Whether the host names that a node tells others to dial have an address.
 * `addresses`: the IP addresses and names that this node advertises.
 */
export async function nameFindings(
  addresses: readonly string[],
  lookUp: LookUp = systemLookUp,
): Promise<readonly DoctorFinding[]> {
  const names = new Set(addresses.flatMap((address) => parseNamedAddress(address)?.name ?? []));
  return await Promise.all([...names].map((name) => nameFinding(name, lookUp)));
}

async function nameFinding(name: string, lookUp: LookUp): Promise<DoctorFinding> {
  try {
    const found = await lookUp(name);
    return good('names', `${name} is ${found.join(', ')}`);
  } catch (error) {
    const code = errorCode(error) || String(error);
    const message = `this node advertises ${name}, and this machine finds no address of that name (${code})`;
    return bad(
      'names',
      message,
      'correct the name in DNS, or the option advertise, and restart the node',
      'restart',
    );
  }
}

async function systemLookUp(name: string): Promise<readonly string[]> {
  return [...new Set(await lookUpName(name, AbortSignal.timeout(lookUpMsMax)))];
}

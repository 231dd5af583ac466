/** What a running node says about itself, its network, its clock and the other members. */

import type { AnswerOf } from '../../daemon/methods/index.ts';
import { packageVersion } from '../../operator/index.ts';
import { fewOf } from '../../protocol/index.ts';
import { spanText } from '../../text/index.ts';
import type { RolloutAnswer } from '../answer-types.ts';
import { count } from '../output.ts';
import { advice, bad, type Finding, good } from './finding.ts';

export interface NodeAnswers {
  readonly status: AnswerOf<'/server/status'>;
  readonly rollout: Pick<RolloutAnswer, 'sentences'>;
  /** Empty outside a grove. */
  readonly peers: AnswerOf<'/grove/peers'>;
}

/** Clocks that are set by a time server differ by much less than this. */
const clockSecondsMax = 60;
const namesMax = 5;

export function nodeFindings({ status, rollout, peers }: NodeAnswers): readonly Finding[] {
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

function versionFinding({ version, uptime_secs, hostname }: NodeAnswers['status']): Finding {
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

function networkFindings(status: NodeAnswers['status']): readonly Finding[] {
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

/** A node behind NAT that has a link is in order. Without a link, the problem `no-links` names the ways out. */
function addressFindings({ addresses, grove }: NodeAnswers['status']): readonly Finding[] {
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

function clockFindings({ leader_clock_ahead_secs: ahead }: NodeAnswers['status']): readonly Finding[] {
  if (ahead === null) return [];
  if (Math.abs(ahead) <= clockSecondsMax) return [good('clock', "agrees with the leader's")];
  const message = `the leader's clock is ${spanText(Math.abs(ahead) * 1_000, 'fine')} ${ahead > 0 ? 'ahead of' : 'behind'} this machine's`;
  return [bad('clock', message, 'set the wrong one of the two, and let a time server keep both')];
}

function rolloutFindings({ sentences }: NodeAnswers['rollout']): readonly Finding[] {
  return sentences.map(({ text, next, actions = [], mood }) => {
    const state = mood === 'good' ? 'good' : mood === 'working' ? 'advice' : 'bad';
    return { check: 'grove', state, message: text, next, actions };
  });
}

function peerFindings(peers: NodeAnswers['peers']): readonly Finding[] {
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

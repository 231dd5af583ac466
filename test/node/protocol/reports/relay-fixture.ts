/** A grove of five for the tests of the relay of reports, and the events that its member `own` receives. */
import {
  ByFingerprint,
  handleInRelay,
  initialRelay,
  type RelayEvent,
  type RelayOutput,
  type RelayState,
  signReport,
} from '../../../../src/node/protocol/index.ts';
import type { Report } from '../../../../src/node/protocol/types.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { groveId, leader } from '../fixtures.ts';

export const signers = ['02', '03', '04', '05'].map((byte) => createPureSigner(byte.repeat(32)));
export const [own, one, other, far] = signers.map(({ fingerprint }) => fingerprint) as [
  string,
  string,
  string,
  string,
];
export const everybody = [leader.fingerprint, own, one, other, far].sort();
export const membership = {
  groveId,
  leaderFingerprint: leader.fingerprint,
  version: { seq: 7, hash: 'ab'.repeat(32) },
  members: everybody,
};
export const now = Date.UTC(2026, 4, 7, 12, 0, 0);

export function reportOf(fingerprint: string, count: number): Report {
  const signer = [leader, ...signers].find((known) => known.fingerprint === fingerprint) ?? leader;
  const apps = { followed: 0, waiting: 0, failing: 0 };
  const facts = { ...membership.version, lost: [], apps, problems: [] };
  return signReport(facts, { groveId, at: '2026-05-07T12:00:00Z', count }, signer);
}

export function run(state: RelayState, ...events: readonly RelayEvent[]) {
  const outputs: RelayOutput[] = [];
  for (const event of events) {
    const step = handleInRelay(state, event);
    state = step.state;
    outputs.push(...step.outputs);
  }
  return { state, outputs };
}

export const greeted = (linkId: string, fingerprint: string): RelayEvent => {
  return { type: 'link.greeted', linkId, fingerprint };
};
/** The peer of this link has the leader's report, so many links from the leader. */
export const leaderFrom = (linkId: string, rank: number, count = 10): RelayEvent => {
  const reports = [{ fingerprint: leader.fingerprint, report: reportOf(leader.fingerprint, count) }];
  return { type: 'reports.verified', linkId, rank, leaderCount: count, reports, repeated: [], now };
};
export const reportsFrom = (linkId: string, ...authors: readonly string[]): RelayEvent => {
  const reports = authors.map((fingerprint) => ({ fingerprint, report: reportOf(fingerprint, 5) }));
  return { type: 'reports.verified', linkId, rank: 9, leaderCount: null, reports, repeated: [], now };
};
/** A message without new reports. */
export const numbersFrom = (
  linkId: string,
  numbers: Partial<Extract<RelayEvent, { type: 'reports.verified' }>>,
): RelayEvent => {
  return {
    type: 'reports.verified',
    ...{ linkId, rank: 1, leaderCount: null, reports: [], repeated: [], now },
    ...numbers,
  };
};

export const member = run(initialRelay({ fingerprint: own, known: ByFingerprint.of([]) }), {
  type: 'membership.changed',
  membership,
}).state;

export function sent(outputs: readonly RelayOutput[]) {
  return outputs.flatMap((output) =>
    output.do === 'send' ? [[output.linkId, output.message.entries.map(({ key }) => nameOf(key))]] : [],
  );
}

function nameOf(key: string): string {
  if (key === leader.publicKey) return 'leader';
  return ['own', 'one', 'other', 'far'][signers.findIndex(({ publicKey }) => publicKey === key)] ?? '';
}

/** The result of the demo as text and as one JSON object. */

import type { AnswerOf } from '../daemon/methods/index.ts';
import { DemoError } from './demo-error.ts';
import type { DemoNode } from './demo-node.ts';

export type DemoMember = Readonly<Awaited<ReturnType<typeof readMember>>>;

export interface StoryResult {
  readonly publishes: number;
  /** Milliseconds from each timed change's command to the last node that applied it. */
  readonly latencies: readonly number[];
  readonly members: readonly DemoMember[];
  /** How the trial of a bad change ended. */
  readonly trial: { readonly state: string; readonly reason: string };
  /** Absent on a machine that cannot run one. */
  readonly signedApp?: SignedAppResult | undefined;
}

export interface SignedAppResult {
  readonly app: string;
  /** The fingerprint of the SSH key. */
  readonly signer: string;
  /** By node, what the app's command printed. */
  readonly outputs: { readonly [name: string]: string };
}

/** The node's own report of its membership. */
export async function readMember(node: DemoNode) {
  const status = (await node.ask('/grove/status')) as AnswerOf<'/grove/status'>;
  if (!status.is_member) throw new Error(`${node.name} is in no grove`);
  const params = (await node.ask('/grove/params')) as AnswerOf<'/grove/params'>;
  return {
    name: node.name,
    fingerprint: node.fingerprint,
    address: node.address,
    seq: status.current_seq,
    payloadHash: status.payload_hash,
    /** Without the text of the signed app. */
    params: Object.fromEntries(
      params.flatMap(({ name, kind, value }) => (kind === 'app' ? [] : [[name, value]])),
    ),
    /** Times the command of the node's app ran. */
    appRuns: node.signLines.length,
  };
}

/** Throws `DemoError` unless all hold the same payload. */
export function checkConverged({ members }: StoryResult): void {
  if (new Set(members.map(({ payloadHash }) => payloadHash)).size === 1) return;
  const held = members.map(
    ({ name, seq, payloadHash }) => `${name} version ${seq} (${payloadHash.slice(0, 12)})`,
  );
  throw new DemoError(`the nodes do not hold the same version: ${held.join(', ')}`);
}

export interface MinMedianMax {
  readonly min: number;
  readonly p50: number;
  readonly max: number;
}

/** Null without any. */
export function spreadOf(values: readonly number[]): MinMedianMax | null {
  const sorted = values.toSorted((left, right) => left - right);
  const [min, max] = [sorted.at(0), sorted.at(-1)];
  const p50 = sorted.at(Math.ceil(sorted.length / 2) - 1);
  return min === undefined || max === undefined || p50 === undefined ? null : { min, p50, max };
}

export const nodeCount = 3;

/** The JSON object of a successful demo. */
export function successJson({ publishes, latencies, members, trial, signedApp }: StoryResult): string {
  const spread = spreadOf(latencies);
  return JSON.stringify({
    nodes: nodeCount,
    converged: true,
    publishes,
    latency_ms: spread && { min: rounded(spread.min), p50: rounded(spread.p50), max: rounded(spread.max) },
    members: members.map(({ payloadHash, appRuns, ...member }) => ({
      ...member,
      payload_hash: payloadHash,
      app_runs: appRuns,
    })),
    trial,
    signed_app: signedApp ?? null,
  });
}

/** The JSON object of a failed demo. */
export function failureJson(reason: string): string {
  return JSON.stringify({ nodes: nodeCount, converged: false, publishes: 0, latency_ms: null, reason });
}

function rounded(milliseconds: number): number {
  return Math.round(milliseconds * 100) / 100;
}

/** `/grove/apps`, `/grove/members/show` and `/grove/diagnose`: what the members run, and why it fails. */

import * as z from 'zod';

import { namingTheLeader } from '../../../node/operator/change.ts';
import { findMember, type NamedMember, recordAudit, result } from '../../../node/operator/index.ts';
import { countSchema, nameSchema, paramNameSchema } from '../../../node/operator/schemas.ts';
import { type Diagnosis, membersMax, nodeItself, refusalOf } from '../../../node/protocol/index.ts';
import type { Refusal, Result } from '../../../node/protocol/types.ts';
import { type DeployCall, method } from '../../method.ts';
import { refuseUnknownApp } from '../changes/retry.ts';
import type { Fleet, GroveSigners, MemberApps } from '../contract/fleet-results.ts';
import type { MemberStatus } from '../contract/rollout-results.ts';
import { diagnoseMember } from '../fleet/diagnose.ts';
import { groveSigners } from '../fleet/grove-signers.ts';
import { readFleet, readMemberApps } from '../fleet/read-fleet.ts';
import { statusesOf } from '../fleet/rollout.ts';

export function showsOutput({ role }: DeployCall): boolean {
  return role !== 'read';
}

export interface ShownMember extends Omit<MemberStatus, 'apps'>, MemberApps {}

export interface Diagnosed extends NodeDiagnosed {
  readonly app: string;
}

export interface NodeDiagnosed extends Diagnosis, NamedMember {}

export const fleetMethods = {
  /** One member: its state, its apps, its addresses and its host name. */
  '/grove/members/show': method({
    role: 'read',
    params: () => z.strictObject({ member: nameSchema }),
    result: result<ShownMember>(),
    run: async (call, { member }) => {
      const { node } = call;
      const found = findMember(node, member);
      if (!found.ok) return found;
      const { fingerprint } = found.value;
      const apps = await readMemberApps(node, fingerprint, showsOutput(call));
      const [status] = statusesOf(node, new Set([fingerprint]));
      const peers = node.peers();
      if (!peers.ok) return peers;
      if (apps == null || status === undefined) return refusalOf('no-reports');
      const known = status.is_self
        ? call.dialableAddresses()
        : (peers.value.find((peer) => peer.fingerprint === fingerprint)?.addresses ?? []);
      return {
        ok: true,
        value: { ...status, ...apps, addresses: [...new Set([...known, ...apps.addresses])] },
      };
    },
  }),
  /**
   * On the leader: the apps of all members, counted by state and running value. Each app has one page of its
   * members.
   */
  '/grove/apps': method({
    role: 'read',
    paged: 'apps',
    params: () =>
      z.strictObject({
        app: paramNameSchema.optional(),
        members_limit: countSchema(0, membersMax).default(25),
        members_offset: countSchema(0, membersMax).default(0),
      }),
    result: result<Fleet>(),
    run: async (call, wanted) => {
      const fleet = await readFleet(call.node, wanted, showsOutput(call));
      if (!fleet.ok) return namingTheLeader(call, fleet);
      if (wanted.app === undefined || fleet.value.apps_count > 0) return fleet;
      return (await refuseUnknownApp(call, wanted.app)) ?? fleet;
    },
  }),
  /** On the leader: the signing keys that each member trusts, and the newest list. */
  '/grove/signers': method({
    role: 'read',
    paged: 'members',
    result: result<GroveSigners>(),
    run: (call) => namingTheLeader(call, groveSigners(call.node)),
  }),
  /** On the leader: the output of an app's `diagnose` command on one member. */
  '/grove/diagnose': method({
    role: 'publish',
    params: () => z.strictObject({ app: paramNameSchema, on: nameSchema }),
    result: result<Diagnosed>(),
    run: async (call, { app, on }) => {
      const diagnosed = await diagnose(call, app, on);
      return diagnosed.ok ? { ok: true, value: { app, ...diagnosed.value } } : diagnosed;
    },
  }),
  /** On the leader: what one member knows of its machine, its problems and its last warnings, as text. */
  '/grove/diagnose/node': method({
    role: 'publish',
    params: () => z.strictObject({ on: nameSchema }),
    result: result<NodeDiagnosed>(),
    run: (call, { on }) => diagnose(call, nodeItself, on),
  }),
};

async function diagnose(call: DeployCall, app: string, on: string): Promise<Result<NodeDiagnosed, Refusal>> {
  const found = findMember(call.node, on);
  if (!found.ok) return found;
  const { fingerprint, label } = found.value;
  const summary = `diagnose ${app === nodeItself ? 'the node' : app} on ${label} (${fingerprint})`;
  recordAudit(call, 'diagnose', summary);
  const diagnosis = await diagnoseMember(call.node, fingerprint, app);
  if (!diagnosis.ok) return namingTheLeader(call, diagnosis);
  return { ok: true, value: { fingerprint, label, ...diagnosis.value } };
}

/** `/grove/apps`, `/grove/members/show` and `/grove/diagnose`: what the members run, and why it fails. */

import { namingTheLeader } from '../../../operator/change.ts';
import { findMember } from '../../../operator/find-member.ts';
import { implement, type Method, type MethodCall } from '../../../operator/method.ts';
import type { NodeDiagnosed } from '../../../operator/results.ts';
import { nodeItself, refusalOf } from '../../../protocol/index.ts';
import type { Refusal, Result } from '../../../protocol/types.ts';
import { refuseUnknownApp } from '../../rollouts/methods/retry.ts';

const unavailable = refusalOf('no-reports');

// i[impl fleet.output]
export function showsOutput({ role }: MethodCall): boolean {
  return role !== 'read';
}

export const fleetMethods = [
  implement('/grove/apps', async (call, wanted) => {
    const fleet = await call.control.fleet.apps(wanted, showsOutput(call));
    if (!fleet.ok) return { ok: false, reason: namingTheLeader(call, fleet.reason) };
    if (wanted.app === undefined || fleet.value.apps_count > 0) return fleet;
    return (await refuseUnknownApp(call, wanted.app)) ?? fleet;
  }),
  implement('/grove/signers', (call) => {
    const signers = call.control.signers();
    return signers.ok ? signers : { ok: false, reason: namingTheLeader(call, signers.reason) };
  }),
  // i[impl fleet.diagnose]
  implement('/grove/diagnose', async (call, { app, on }) => {
    const diagnosed = await diagnose(call, app, on);
    return diagnosed.ok ? { ok: true, value: { app, ...diagnosed.value } } : diagnosed;
  }),
  implement('/grove/diagnose/node', (call, { on }) => diagnose(call, nodeItself, on)),
  // i[impl fleet.member]
  implement('/grove/members/show', async (call, { member }) => {
    const { control } = call;
    const found = findMember(control, member);
    if (!found.ok) return found;
    const { fingerprint } = found.value;
    const apps = await control.fleet.member(fingerprint, showsOutput(call));
    const [standing] = control.standings(new Set([fingerprint]));
    const peers = control.peers();
    if (!peers.ok) return peers;
    if (apps == null || standing === undefined) return unavailable;
    const known = standing.is_self
      ? call.dialableAddresses()
      : (peers.value.find((peer) => peer.fingerprint === fingerprint)?.addresses ?? []);
    return {
      ok: true,
      value: { ...standing, ...apps, addresses: [...new Set([...known, ...apps.addresses])] },
    };
  }),
] satisfies Method[];

async function diagnose(call: MethodCall, app: string, on: string): Promise<Result<NodeDiagnosed, Refusal>> {
  const { control, actor } = call;
  const found = findMember(control, on);
  if (!found.ok) return found;
  const { fingerprint, label } = found.value;
  const summary = `diagnose ${app === nodeItself ? 'the node' : app} on ${label} (${fingerprint})`;
  control.record({ method: 'diagnose', summary, actor });
  const diagnosis = await control.diagnose(fingerprint, app);
  if (!diagnosis.ok) return { ok: false, reason: namingTheLeader(call, diagnosis.reason) };
  return { ok: true, value: { fingerprint, label, ...diagnosis.value } };
}

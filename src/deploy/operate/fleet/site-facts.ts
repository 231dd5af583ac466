/**
 * A member's machine and its repaired edits, dated by this node's clock. Those of this node itself are read
 * now.
 */

import { knownReports } from '../../../node/operator/grove-view.ts';
import {
  formatTimestamp,
  futureToleranceMs,
  isRecentRepair,
  listedAppsOf,
  relayTimes,
  siteFactsOf,
} from '../../../node/protocol/index.ts';
import type { DeployView } from '../../method.ts';
import type { JudgedMember } from '../../rules.ts';
import type { MemberApp, MemberMachine } from '../contract/fleet-results.ts';

type Sources = Pick<DeployView, 'system' | 'clock' | 'ownFingerprint'>;

export function machineOfMember(parts: Sources, member: JudgedMember): { readonly machine?: MemberMachine } {
  const site = siteOf(parts, member);
  if (site?.machine == null) return {};
  const { machine: facts, addresses, madeMs } = site;
  const machine = {
    os: facts.os,
    kernel: facts.kernel,
    arch: facts.arch,
    memory_bytes: facts.memoryBytes,
    disk_bytes: facts.diskBytes,
    disk_free_bytes: facts.diskFreeBytes,
    booted_at: formatTimestamp(madeMs - facts.uptimeSeconds * 1_000),
    addresses,
    as_of: formatTimestamp(madeMs),
  };
  return { machine };
}

export function repairOf(parts: Sources, member: JudgedMember, app: string): Pick<MemberApp, 'repaired'> {
  // This is asked for each app of each member, and few reports have the field.
  const mayHaveOne =
    member.fp === parts.ownFingerprint || 'repaired' in (member.evidence.heard?.report ?? {});
  const site = mayHaveOne ? siteOf(parts, member) : null;
  const repair = site?.repairs.find((one) => one.app === app);
  if (site === null || repair === undefined) return {};
  const atMs = repair.atMs + site.madeMs - site.saidMs;
  if (!isRecentRepair({ atMs }, parts.clock.now())) return {};
  return { repaired: { path: repair.path, count: repair.count, at: formatTimestamp(atMs) } };
}

/** When the facts were read: `saidMs` by the member's clock, and `madeMs` by this node's. */
function siteOf({ system, clock, ownFingerprint }: Sources, { fp, verdict }: JudgedMember) {
  if (fp === ownFingerprint) {
    const nowMs = clock.now();
    return { ...system.ownSite(), saidMs: nowMs, madeMs: nowMs };
  }
  const heard = knownReports({ system }).known.get(fp);
  if (heard === undefined) return null;
  const { report } = heard;
  const [saidMs, heardMs] = [Date.parse(report.at), heard.heardMs + system.reporter.wallOffsetMs];
  // A report may have waited for days while the leader was off, so its own date counts unless that is
  // impossible. It cannot be older than the version that it names, nor than the pulse of a member that runs.
  const earliestMs = Math.max(
    report.seq === system.membership?.version.seq ? Date.parse(system.membership.createdAt) : 0,
    verdict.state === 'off' || verdict.state === 'silent' ? 0 : heardMs - relayTimes.pulse,
  );
  const madeMs = saidMs < earliestMs - futureToleranceMs ? heardMs : Math.min(saidMs, heardMs);
  return { ...siteFactsOf(report), addresses: listedAppsOf(report)?.addresses ?? [], saidMs, madeMs };
}

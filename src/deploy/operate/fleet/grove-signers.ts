/**
 * On the leader: compares the signing keys that each member reports with the newest list. A list that was
 * published for one group leaves the other members up to date, and with the retired key, so their status
 * cannot show this.
 */

import {
  currentPayload,
  knownReports,
  type NamedMember,
  type Problem,
} from '../../../node/operator/index.ts';
import {
  appOfParam,
  appValues,
  assignedApps,
  definitionIn,
  detailsOf,
  groupedBy,
  meaningOf,
  memoized,
  paramOfApp,
  problemOf,
  type ReportDetails,
  type ReportedSigners,
  readSignedApp,
  refusalOf,
  refusesSigner,
  reportedSigners,
  shownSigners,
  signedListProblem,
  signersText,
} from '../../../node/protocol/index.ts';
import type { Payload, Refusal, Result } from '../../../node/protocol/types.ts';
import type { Environment } from '../../../support/text/index.ts';
import { naturalOrder } from '../../../support/text/index.ts';
import { listWrittenBy, mayWriteList, parseDefinitionFile } from '../../apps/index.ts';
import type { DeployView } from '../../method.ts';
import type { GroveSigners, MemberSigners } from '../contract/fleet-results.ts';

interface KnownList {
  readonly list: ReportedSigners;
  readonly source: string;
  /** The signed definition that writes the list. Absent for a list that is only reported. */
  readonly value?: string;
  /** All fingerprints of a published list. A report has only the first few, shortened. */
  readonly keys?: readonly string[];
}

interface Reporting extends NamedMember {
  /** Null without a report. */
  readonly details: ReportDetails | null;
}

const states: readonly MemberSigners['state'][] = ['differs', 'unknown', 'current', 'unordered', 'none'];
const noKeys = reportedSigners({ serial: 0, keys: [] });

export function groveSigners(parts: DeployView): Result<GroveSigners, Refusal> {
  const payload = currentPayload(parts);
  if (payload === null) return refusalOf('no-grove');
  if (payload.leader_fp !== parts.ownFingerprint) return refusalOf('not-leader', payload.leader_fp);
  const reporting = reportingMembers(parts, payload);
  const newest = newestList(parts, payload, reporting);
  const members = reporting
    .map(({ details, ...member }) => {
      const list = listOf(details);
      return { ...member, state: stateOf(list, newest), signers: list && shownSigners(list) };
    })
    .sort(
      (left, right) =>
        states.indexOf(left.state) - states.indexOf(right.state) || naturalOrder(left.label, right.label),
    );
  const shown = newest && { ...shownSigners(newest.list), digest: newest.list.digest, source: newest.source };
  return { ok: true, value: { newest: shown, members } };
}

export function signersProblems(parts: DeployView): readonly Problem[] {
  const payload = currentPayload(parts);
  if (payload?.leader_fp !== parts.ownFingerprint) return [];
  const reporting = reportingMembers(parts, payload);
  const newest = newestList(parts, payload, reporting);
  return [
    ...(newest ? differingLists(payload, reporting, newest) : []),
    ...removedSigners(payload, reporting, newest),
  ];
}

/**
 * A member goes on running an app whose signer has left its list, so nothing else shows that the next new
 * machine will refuse the app.
 */
function removedSigners(
  payload: Payload,
  reporting: readonly Reporting[],
  newest: KnownList | null,
): readonly Problem[] {
  const lists = groupedBy(reporting, ({ details }) => details?.signers?.digest);
  const untrusted = signedValues(payload).filter(({ name, value, signer }) => {
    const isRemoved = newest?.keys?.includes(signer) === false;
    if (isRemoved || (newest && refusesSigner(shownSigners(newest.list), signer))) return true;
    // Lists without a serial number have no newest one. A member that refuses the app says so itself.
    const runsIt = ({ fingerprint, details }: Reporting) =>
      assignedApps(payload, fingerprint).get(name) === value &&
      !details?.troubles.some((one) => paramOfApp(one.app) === name && meaningOf(one).isRefusal);
    return [...lists.values()].some((members) => {
      const list = members[0]?.details?.signers;
      return list?.count && refusesSigner(shownSigners(list), signer) && members.some(runsIt);
    });
  });
  const apps = new Set(untrusted.map(({ name }) => appOfParam(name) ?? name));
  const signers = new Set(untrusted.map(({ signer }) => signer));
  return apps.size === 0 ? [] : [problemOf('signer-removed', [...apps].sort(naturalOrder), [...signers])];
}

const signedValues = memoized((payload: Payload) =>
  appValues(payload).flatMap(({ name, value }) => {
    const definition = definitionIn(payload, value);
    return definition === null ? [] : { name, value, signer: definition.signer };
  }),
);

/**
 * A member that does not report its keys counts unless the newest list is assigned to it, because then its
 * status tells.
 */
function differingLists(
  payload: Payload,
  reporting: readonly Reporting[],
  newest: KnownList,
): readonly Problem[] {
  const differing = reporting.filter(({ details }) => stateOf(listOf(details), newest) === 'differs');
  const silent = reporting.filter(
    ({ fingerprint, details }) =>
      details !== null &&
      listOf(details) === null &&
      ![...assignedApps(payload, fingerprint).values()].some((value) => value === newest.value),
  );
  if (differing.length + silent.length === 0) return [];
  const list = `${signersText(shownSigners(newest.list))}, ${newest.source}`;
  const labelsOf = (some: readonly Reporting[]) => some.map(({ label }) => label).sort(naturalOrder);
  const problem = problemOf(
    'signers-differ',
    { differing: labelsOf(differing), silent: labelsOf(silent) },
    list,
  );
  return [{ ...problem, fingerprints: [...differing, ...silent].map(({ fingerprint }) => fingerprint) }];
}

/** The keys that a member trusts; null when it does not say. */
function listOf(details: ReportDetails | null): ReportedSigners | null {
  if (details === null) return null;
  return details.signers ?? (details.features?.includes('signed-apps') === true ? null : noKeys);
}

function stateOf(list: ReportedSigners | null, newest: KnownList | null): MemberSigners['state'] {
  if (list === null) return 'unknown';
  if (list.count === 0) return 'none';
  if (newest === null) return 'unordered';
  return list.digest === newest.list.digest ? 'current' : 'differs';
}

function reportingMembers(parts: DeployView, { members }: Payload): readonly Reporting[] {
  const { known } = knownReports(parts);
  return members.map(({ fp: fingerprint, label }) => {
    const report = known.get(fingerprint)?.report;
    return { fingerprint, label, details: report === undefined ? null : detailsOf(report) };
  });
}

/** Of lists with one serial number, a published one counts, or else the one with the fewest keys. */
function newestList(
  { environment = noVariables }: DeployView,
  payload: Payload,
  reporting: readonly Reporting[],
): KnownList | null {
  const reported = reporting
    .flatMap(({ label, details }) =>
      details?.signers?.serial ? [{ list: details.signers, source: `reported by ${label}` }] : [],
    )
    .sort((left, right) => left.list.count - right.list.count);
  return [...publishedLists(environment)(payload), ...reported].reduce<KnownList | null>(
    (newest, known) => (known.list.serial > (newest?.list.serial ?? 0) ? known : newest),
    null,
  );
}

const noVariables: Environment = {};

/** The signatures are not verified here, so these lists serve only to warn. */
const publishedLists = memoized((environment: Environment) =>
  memoized((payload: Payload) =>
    appValues(payload).flatMap(({ name, value }): KnownList[] => {
      const read = mayWriteList(value, environment) ? readSignedApp(value) : null;
      if (read?.ok !== true) return [];
      const parsed = parseDefinitionFile(read.value.text, 'signed');
      const list = parsed.ok ? listWrittenBy(parsed.definition, environment) : null;
      if (list === null || signedListProblem(list, read.value.signer) !== null) return [];
      const keys = list.keys.map(({ fingerprint }) => fingerprint);
      return [{ list: reportedSigners(list), source: `published as ${name}`, value, keys }];
    }),
  ),
);

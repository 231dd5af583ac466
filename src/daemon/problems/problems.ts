/** Lists the current problems of a node with advice, for `grove status` and the page. */

import type { Problem, ProblemCode } from '../../operator/index.ts';
import type { AppRow, ForkEvidence, ParkedPayload } from '../../ports/index.ts';
import {
  describeUnknownParts,
  isListed,
  isParamKind,
  paramValueProblem,
  parseTimestamp,
  unknownParts,
} from '../../protocol/index.ts';
import { StoreError } from '../../store/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { changesUndone } from './changes-undone.ts';
import { clockProblems } from './clocks.ts';
import { pausedTrial } from './paused-trial.ts';
import { peersBehind } from './peers-behind.ts';
import { noLinksMessage } from './reach.ts';
import { removalProblems } from './removals.ts';
import { reportedProblems } from './reported-problems.ts';

// i[impl daemon.problems]
export function findProblems(parts: ControlSources): readonly Problem[] {
  const { system, loopbackOnly } = parts;
  const snapshot = system.supervisor.getSnapshot();
  const { standing, degraded, links } = snapshot.context;
  const problems: Problem[] = [];
  const [parked, evidence] = waiting(parts, problems);
  const add = (code: ProblemCode, message: string) => problems.push({ code, message });

  if (loopbackOnly) {
    add(
      'loopback-only',
      'this node listens on loopback only: it can neither reach other machines nor be reached by them. To change that, start it with --listen ADDR:PORT',
    );
  }
  if (degraded !== null) {
    add(
      'store-degraded',
      `the newest version could not be written, and the previous one is still in force: ${degraded}`,
    );
  }
  if (snapshot.matches('revoked') || snapshot.matches('removed')) {
    add(
      'revoked',
      'the leader revoked this node. Its params stay as they were. When it is invited again, it comes back by itself, within seconds if the leader can dial it and else within ten minutes; to join another grove, run `grove leave` first',
    );
  }
  if (snapshot.matches({ member: { following: 'suspectedRevoked' } })) {
    add(
      'suspected-revoked',
      'other members say that this node was revoked, but it has not seen the proof: ask the operator of the leader',
    );
  }
  // The payload does not list this node's key, so members refuse it: the key file was lost or replaced.
  if (standing !== null && snapshot.matches('member') && !isListed(standing.members, parts.ownFingerprint)) {
    add(
      'key-mismatch',
      'the grove in the database has no member with the key of this node: put the oi.key back that belongs to it, or run `grove leave` and join with a new invite',
    );
  }
  problems.push(...(parts.partProblems?.() ?? []));
  problems.push(...damage(parts));
  problems.push(...appProblems(parts));
  if (standing === null) return problems;
  problems.push(...upgradeNeeded(parts), ...changesUndone(parts));
  if (standing.role === 'leader') problems.push(...unfitParams(parts), ...pausedTrial(parts));
  problems.push(...parkedPayloads(parked), ...clockProblems(parts));
  if (isForkFresh(evidence, parts, standing.version.seq)) {
    add(
      'fork',
      'the leader signed two different versions with one number: its key is used twice, or it was restored from a backup. See `seedling-ctl events`',
    );
  }
  problems.push(...reportedProblems(parts));
  const connected = Object.values(links).some(({ greetedAt }) => greetedAt !== null);
  if (!connected && standing.members.length > 1 && snapshot.matches('member')) {
    add('no-links', noLinksMessage(parts));
  }
  problems.push(...peersBehind(parts));
  problems.push(...removalProblems(parts));
  const publisher = snapshot.children['publisher']?.getSnapshot();
  if (publisher !== undefined && 'value' in publisher && publisher.value === 'holding') {
    add(
      'holding',
      'the leader waits up to 30 s for members, or for a newer version that one of them holds, before it publishes; `--force` publishes at once',
    );
  }
  return problems;
}

function parkedPayloads(parked: readonly ParkedPayload[]): readonly Problem[] {
  return parked.map(({ seq, reason }) =>
    reason === 'seq_jump'
      ? {
          code: 'seq-jump',
          message: `version ${seq} waits: it is more than a million ahead. If the leader's operator confirms that number, run \`grove accept-jump ${seq}\``,
        }
      : {
          code: 'created-in-future',
          message: `version ${seq} is dated in the future and waits for its time: check the clocks of this node and of the leader`,
        },
  );
}

/** Of each sort; more say no more. */
const appProblemsMax = 10;

// g[impl actuation.problems]
function appProblems({ store: { apps }, system }: ControlSources): readonly Problem[] {
  const failing = apps
    .failingApps()
    .map(({ app, installed, held, attempts, lastError, isUndone }): Problem => {
      if (isUndone) {
        const message = `${app} undid a change: ${lastError}. It has its last good values: set another value, or run \`apps retry ${app}\``;
        return { code: 'app-rolled-back', message };
      }
      if (held) {
        const message = `${app} is not tried again by itself: ${lastError}. Mend it, then run \`apps retry ${app}\``;
        return { code: 'app-held', message };
      }
      if (!installed) {
        const message = `${app} could not be installed: ${lastError}. Mend it, then run \`apps install ${app}\``;
        return { code: 'install-failed', message };
      }
      const message = `${app} failed ${attempts === 1 ? 'once' : `${attempts} times`}: ${lastError}. It is tried again; see \`apps show ${app}\``;
      return { code: 'app-failing', message };
    });
  const misfits = apps.misfits().map(({ app, appParam, misfit }): Problem => {
    // The text of a misfit ends with its own advice when the value is a secret that this node cannot read.
    const isSecret = misfit?.includes(' is a secret ') ?? false;
    const remedy = isSecret ? 'If the app can do without it,' : 'Publish another value, or';
    const message = `${appParam} of ${app} keeps its last good value: ${misfit}. ${remedy} run \`grove unmap ${app} ${appParam}\``;
    return { code: 'mapping-incompatible', message };
  });
  const rows = apps.appsCount() === 0 ? [] : apps.apps();
  const holds = rows.flatMap(({ definition: { name }, safety: { hold } }): Problem[] => {
    if (hold === null) return [];
    const until = hold.until === null ? '' : ` until ${hold.until}`;
    const message = `${name} is held by an operator${until}: it takes no value and no file is repaired. \`apps resume ${name}\` ends that`;
    return [{ code: 'app-held', message }];
  });
  return [failing, holds, misfits, differing(rows), shared(rows, system)].flatMap((some) =>
    some.slice(0, appProblemsMax),
  );
}

/** Files that differ. Apps that are repairing them or have failed are reported elsewhere. */
function differing(rows: readonly AppRow[]): readonly Problem[] {
  return rows.flatMap(({ definition: { name }, owed, lastError, filesState, difference }): Problem[] => {
    if (filesState !== 'differs' || owed !== null || lastError !== null) return [];
    const message = `${name} is not as it is declared: ${difference}. See \`apps diff ${name}\`; \`apps run ${name}\` puts it right`;
    return [{ code: 'file-differs', message }];
  });
}

function shared(rows: readonly AppRow[], { survey }: ControlSources['system']): readonly Problem[] {
  return survey.shared(rows).map(({ target, apps }): Problem => {
    const message = `${target} is written by ${apps.join(' and ')}: the last one wins. Take it out of one of them with \`apps apply\``;
    return { code: 'file-shared', message };
  });
}

// g[impl payload.upgrade-needed]
function upgradeNeeded({ system }: ControlSources): readonly Problem[] {
  const { standing } = system.supervisor.getSnapshot().context;
  const held = standing === null ? null : system.shelf.get(standing.version);
  const unknown = held === null ? [] : unknownParts(held.signed.payload);
  if (standing === null || unknown.length === 0) return [];
  const effect =
    standing.role === 'leader'
      ? 'this node cannot publish until it is upgraded'
      : 'this node stores and forwards them, and apps here cannot use them until it is upgraded';
  const message = `a newer program published parts that this one does not know (${describeUnknownParts(unknown)}): ${effect}`;
  return [{ code: 'upgrade-needed', message }];
}

// g[impl param.unfit-listed]
/** Published by an earlier program, or before their kind meant anything. Only the leader can mend them. */
function unfitParams({ system }: ControlSources): readonly Problem[] {
  const { standing } = system.supervisor.getSnapshot().context;
  const params = standing === null ? [] : (system.shelf.get(standing.version)?.payload.params ?? []);
  return params
    .flatMap(({ name, kind, value }): Problem[] => {
      const problem = isParamKind(kind) ? paramValueProblem(kind, value) : null;
      const message = `the value of the param ${name} ${problem}: apps of that kind leave it aside. Set it again with \`grove param set ${name}\``;
      return problem === null ? [] : [{ code: 'param-unfit', message }];
    })
    .slice(0, appProblemsMax);
}

const forkShownMs = 7 * 24 * 60 * 60_000;

/**
 * Evidence of a fork is stored for ever. The problem disappears when the grove has published a newer version and
 * some time has passed.
 */
function isForkFresh(
  evidence: readonly ForkEvidence[],
  { clock }: ControlSources,
  currentSeq: number,
): boolean {
  const since = clock.now() - forkShownMs;
  return evidence.some(({ seq, seenAt }) => seq >= currentSeq || (parseTimestamp(seenAt) ?? 0) >= since);
}

/** The parked payloads. An unreadable store is reported as a problem of its own. */
function waiting(
  { store }: ControlSources,
  problems: Problem[],
): readonly [readonly ParkedPayload[], readonly ForkEvidence[]] {
  try {
    return [store.parked(), store.forkEvidence()];
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    problems.push({ code: 'store-unreadable', message: `the database could not be read: ${error.message}` });
    return [[], []];
  }
}

// i[impl daemon.damage]
function damage({ system, store }: ControlSources): readonly Problem[] {
  const problems = store.damaged().map(({ table, rows }): Problem => {
    if (table === 'grove_versions') {
      const which = rows === 1 ? '1 earlier version is' : `${rows} earlier versions are`;
      const message = `${which} damaged on this disk and left out of \`grove history\`. The settings in force are not affected. Look at the disk of this machine before it loses more`;
      return { code: 'damaged-rows', message };
    }
    const which = rows === 1 ? '1 row' : `${rows} rows`;
    const message = `${which} of ${table} cannot be read and ${rows === 1 ? 'is' : 'are'} left out: the disk, or whoever wrote to the database, damaged it. The node serves on; restore the database from a backup, or let this node leave and join again`;
    return { code: 'damaged-rows', message };
  });
  const { unreadable } = system.events;
  if (unreadable === null) return problems;
  return [...problems, { code: 'events-unreadable', message: `events could not be read: ${unreadable}` }];
}

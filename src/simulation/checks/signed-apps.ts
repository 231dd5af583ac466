/**
 * The checks of signed apps. They look at the commands that ran and the files that were written, not at what
 * a node believes.
 */
import { verdictsOf } from '../../deploy/rollouts/actors/member-verdicts.ts';
import { reportsKnownTo } from '../world/known-reports.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import {
  keyInTitle,
  signedApp,
  signedFile,
  signedParam,
  signedValue,
  titleOf,
} from '../world/simulated-signers.ts';
import type { Check, World } from '../world/world.ts';
import { trialBookOf } from './trial-book.ts';
import { payloadOnDisk, textByTheRules } from './values-by-the-rules.ts';

const lookEveryMs = 200;

/**
 * Whatever the leader signs, a definition runs only if the machine trusted its key at some moment while it
 * was assigned.
 */
export function signersAllow(): Check {
  const allowed = new Set<string>();
  const judge = eachFirstRun((_world, node, title) =>
    allowed.has(`${node.name} ${title}`) ? null : `runs "${title}", which its signers do not allow`,
  );
  const noteAllowed = ({ name, signers, store }: SimulatedNode) => {
    const title = titleOf(store.apps.groveParam(signedParam)?.value ?? '');
    if (signers.keys?.includes(keyInTitle(title))) allowed.add(`${name} ${title}`);
  };
  return {
    name: 'signers-allow',
    // The leader's own publish is no step of its node, and the key may be removed before the next one.
    heard: (_world, node, { type }) => {
      if (type === 'grove.payload-applied' && node.signers.keys !== null) noteAllowed(node);
    },
    afterStep: (world, node) => {
      if (node.signers.keys === null) return null;
      noteAllowed(node);
      return judge(world, node);
    },
  };
}

/** No member outside a trial runs a definition that was not promoted. */
export function triedAppStaysInTrial(): Check {
  return {
    name: 'tried-app-stays-in-trial',
    afterStep: eachFirstRun((world, node, title) =>
      trialBookOf(world)?.tried.get(signedValue(title))?.includes(node.fingerprint) === false
        ? `runs "${title}", which is only tried on other members`
        : null,
    ),
  };
}

/**
 * The leader calls a member up to date only if it ran its assigned definition when it made its report. Once
 * the faults are over, every good and trusted definition runs, no unhealthy one does, and a withdrawn app has
 * ended.
 */
export function assignedAppsRun(): Check {
  /** By the signature of a report: what its author lacked. */
  const lacks = new Map<string | undefined, string | null>();
  let nextLookAt = 0;
  return {
    name: 'assigned-apps-run',
    afterStep: (world, node) => {
      const { process, signers } = node;
      if (signers.keys === null || process === null) return null;
      const reportOf = (fp: string) => reportsKnownTo(node).get(fp)?.report.signature;
      if (!lacks.has(reportOf(node.fingerprint))) lacks.set(reportOf(node.fingerprint), lackOf(node));
      if (node.context?.membership?.role !== 'leader' || world.time.now < nextLookAt) return null;
      nextLookAt = world.time.now + lookEveryMs;
      const lackAt = (fp: string) => (fp === node.fingerprint ? lackOf(node) : lacks.get(reportOf(fp)));
      // Judging the members costs far more than this look.
      if (world.nodes.every(({ fingerprint }) => lackAt(fingerprint) == null)) return null;
      for (const { fp, verdict } of verdictsOf(process.system, process.clock)?.members ?? []) {
        if (verdict.state !== 'up-to-date') continue;
        const lack = lackAt(fp);
        if (lack == null) continue;
        // A wrong verdict stays for many looks, and is reported once.
        nextLookAt = Number.POSITIVE_INFINITY;
        return `calls ${world.byFingerprint(fp)?.name} up to date, which ${lack}`;
      }
      return null;
    },
    atEnd: signedAppsBehind,
  };
}

export function signedAppsBehind(world: World) {
  return world.findings((node) => {
    const { keys } = node.signers;
    if (keys === null || node.process === null) return null;
    if (!payloadOnDisk(node)?.members.some(({ fp }) => fp === node.fingerprint)) return null;
    if (node.files.text(signedFile)?.includes('wrong')) return 'keeps an unhealthy definition';
    const title = assignedTitle(node);
    // A change that the node's restarts cut short twice is undone, however good it is.
    const mayBeUndone = node.starts > 2 && node.store.apps.app(signedApp)?.phase.is === 'undone';
    const mustFollow =
      title === '' || (title.includes('good') && keys.includes(keyInTitle(title)) && !mayBeUndone);
    return mustFollow ? lackOf(node) : null;
  });
}

function assignedTitle(node: SimulatedNode): string {
  return titleOf(textByTheRules(node, signedParam) ?? '');
}

function lackOf(node: SimulatedNode): string | null {
  const title = assignedTitle(node);
  if (title === '') return node.store.apps.app(signedApp) === null ? null : 'has an app that was withdrawn';
  const [found, wanted] = [
    node.files.text(signedFile),
    `${title}: ${textByTheRules(node, 'motd') ?? 'none'}`,
  ];
  return found === wanted && title.includes('good') ? null : `has "${found}" and no healthy "${wanted}"`;
}

/** Judges each definition once on each node, when its first command runs. */
function eachFirstRun(judge: (world: World, node: SimulatedNode, title: string) => string | null) {
  const judged = new Map<SimulatedNode, number>();
  return (world: World, node: SimulatedNode): string | null => {
    const count = judged.get(node) ?? 0;
    if (count === node.signers.ran.size) return null;
    judged.set(node, count + 1);
    return judge(world, node, [...node.signers.ran][count] ?? '');
  };
}

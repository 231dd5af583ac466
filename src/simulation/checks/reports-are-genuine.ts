/**
 * Checks that no node forwards a forged report, and that the leader never replaces a member's report by an
 * older one. Once faults are over, the leader has the newest report of every running member.
 */
import { type Report, reportText } from '../../node/protocol/index.ts';
import { reportsKnownTo } from '../world/known-reports.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';

const name = 'reports-are-genuine';

export function reportsAreGenuine(): Check {
  /** Reports as honest authors sent them. After a restored backup an author may use a count twice. */
  const said = new Set<string>();
  /**
   * The leader's reports before this step. Another leader, or its next process, begins with what it has
   * stored.
   */
  let before: {
    readonly leader: SimulatedNode;
    readonly starts: number;
    readonly known: ReturnType<typeof reportsKnownTo>;
  } | null = null;

  return {
    name,
    sent: (world, node, message) => {
      if (message.type !== 'reports' || node.lies !== null) return;
      for (const report of message.entries) {
        const text = reportText(report);
        if (report.key === node.signer.publicKey) said.add(text);
        else if (!said.has(text) && !isLiar(world, report))
          world.violate(name, node, `passes on a report that ${authorOf(world, report)} never made`);
      }
    },
    afterStep: (world, node) => {
      if (node !== world.leader) return null;
      const known = reportsKnownTo(node);
      if (known === before?.known) return null;
      const earlier = before?.leader === node && before.starts === node.starts ? before.known : null;
      before = { leader: node, starts: node.starts, known };
      if (earlier === null) return null;
      const older = known
        .changedSince(earlier)
        .find(([author, { report }]) => report.count < (earlier.get(author)?.report.count ?? 0));
      return older === undefined ? null : `took an older report of ${world.byFingerprint(older[0])?.name}`;
    },
    atEnd: (world) => unheard(world).map((detail) => ({ node: world.leader, detail })),
  };
}

function isLiar(world: World, { key }: Report): boolean {
  return world.nodes.some(({ lies, signer }) => lies !== null && signer.publicKey === key);
}

function authorOf(world: World, { key }: Report): string {
  return world.nodes.find(({ signer }) => signer.publicKey === key)?.name ?? key;
}

/** Running members whose current version is missing in the leader's reports. */
function unheard(world: World): string[] {
  const { membership } = world.leader.context ?? {};
  if (membership === null || membership === undefined || world.leader.lies !== null) return [];
  const known = reportsKnownTo(world.leader);
  const isMember = (node: SimulatedNode) =>
    node !== world.leader &&
    node.process !== null &&
    node.context?.revoked !== true &&
    node.context?.membership?.groveId === membership.groveId &&
    membership.members.includes(node.fingerprint);
  return world.honest.filter(isMember).flatMap((node) => {
    const seq = known.get(node.fingerprint)?.report.seq;
    if (seq === node.version?.seq) return [];
    return [`knows that ${node.name} holds ${seq ?? 'nothing'}, which holds ${node.version?.seq}`];
  });
}

/**
 * The actors `tree` and `reports` have no states. This view draws their links instead, with everything
 * flowing from left to right.
 */
import '../styles/gossip.css';
import type { ComponentChildren } from 'preact';
import { naturalOrder } from '../../../support/text/index.ts';
import type { PeerLinksRow, ReportsGossip, TreeGossip } from '../../contract.ts';
import { contexts } from '../data/live.ts';
import { about, nameOf } from '../data/node.ts';
import { counted } from '../data/plain-words.ts';
import { ScrollBox } from '../parts/scroll-box.tsx';
import { addressOfPart, gossipActors, selectedActor, wantedActor } from './selection.ts';

/** Pixels from the middle of one box to the middle of the next, as in gossip.css. */
const rowPitch = 50;

/** A peer with the line that joins it to this node. */
interface Box {
  readonly name: string;
  readonly note: string;
  /**
   * Classes: `dashed` is a lazy link, `used` is coloured, `thin` carried only an announcement, `many` stands
   * for several peers.
   */
  readonly look: string;
}

export function GossipView() {
  const gossip = contexts.value.get(selectedActor.value ?? '')?.gossip;
  return (
    <section
      class={`chart-part gossip of-${gossip?.actor === 'reports' ? 'report' : 'version'}`}
      aria-label="Gossip"
    >
      <nav class="parts" aria-label="What is drawn">
        {Object.entries(gossipActors).map(([actor, title]) => (
          <a key={actor} href={addressOfPart('gossip', { actor })} aria-current={wantedActor.value === actor}>
            {title}
          </a>
        ))}
      </nav>
      {gossip === undefined && <p class="empty">Waiting for the node…</p>}
      {gossip?.actor === 'tree' && <Tree {...gossip} />}
      {gossip?.actor === 'reports' && <Reports {...gossip} />}
    </section>
  );
}

function Tree({ seq, from, inbound, outbound }: TreeGossip) {
  const boxes = (rows: TreeGossip['inbound']) =>
    boxesOf(rows, ({ mode, newest }) => ({
      note: newest === null ? mode : `${mode} · ${newest}`,
      look: `${mode === 'lazy' ? 'dashed' : ''} ${newest === null ? '' : 'used'} ${newest === 'announced' ? 'thin' : ''}`,
    }));
  return (
    <Flow
      title={originOf(seq, from)}
      note={seq === 0 ? '' : `version ${seq}`}
      inbound={boxes(inbound)}
      outbound={boxes(outbound)}
    >
      {inbound.length === 0 ? (
        <li>This node has no links.</li>
      ) : (
        <>
          <Key look="">eager: sends each version at once</Key>
          <Key look="dashed">lazy: only announces it</Key>
          <Key look="used">the way of version {seq}</Key>
        </>
      )}
    </Flow>
  );
}

function originOf(seq: number, from: string | null): string {
  if (seq === 0) return 'This node has no version yet';
  if (from === null) return `Version ${seq} was read from this node’s disk`;
  return `Version ${seq} ${from === about.value?.fingerprint ? 'was published here' : `came from ${nameOf(from)}`}`;
}

function Reports(gossip: ReportsGossip) {
  const { leader, rank, relayed, waiting, unconfirmed } = gossip;
  const inbound = boxesOf(gossip.inbound, () => ({ note: 'reports directly', look: 'used' }));
  if (relayed > 0)
    inbound.push({ name: counted(relayed, 'member'), note: 'through other members', look: 'used many' });
  const outbound = boxesOf(gossip.outbound, ({ fingerprint, isNextHop, isSilent }) => ({
    note: `${fingerprint === leader ? 'leader · ' : ''}${isNextHop ? 'next hop' : isSilent ? 'does not answer' : 'not used'}`,
    look: isNextHop ? 'used' : '',
  }));
  const hop = gossip.outbound.find(({ isNextHop }) => isNextHop)?.fingerprint ?? null;
  const isBeyond = leader !== null && hop !== null && hop !== leader;
  return (
    <Flow
      title={wayOf(gossip, hop)}
      note={rank === 0 ? 'leader' : 'member'}
      inbound={inbound}
      outbound={outbound}
      beyond={isBeyond ? { name: nameOf(leader), note: 'leader', look: 'used' } : undefined}
    >
      {inbound.length + outbound.length > 0 && <Key look="used">the way to the leader</Key>}
      {rank === 0 && inbound.length === 0 && <li>No member has reported yet.</li>}
      {rank !== 0 && (
        <li>
          {counted(waiting, 'report')} waiting, {unconfirmed} not confirmed yet
        </li>
      )}
    </Flow>
  );
}

function wayOf({ leader, rank }: ReportsGossip, hop: string | null): string {
  if (leader === null) return 'This node is in no grove';
  if (rank === 0) return 'Reports end here, at the leader';
  if (hop === null) return 'Reports wait: no link leads to the leader';
  return hop === leader
    ? 'Reports go straight to the leader'
    : `Reports reach the leader through ${nameOf(hop)}`;
}

/** By name, so that a peer keeps its row when its link changes. The rows that count peers come last. */
function boxesOf<Kind>(
  rows: readonly PeerLinksRow<Kind>[],
  describe: (row: PeerLinksRow<Kind>) => Omit<Box, 'name'>,
): Box[] {
  return rows
    .map((row) => ({
      row,
      name: row.fingerprint === null ? counted(row.count, 'peer') : nameOf(row.fingerprint),
    }))
    .toSorted((a, b) => a.row.count - b.row.count || naturalOrder(a.name, b.name))
    .map(({ row, name }) => {
      const { note, look } = describe(row);
      return { name, note, look: row.fingerprint === null ? `${look} many` : look };
    });
}

interface FlowProps {
  readonly title: string;
  /** Below this node's name. */
  readonly note: string;
  readonly inbound: readonly Box[];
  readonly outbound: readonly Box[];
  /** The end of the way that begins with the used outbound link. */
  readonly beyond?: Box | undefined;
  /** The legend. */
  readonly children: ComponentChildren;
}

function Flow({ title, note, inbound, outbound, beyond, children }: FlowProps) {
  const name = nameOf(about.value?.fingerprint ?? '');
  return (
    <>
      <h2>{title}</h2>
      <ScrollBox class="flow" label="Links">
        <Boxes label="From" boxes={inbound} />
        <Lines boxes={inbound} isInbound />
        <Boxes
          label="This node"
          boxes={[{ name, note, look: `own ${inbound.some(isUsed) ? 'used' : ''}` }]}
          isTarget={inbound.length > 0}
        />
        <Lines boxes={outbound} />
        <Boxes label="To" boxes={outbound} isTarget />
        {beyond !== undefined && (
          <>
            <Lines boxes={outbound} isInbound only={isUsed} />
            <Boxes label="In the end" boxes={[beyond]} isTarget />
          </>
        )}
      </ScrollBox>
      <ul class="legend">{children}</ul>
    </>
  );
}

interface BoxesProps {
  readonly label: string;
  readonly boxes: readonly Box[];
  /** Whether arrows end at the boxes. */
  readonly isTarget?: boolean;
}

function Boxes({ label, boxes, isTarget }: BoxesProps) {
  if (boxes.length === 0) return null;
  return (
    <ul class={`boxes ${isTarget ? 'targets' : ''}`} aria-label={label} data-label={label}>
      {boxes.map(({ name, note, look }, place) => (
        <li key={place} class={look} title={name}>
          <b>{name}</b> <small>{note}</small>
        </li>
      ))}
    </ul>
  );
}

interface LinesProps {
  readonly boxes: readonly Box[];
  /** Whether the boxes stand on the left of the lines. */
  readonly isInbound?: boolean;
  readonly only?: (box: Box) => boolean;
}

/**
 * The picture is one pixel high, at the height of this node, and stretches to the room between two columns.
 */
function Lines({ boxes, isInbound, only = () => true }: LinesProps) {
  if (boxes.length === 0) return null;
  const lines = boxes
    .map((box, place) => ({ ...box, y: (place - (boxes.length - 1) / 2) * rowPitch }))
    .filter(only);
  return (
    <svg viewBox="0 0 2 1" preserveAspectRatio="none" aria-hidden="true">
      {lines
        // Used lines lie on top where all meet.
        .toSorted((a, b) => Number(isUsed(a)) - Number(isUsed(b)))
        .map(({ look, y }) => (
          <path key={y} class={look} d={isInbound ? `M0 ${y}C1 ${y} 1 0 2 0` : `M2 ${y}C1 ${y} 1 0 0 0`} />
        ))}
    </svg>
  );
}

function Key({ look, children }: { readonly look: string; readonly children: ComponentChildren }) {
  return (
    <li>
      <Lines boxes={[{ name: '', note: '', look }]} />
      {children}
    </li>
  );
}

function isUsed({ look }: Box): boolean {
  return look.includes('used');
}

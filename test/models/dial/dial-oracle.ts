/**
 * The rules `dial.*` as an oracle: which peers the dial loop has to dial, which are in back-off and for how
 * long, and which links it gives up. Where the machine draws at random, the oracle accepts every choice of
 * the right size.
 */
import type { EventFrom } from 'xstate';
import type { AddressFailure, LinkDown, MembersChanged } from '../../../machines/dial/dial-events.ts';
import type { dialMachine } from '../../../machines/index.ts';
import type { Row } from '../../machines/transition-rows.ts';
import { demand, type Happening, to } from '../model.ts';

export type DialEvent = EventFrom<typeof dialMachine>;

type Phase = 'idle' | 'dialling' | 'settling' | 'resting';

export interface PeerState {
  readonly phase: Phase;
  /** In a row. */
  readonly failures: number;
  /** Links that ended before they lasted until a round. */
  readonly unsteady: number;
  readonly links: number;
  /**
   * The kinds of addresses known for a peer: configured by an operator, hinted by a peer, and proven by a
   * link.
   */
  readonly configured: boolean;
  readonly hinted: boolean;
  readonly proven: boolean;
  readonly trading: boolean;
  /** A dial of ours has reached the peer; or its only proven address is the source of an inbound link. */
  readonly reach: 'dialled' | 'source' | null;
  /** The peer dialled the newest link. */
  readonly inbound: boolean;
  /** What a linked peer said of its links. */
  readonly says: 'few' | 'enough' | null;
  /** It has a new address that was not dialled yet. */
  readonly fresh: boolean;
}

export interface DialMemory {
  readonly size: number;
  readonly leads: boolean;
  readonly peers: { readonly [fingerprint: string]: PeerState };
  readonly suspected: boolean;
  /** Rounds until a link is traded. */
  readonly untilTrade: number;
  /** A peer is due, but the limit of parallel dials is reached: it is dialled when one of them ends. */
  readonly more: boolean;
  readonly advertising: boolean;
  /** Dials that may still fail, and the rounds since they last grew. */
  readonly allowance: number;
  readonly sinceAllowance: number;
  /** Rounds without a report of the leader, and whether a link broke since the last one. */
  readonly unheard: number;
  readonly doubts: boolean;
  readonly wasDialled: boolean;
}

/** The limits of one step: the peers that may be dialled, and the number of links that may be closed. */
interface Expectation {
  readonly memory: DialMemory;
  readonly dials: { readonly count: number; readonly from: readonly string[]; readonly trading: boolean };
  readonly retires: number;
  /** Peers whose back-off starts now, with their number of failures. */
  readonly rests: { readonly [fingerprint: string]: number };
  /** The longest of these back-offs. */
  readonly restMostMs: number;
  readonly said: readonly string[];
}

const limits = {
  parallel: 4,
  mesh: 8,
  surplusShare: 8,
  roundsOfTrade: 120,
  roundsOfSearch: 10,
  roundsToCutOff: 30,
};
const allowed = { saved: 5, advance: 3, debt: 16, rounds: 240 };
const linksOfMember = { enough: 6, most: 8 };
const linksOfLeader = { enough: 24, most: 26 };
const rests = { baseMs: 1_000, mostMs: 300_000, aloneMs: 30_000, silentMs: 86_400_000 };

export const newcomer: PeerState = {
  phase: 'idle',
  failures: 0,
  unsteady: 0,
  links: 0,
  configured: true,
  hinted: false,
  proven: false,
  trading: false,
  reach: null,
  inbound: false,
  says: null,
  fresh: false,
};

export function beginDial(
  grove: Pick<DialMemory, 'size' | 'leads' | 'peers'>,
  happening: Omit<Happening<never>, 'event' | 'planned'>,
) {
  const memory = {
    ...grove,
    suspected: false,
    untilTrade: 0,
    more: false,
    advertising: true,
    allowance: allowed.saved,
    sinceAllowance: 0,
    unheard: 0,
    doubts: true,
    wasDialled: false,
  };
  return judge(memory, round(still(memory)), happening);
}

export function judgeDial(before: DialMemory, happening: Happening<DialEvent>): DialMemory {
  return judge(before, happens(before, happening.event), happening);
}

function judge(
  before: DialMemory,
  expected: Expectation,
  { rows, after }: Omit<Happening<never>, 'event' | 'planned'>,
) {
  const spawned = rows.flatMap((row) => ('spawn' in row ? [row.spawn] : []));
  const isHub = linked(expected.memory).some((peer) => expected.memory.peers[peer]?.reach === 'source');
  demand(isHub || !spawned.includes('probe'), 'only a hub probes its peers');
  const dialled = dialledPeers(spawned);
  const { count, from, trading } = expected.dials;
  demand(
    dialled.every((peer) => from.includes(peer)),
    `dials ${dialled}, may dial ${from}`,
  );
  demand(dialled.length === count, `dials ${dialled.length} members, should dial ${count} of ${from}`);
  const { memory } = expected;
  const passed = hubs(memory).filter((peer) => from.includes(peer) && !dialled.includes(peer));
  demand(
    passed.length === 0 || linked(memory).length > 0 || dialled.every((peer) => hubs(memory).includes(peer)),
    `dials ${dialled} before ${passed}, which answered last`,
  );
  const next = dialled.reduce(
    (known, peer) => withPeer(known, peer, { phase: 'dialling', trading, fresh: false }),
    memory,
  );
  for (const [peer, { configured }] of Object.entries(next.peers))
    demand(
      !configured || !spawned.includes(`introduction.${addressOf(peer)}`),
      'a member is dialled, and asked for no introduction',
    );
  judgeSaid(expected, rows);
  judgeRests(expected, rows);
  const running = dialledPeers(after.children.map(({ id }) => id)).toSorted();
  const dialling = inPhase(next, 'dialling').toSorted();
  demand(running.join() === dialling.join(), `attempts for ${running}, should be for ${dialling}`);
  return judgePlans(before, next, rows, after);
}

export function addressOf(fingerprint: string, net = 0): string {
  return `10.${net}.0.${fingerprint.charCodeAt(0)}:7891`;
}

/** The peers of the dial attempts among these actors. */
export function dialledPeers(ids: readonly string[]): readonly string[] {
  return ids.flatMap((id) => (id.startsWith('dial.') ? [id.slice('dial.'.length)] : []));
}

function judgePlans(
  before: DialMemory,
  next: DialMemory,
  rows: readonly Row[],
  { planned }: Happening<never>['after'],
): DialMemory {
  const plans = (type: string) =>
    planned.flatMap(({ event }) =>
      event.type === type ? [(event as { fingerprint?: string }).fingerprint ?? ''] : [],
    );
  demand(same(plans('rest.over'), inPhase(next, 'resting')), 'who rests is woken once, and nobody else');
  demand(
    same(plans('acceptance.over'), inPhase(next, 'settling')),
    'who has to accept a link has a moment to do so',
  );
  const rounds = planned.filter(({ event }) =>
    /^xstate\.after\.(round|suspected)Interval/.test(event.type),
  ).length;
  demand(rounds === 1, 'there is one next round');
  const advertising = plans('advertise.due').length;
  const isSent = to(rows, 'parent').some(({ type }) => type === 'peers.changed');
  demand(advertising <= 1, 'changes are told together');
  demand(!isSent || before.advertising, 'peers are told when it is due');
  return { ...next, advertising: advertising === 1 };
}

function judgeSaid({ memory, retires, said }: Expectation, rows: readonly Row[]): void {
  const events = to(rows, 'parent') as readonly {
    type: string;
    fingerprint?: string;
    rows?: { fingerprint: string }[];
  }[];
  const given = events.flatMap(({ type, fingerprint }) =>
    type === 'link.retire' ? [fingerprint ?? ''] : [],
  );
  demand(given.length === retires, `gives up ${given.length} links, should give up ${retires}`);
  for (const peer of given)
    demand((memory.peers[peer]?.links ?? 0) > 0, 'only a link that is up is given up');
  for (const peer of given) demand(!depends(memory, peer), `gives up the link that ${peer} depends on`);
  const words = events.filter(({ type }) => /^link\.dialled|^dial\.failed/.test(type));
  const spoken = words.map(({ type, fingerprint }) => `${type} ${fingerprint}`);
  demand(same(spoken, said), `says ${spoken}, should say ${said}`);
  for (const { rows: saved = [] } of events) {
    for (const { fingerprint } of saved)
      demand(/^[a-j]$/.test(fingerprint), 'only members and former members are saved');
  }
}

/** Between half of and all of a second, doubled with each failure, up to the longest. */
function judgeRests(expected: Expectation, rows: readonly Row[]): void {
  const started = rows.flatMap((row) => {
    if (!('raise' in row)) return [];
    const { type, fingerprint = '' } = row.raise as { type: string; fingerprint?: string };
    return type === 'rest.over' ? [{ fingerprint, delay: row.delay }] : [];
  });
  demand(
    same(
      started.map(({ fingerprint }) => fingerprint),
      Object.keys(expected.rests),
    ),
    'who failed rests',
  );
  for (const { fingerprint, delay } of started) {
    const failures = expected.rests[fingerprint] ?? 1;
    const longest = Math.min(rests.baseMs * 2 ** (failures - 1), expected.restMostMs);
    demand(delay >= longest / 2 - 1 && delay <= longest, `rests ${delay} ms after ${failures} failures`);
  }
}

function happens(memory: DialMemory, event: DialEvent): Expectation {
  const expected = still(memory);
  const { type } = event;
  if (type.startsWith('xstate.after.sweep')) return expected;
  if (type.startsWith('xstate.after.')) return round(expected);
  if ('actorId' in event) return ended(expected, String(event.actorId).replace('dial.', ''), outputOf(event));
  switch (type) {
    case 'round.wanted':
      return memory.suspected ? expected : round(expected);
    case 'wake': {
      const fresh = { failures: 0, unsteady: 0 };
      const woken = Object.keys(memory.peers).reduce(
        (known, peer) =>
          withPeer(known, peer, { ...fresh, ...(phaseOf(known, peer) === 'resting' ? idle : {}) }),
        memory,
      );
      const after = still({ ...woken, allowance: allowed.saved });
      return memory.suspected ? after : round(after);
    }
    case 'revocation.suspected':
      if (event.on) return still({ ...memory, suspected: true });
      return memory.suspected ? round(still({ ...memory, suspected: false })) : expected;
    case 'rest.over': {
      const rested = still(withPeer(memory, event.fingerprint, idle));
      return event.retry ? wants(rested, [event.fingerprint]) : rested;
    }
    case 'leader.heard': {
      const untilTrade = searches(memory) ? limits.roundsOfTrade : memory.untilTrade;
      return still({ ...memory, unheard: 0, doubts: false, untilTrade });
    }
    case 'acceptance.over':
      return fails(expected, event.fingerprint);
    case 'link.up':
      return up(expected, event.fingerprint, event.direction === 'inbound');
    case 'link.down':
      return down(expected, event);
    case 'hints':
      if (event.entries[0]?.links !== undefined)
        return still(withPeer(memory, event.from, { says: event.entries[0].links < 6 ? 'few' : 'enough' }));
      // Members are told of by members.
      return event.from in memory.peers
        ? hinted(
            expected,
            event.entries.map(({ fingerprint }) => fingerprint),
          )
        : expected;
    case 'addresses.told':
      return event.rows.reduce((after, { fingerprint }) => addressGiven(after, fingerprint), expected);
    case 'members.changed':
      return changes(expected, event);
    default:
      return expected;
  }
}

const idle = { phase: 'idle' as const };

function still(memory: DialMemory): Expectation {
  return {
    memory,
    dials: { count: 0, from: [], trading: false },
    retires: 0,
    rests: {},
    restMostMs: rests.mostMs,
    said: [],
  };
}

function round(expected: Expectation): Expectation {
  const { memory } = expected;
  const steadied = linked(memory).reduce(
    (known, peer) => withPeer(known, peer, { unsteady: 0 }),
    aged(memory),
  );
  const links = counted(steadied).length;
  const { enough, most } = linksOf(memory);
  const untilTrade = memory.suspected
    ? 0
    : Math.max(0, Math.min(memory.untilTrade, roundsOfTrade(steadied)) - 1);
  const next = { ...expected, memory: { ...steadied, untilTrade } };
  if (isMesh(memory) || links < enough) return plans(next, Object.keys(memory.peers));
  const retires = Math.min(spare(steadied).length, Math.ceil((links - most) / limits.surplusShare));
  if (retires > 0) return { ...quiet(next), retires };
  const waiting = waits(steadied, Object.keys(steadied.peers), true);
  const count = untilTrade === 0 && inFlight(steadied).length === 0 ? Math.min(1, waiting.length) : 0;
  return { ...quiet(next), dials: { count, from: waiting, trading: true } };
}

/** One more round without a report of the leader, and towards one more dial that may fail. */
function aged(before: DialMemory): DialMemory {
  const memory = { ...before, unheard: before.leads ? 0 : before.unheard + 1 };
  const cutOff = memory.unheard >= limits.roundsToCutOff;
  if (memory.sinceAllowance + 1 < (cutOff ? limits.roundsOfSearch : allowed.rounds))
    return { ...memory, sinceAllowance: memory.sinceAllowance + 1 };
  const left = cutOff ? Math.max(0, memory.allowance) : memory.allowance;
  return { ...memory, sinceAllowance: 0, allowance: Math.min(allowed.saved, left + 1) };
}

function searches({ leads, doubts, unheard }: DialMemory): boolean {
  return !leads && (doubts || unheard >= limits.roundsToCutOff);
}

function roundsOfTrade(memory: DialMemory): number {
  return searches(memory) ? limits.roundsOfSearch : limits.roundsOfTrade;
}

function depends({ peers }: DialMemory, peer: string): boolean {
  const { says, inbound, reach } = peers[peer] ?? newcomer;
  return says === null ? (inbound || reach === 'source') && reach !== 'dialled' : says === 'few';
}

function spare(memory: DialMemory): readonly string[] {
  return linked(memory).filter((peer) => !depends(memory, peer));
}

/** All links but those that dependants dialled before the last round. */
function counted(memory: DialMemory): readonly string[] {
  return linked(memory).filter((peer) => {
    const { inbound, unsteady } = memory.peers[peer] ?? newcomer;
    return !(inbound && unsteady === 0 && depends(memory, peer));
  });
}

/** The two members that were reached last. In the model, a later letter was seen later. */
function hubs({ peers }: DialMemory): readonly string[] {
  return Object.keys(peers)
    .filter((peer) => peers[peer]?.reach === 'dialled' && peers[peer].links === 0)
    .toSorted()
    .slice(-2);
}

function mayAnswer({ configured, proven, reach }: PeerState): boolean {
  return configured || (proven && reach !== 'source');
}

function linksOf({ leads }: DialMemory): typeof linksOfMember {
  return leads ? linksOfLeader : linksOfMember;
}

/** No peer waits for the end of another dial. */
function quiet(expected: Expectation): Expectation {
  return { ...expected, memory: { ...expected.memory, more: false } };
}

/** Dials between two rounds, to some peers or to any. A node that seems to be revoked makes none. */
function wants(expected: Expectation, some: readonly string[] | null): Expectation {
  const { suspected, peers, more } = expected.memory;
  if (suspected) return expected;
  const planned = plans(expected, some ?? Object.keys(peers));
  return some !== null && more ? { ...planned, memory: { ...planned.memory, more } } : planned;
}

function plans(expected: Expectation, peers: readonly string[]): Expectation {
  const { memory } = expected;
  const waiting = waits(memory, peers);
  const under = inFlight(memory).length;
  const missing = isMesh(memory) ? waiting.length : linksOf(memory).enough - counted(memory).length - under;
  const wanted = Math.min(missing, waiting.length);
  const count = Math.max(0, Math.min(wanted, limits.parallel - under));
  const more = (isMesh(memory) || memory.leads) && wanted > count;
  const dials = { count: Math.min(count, dialsWithRoom(memory, waiting)), from: waiting, trading: false };
  return { ...expected, memory: { ...memory, more }, dials };
}

/** A node without a link keeps two dials for members that answered. */
function dialsWithRoom(memory: DialMemory, waiting: readonly string[]): number {
  if (linked(memory).length > 0 || hubs(memory).length === 0) return waiting.length;
  const isDoubtful = (peer: string) => {
    const { reach, failures } = memory.peers[peer] ?? newcomer;
    return !hubs(memory).includes(peer) && (reach !== 'dialled' || failures > 0);
  };
  const doubtful = waiting.filter(isDoubtful).length;
  const room = Math.max(0, 2 - inFlight(memory).filter(isDoubtful).length);
  return waiting.length - doubtful + Math.min(doubtful, room);
}

/** A peer without a link is dialled at its new address, regardless of back-off and other dials. */
function addressGiven(expected: Expectation, peer: string): Expectation {
  const known = expected.memory.peers[peer];
  if (known === undefined) return expected;
  const memory = withPeer(expected.memory, peer, {
    configured: known.configured || !known.proven,
    reach: known.reach === 'source' ? null : known.reach,
  });
  if (known.links > 0 || known.phase === 'settling') return { ...expected, memory };
  return {
    ...expected,
    memory: withPeer(memory, peer, idle),
    dials: { count: 1, from: [peer], trading: false },
  };
}

function ended(expected: Expectation, peer: string, failures: readonly AddressFailure[] | null): Expectation {
  const known = expected.memory.peers[peer];
  if (known === undefined) return expected;
  if (failures === null) {
    const said = [...expected.said, `link.dialled ${peer}`];
    return { ...expected, memory: withPeer(expected.memory, peer, { phase: 'settling' }), said };
  }
  const wrong = failures.some(({ kind }) => kind === 'wrong_fingerprint');
  const hinted = known.hinted && !wrong;
  const memory = withPeer(expected.memory, peer, { hinted, trading: false });
  return fails({ ...expected, memory, restMostMs: longestRest(memory, peer) }, peer);
}

/** After a dial without an answer. */
function longestRest(memory: DialMemory, peer: string): number {
  const known = memory.peers[peer] ?? newcomer;
  if (!mayAnswer(known)) return rests.silentMs;
  const mayBeApart = memory.leads ? !memory.wasDialled : memory.doubts;
  const isUrgent = linked(memory).length === 0 || searches(memory) || (mayBeApart && known.failures < 20);
  return isUrgent && hubs(memory).includes(peer) ? rests.aloneMs : rests.mostMs;
}

/** A peer with an inbound link has no back-off. */
function fails(expected: Expectation, peer: string): Expectation {
  const { memory } = expected;
  const known = memory.peers[peer];
  if (known === undefined) return expected;
  if (known.links > 0)
    return goOn({ ...expected, memory: withPeer(memory, peer, { ...idle, trading: false }) });
  const failures = known.failures + 1;
  const allowance = Math.max(memory.allowance - 1, -allowed.debt);
  const rested = withPeer({ ...memory, allowance }, peer, { phase: 'resting', failures, trading: false });
  return goOn({ ...expected, memory: rested, rests: { ...expected.rests, [peer]: failures } });
}

/** A dial has ended, so a waiting peer may be dialled. */
function goOn(expected: Expectation): Expectation {
  return expected.memory.more ? wants(expected, null) : expected;
}

function up(expected: Expectation, peer: string, inbound: boolean): Expectation {
  const { memory } = expected;
  const known = memory.peers[peer];
  if (known === undefined) return expected;
  const { links, unsteady, trading, phase } = known;
  const others = counted(memory).filter((one) => one !== peer).length;
  const mayRetire = others >= linksOf(memory).enough && spare(memory).some((one) => one !== peer);
  const retires = trading && !isMesh(memory) && mayRetire ? 1 : 0;
  const isNew = !known.configured && !known.proven;
  const wasDialled = memory.wasDialled || (inbound && known.reach !== 'dialled');
  const next = withPeer(memory, peer, {
    links: links + 1,
    failures: 0,
    unsteady: unsteady + 1,
    trading: false,
    proven: !known.configured,
    reach: known.reach === 'source' || (inbound && isNew) ? 'source' : inbound ? known.reach : 'dialled',
    inbound,
    fresh: false,
    phase: phase === 'dialling' ? phase : 'idle',
  });
  const untilTrade = trading ? roundsOfTrade(memory) : memory.untilTrade;
  return { ...goOn({ ...expected, memory: { ...next, untilTrade, wasDialled } }), retires };
}

function down(expected: Expectation, { fingerprint: peer, error, greeted }: LinkDown): Expectation {
  const { memory } = expected;
  const known = memory.peers[peer];
  if (known === undefined) return expected;
  if (known.links === 0 || greeted === false)
    return known.phase === 'settling' ? fails(expected, peer) : expected;
  const fewer = withPeer(memory, peer, { links: known.links - 1 });
  if (known.links > 1) return { ...expected, memory: fewer };
  const woken = (linked(fewer).length > 0 ? [] : hubs(fewer)).filter(
    (hub) => hub !== peer && phaseOf(fewer, hub) === 'resting' && (fewer.peers[hub]?.unsteady ?? 0) <= 1,
  );
  const next = woken.reduce(
    (after, hub) => withPeer(after, hub, idle),
    withPeer({ ...fewer, doubts: memory.doubts || error }, peer, { inbound: false, says: null }),
  );
  const lost = { ...expected, memory: next };
  if (known.phase !== 'idle') return lost;
  const left = linked(next).length;
  if (known.unsteady > 1) {
    if (!error && left > 0) return lost;
    const resting = withPeer(next, peer, { phase: 'resting' });
    return { ...lost, memory: resting, rests: { [peer]: known.unsteady - 1 } };
  }
  const tooFew = counted(next).length < linksOf(memory).enough && !isMesh(memory) && known.unsteady === 0;
  if (left === 0 || (tooFew && !error)) return wants(lost, null);
  return error ? wants(lost, [peer]) : lost;
}

function hinted(expected: Expectation, isSent: readonly string[]): Expectation {
  const { memory } = expected;
  const news = isSent.filter((peer) => memory.peers[peer]?.hinted === false);
  const next = news.reduce((known, peer) => {
    const rested = phaseOf(known, peer) === 'resting' ? idle : {};
    return withPeer(known, peer, { hinted: true, fresh: known.peers[peer]?.links === 0, ...rested });
  }, memory);
  const misses = isMesh(next) || counted(next).length < linksOf(next).enough;
  return news.length > 0 && misses
    ? wants({ ...expected, memory: next }, news)
    : { ...expected, memory: next };
}

function changes(expected: Expectation, { members, leads = false }: MembersChanged): Expectation {
  const { memory } = expected;
  const kept = Object.entries(memory.peers).filter(([peer]) => members.includes(peer));
  const fresh = members.filter((peer) => peer !== 'us' && !(peer in memory.peers));
  const peers = Object.fromEntries([...kept, ...fresh.map((peer) => [peer, newcomer] as const)]);
  const hasLostHub = linked(memory).some(
    (peer) => !members.includes(peer) && memory.peers[peer]?.reach === 'dialled',
  );
  const next = { ...memory, peers, leads, size: members.length, doubts: memory.doubts || hasLostHub };
  return wants({ ...expected, memory: next }, memory.more ? null : fresh);
}

/** What an attempt failed with; null when it gave a link. */
function outputOf(event: DialEvent): readonly AddressFailure[] | null {
  if (!('output' in event)) return [];
  return event.output.outcome === 'failed' ? event.output.attempts : null;
}

export function addressesOf({ configured, hinted: isSent, proven }: PeerState): number {
  return [configured, isSent, proven].filter(Boolean).length;
}

function withPeer(memory: DialMemory, peer: string, change: Partial<PeerState>): DialMemory {
  const known = memory.peers[peer];
  return known === undefined
    ? memory
    : { ...memory, peers: { ...memory.peers, [peer]: { ...known, ...change } } };
}

function waits(memory: DialMemory, among: readonly string[], trading = false): readonly string[] {
  return among.filter((peer) => {
    const known = memory.peers[peer];
    if (known?.phase !== 'idle' || addressesOf(known) === 0 || known.links > 0) return false;
    if (memory.allowance > 0 || linked(memory).length === 0 || (searches(memory) && mayAnswer(known)))
      return true;
    if (trading) return false;
    if (known.reach === 'dialled' && (memory.leads || known.failures === 0 || known.fresh)) return true;
    return known.fresh && memory.allowance > -allowed.advance;
  });
}

function inFlight(memory: DialMemory): readonly string[] {
  return [...inPhase(memory, 'dialling'), ...inPhase(memory, 'settling')].filter(
    (peer) => memory.peers[peer]?.links === 0,
  );
}

function inPhase({ peers }: DialMemory, phase: Phase): readonly string[] {
  return Object.keys(peers).filter((peer) => peers[peer]?.phase === phase);
}

function linked({ peers }: DialMemory): readonly string[] {
  return Object.keys(peers).filter((peer) => (peers[peer]?.links ?? 0) > 0);
}

function isMesh({ size }: DialMemory): boolean {
  return size <= limits.mesh;
}

function phaseOf({ peers }: DialMemory, peer: string): Phase | undefined {
  return peers[peer]?.phase;
}

function same(left: readonly string[], right: readonly string[]): boolean {
  return left.toSorted().join() === right.toSorted().join();
}

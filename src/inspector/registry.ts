/**
 * Defines the metrics. Their values are read at each scrape. Only members and apps in trouble have series of
 * their own, so the number of series does not grow with a healthy grove.
 */
import { Counter, Gauge, Registry } from 'prom-client';
import type { FleetTroubles } from '../deploy/apps/methods/fleet-results.ts';
import type { MemberStatus, RolloutCounts } from '../deploy/rollouts/methods/results.ts';
import type { TrialState } from '../deploy/trials/words/trial-state.ts';
import { residentBytes } from '../files/index.ts';
import type { GroveState, GroveStatus } from '../operator/index.ts';
import type { Clock } from '../ports/index.ts';
import type { InspectedNode } from './inspected-node.ts';
import type { PublishTimes } from './publish-times.ts';

export interface MetricsParts {
  readonly node: InspectedNode;
  readonly clock: Clock;
  /** Open pages, and bytes that wait for them to read. */
  readonly feeds: { readonly pages: number; readonly waitingBytes: number };
  readonly publishTimes: PublishTimes;
}

interface MetricValues {
  readonly counts: ReadonlyMap<string, number>;
  /** Status and rollout are read once for each scrape. */
  readonly status: () => GroveStatus;
  readonly rollout: () => RolloutCounts | null;
  readonly troubles?: () => FleetTroubles | undefined;
  readonly lag: () => number;
  readonly busyShare: () => number;
  /** Since the Unix epoch. */
  readonly startedSeconds: number;
}

const states: readonly GroveState[] = [
  'outside',
  'joining',
  'following',
  'leading',
  'suspected-revoked',
  'revoked',
  'degraded',
];

const statuses: { readonly [State in MemberStatus['state']]: true } = {
  'up-to-date': true,
  applying: true,
  failing: true,
  behind: true,
  silent: true,
  off: true,
  invited: true,
  unknown: true,
  revoked: true,
};

// w[impl monitoring.conventions] w[impl monitoring.alerts] w[impl monitoring.dashboard] w[impl monitoring.no-leader]
/** Names follow https://prometheus.io/docs/practices/naming: base units, `_total` for what only rises, `_info` for facts. */
export function createRegistry(parts: MetricsParts, values: MetricValues): Registry {
  const registry = new Registry();
  const gauge: Add = (name, help, read) => {
    new Gauge({ name, help, registers: [registry], collect: gaugeReader(read) });
  };
  const total: Add = (name, help, read) => {
    new Counter({ name, help, registers: [registry], collect: counterReader(read) });
  };
  addInfo(registry, parts, values);
  addGrove(gauge, values);
  addProblems(registry, values);
  addRollout(registry, gauge, values);
  addTroubles(registry, values);
  addTrial(registry, values);
  addNode(gauge, parts, values);
  addCounts(total, parts, values);
  addProcess(gauge, total, parts, values);
  return registry;
}

type Add = (name: string, help: string, read: () => number) => void;

function addInfo(registry: Registry, { node }: MetricsParts, { status }: MetricValues): void {
  new Gauge({
    name: 'grove_build_info',
    help: 'Always 1; the labels name the releases of Grove and of Node.js.',
    labelNames: ['version', 'node_version'],
    registers: [registry],
  }).set({ version: node.version, node_version: process.versions.node }, 1);
  new Gauge({
    name: 'grove_info',
    help: 'Always 1; grove_build_info says more.',
    labelNames: ['version'],
    registers: [registry],
  }).set({ version: node.version }, 1);
  new Gauge({
    name: 'grove_state',
    help: 'The state of the node in its grove: 1 for the current state.',
    labelNames: ['state'],
    registers: [registry],
    collect() {
      const now = status().state;
      for (const state of states) this.set({ state }, state === now ? 1 : 0);
    },
  });
}

function addGrove(gauge: Add, { status }: MetricValues): void {
  type Member = GroveStatus & { readonly is_member: true };
  const member = (read: (status: Member) => number) => () => {
    const now = status();
    return now.is_member ? read(now) : 0;
  };
  gauge('grove_is_member', 'Whether this node is in a grove.', () => (status().is_member ? 1 : 0));
  gauge(
    'grove_is_leader',
    'Whether this node leads its grove.',
    member(({ role }) => (role === 'leader' ? 1 : 0)),
  );
  gauge(
    'grove_seq',
    'The version in force.',
    member(({ current_seq }) => current_seq),
  );
  gauge(
    'grove_members',
    'Members of the grove, this node included.',
    member(({ members_count }) => members_count),
  );
  gauge(
    'grove_params',
    'Params of the grove.',
    member(({ params_count }) => params_count),
  );
  gauge(
    'grove_links',
    'Members this node is linked to.',
    member(({ connected_peers }) => connected_peers),
  );
  gauge('grove_problems', 'Problems that seedling-ctl status lists.', () => status().problems.length);
}

// w[impl monitoring.problems]
/** Beside `grove_problems`, their number: one series for each code there is. */
function addProblems(registry: Registry, { status }: MetricValues): void {
  new Gauge({
    name: 'grove_problem',
    help: 'Problems that seedling-ctl status lists, by their code.',
    labelNames: ['code'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { code } of status().problems) this.inc({ code });
    },
  });
}

// w[impl monitoring.rollout]
/** On the leader only: other members know a part. */
function addRollout(registry: Registry, gauge: Add, { rollout }: MetricValues): void {
  gauge(
    'grove_rollout_lost_members',
    'Members that vanished before they confirmed the newest version; 0 on other nodes than the leader.',
    () => rollout()?.lost ?? 0,
  );
  gauge(
    'grove_rollout_unhealthy_members',
    'Members that report an unhealthy app; 0 on other nodes than the leader.',
    () => rollout()?.unhealthy ?? 0,
  );
  gauge('grove_rollout_through', 'Whether this node leads and every reachable member is up to date.', () =>
    rollout()?.isThrough === true ? 1 : 0,
  );
  new Gauge({
    name: 'grove_rollout_members',
    help: 'Members by their state, such as up-to-date, behind or off, as the leader knows it.',
    labelNames: ['state'],
    registers: [registry],
    collect() {
      this.reset();
      const counts = rollout();
      if (counts === null) return;
      for (const state of Object.keys(statuses)) this.set({ state }, 0);
      for (const [state, count] of counts.states) this.set({ state }, count);
    },
  });
}

function addTroubles(registry: Registry, { troubles }: MetricValues): void {
  const add = (list: 'members' | 'apps', name: string, labelNames: readonly string[], help: string) =>
    new Gauge({
      name,
      help,
      labelNames,
      registers: [registry],
      collect() {
        this.reset();
        for (const labels of troubles?.()?.[list] ?? []) this.set(labels, 1);
      },
    });
  add(
    'members',
    'grove_member_trouble',
    ['member', 'state'],
    'On the leader: 1 for each member that is off, silent, behind or failing.',
  );
  add(
    'apps',
    'grove_app_trouble',
    ['member', 'app', 'state'],
    'On the leader: 1 for each app that is refused, failing, unhealthy or undone.',
  );
  new Gauge({
    name: 'grove_app_fetch_ratio',
    help: 'For each app that waits for its files: the share that has arrived, in tenths. The leader has those of all members.',
    labelNames: ['member', 'app'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { tenths, ...labels } of troubles?.()?.fetches ?? []) this.set(labels, tenths / 10);
    },
  });
}

const runningTrial: readonly TrialState[] = ['confirming', 'baking', 'asking', 'passed', 'paused'];

// g[impl trial.metrics]
function addTrial(registry: Registry, { rollout }: MetricValues): void {
  new Gauge({
    name: 'grove_trial_state',
    help: 'On the leader: 1 for the state of the running trial; all are 0 without a trial.',
    labelNames: ['state'],
    registers: [registry],
    collect() {
      this.reset();
      const counts = rollout();
      if (counts === null) return;
      for (const state of runningTrial) this.set({ state }, state === counts.trial?.state ? 1 : 0);
    },
  });
}

function addNode(gauge: Add, { node, feeds }: MetricsParts, { lag, busyShare }: MetricValues): void {
  gauge(
    'grove_connections',
    'QUIC connections, of members and of operators.',
    () => node.numbers().connections,
  );
  gauge(
    'grove_requests_in_flight',
    'Requests of operators under way.',
    () => node.numbers().requestsInFlight,
  );
  gauge('grove_inspector_pages', 'Pages of the inspector that are open.', () => feeds.pages);
  gauge(
    'grove_inspector_waiting_bytes',
    'Bytes that open pages of the inspector have not read yet.',
    () => feeds.waitingBytes,
  );
  gauge('grove_event_loop_lag_seconds', 'How late a timer fired at this scrape.', lag);
  gauge('grove_event_loop_busy_ratio', 'Share of the last whole 15 seconds with work to do.', busyShare);
}

function addCounts(total: Add, { node }: MetricsParts, { counts }: MetricValues): void {
  for (const [name, help] of Object.entries(eventHelp)) total(name, help, () => counts.get(name) ?? 0);
  total(
    'grove_malformed_lines_total',
    'Lines from peers that break the protocol.',
    () => node.numbers().malformedLines,
  );
  total(
    'grove_unknown_messages_total',
    'Messages of a type this node does not know.',
    () => node.numbers().unknownMessages,
  );
}

const eventHelp: { readonly [name: string]: string } = {
  grove_payloads_applied_total: 'Versions stored and put in force.',
  grove_payloads_received_total: 'Versions with a good signature that came over a link.',
  grove_payloads_rejected_total: 'Versions that came over a link and were refused or parked.',
  grove_publishes_rejected_total: 'Changes of operators that were refused.',
  grove_links_opened_total: 'Links on which both nodes have said hello.',
  grove_links_closed_total: 'Links that were open and have closed.',
  grove_trials_started_total: 'Trials that this node began as leader.',
  grove_trials_promoted_total: 'Trials that this node promoted.',
  grove_trials_aborted_total: 'Trials that this node aborted, by itself or for an operator.',
};

/** Under the names that every client library uses for its own process. */
function addProcess(gauge: Add, total: Add, { node }: MetricsParts, { startedSeconds }: MetricValues): void {
  total('grove_event_loop_busy_seconds_total', 'Time in which the event loop had work to do.', () =>
    node.busySeconds(),
  );
  total('process_cpu_seconds_total', 'User and system CPU time.', () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000_000;
  });
  gauge('process_resident_memory_bytes', 'Resident memory.', residentBytes);
  gauge('process_start_time_seconds', 'When the node started, since the Unix epoch.', () => startedSeconds);
}

function gaugeReader(read: () => number) {
  return function (this: Gauge): void {
    this.set(read());
  };
}

/** A counter kept elsewhere: the library's own is set anew to what that one says. */
function counterReader(read: () => number) {
  return function (this: Counter): void {
    this.reset();
    this.inc(read());
  };
}

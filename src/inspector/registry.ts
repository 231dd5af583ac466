/**
 * Defines the metrics. Each scrape gets a registry of its own. Only members and apps in trouble have series
 * of their own, so the number of series does not grow with a healthy grove.
 */
import { Counter, Gauge, Registry } from 'prom-client';
import type { FleetTroubles } from '../deploy/operate/contract/fleet-results.ts';
import type { MemberStatus, RolloutCounts, TrialState } from '../deploy/operate/contract/rollout-results.ts';
import type { GroveState, GroveStatus } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';
import { residentBytes } from '../support/files/index.ts';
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
  readonly status: GroveStatus;
  /** Null on other nodes than the leader. */
  readonly rollout: RolloutCounts | null;
  readonly troubles: FleetTroubles | undefined;
  readonly lagSeconds: number;
  readonly busyShare: number;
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

/**
 * Names follow https://prometheus.io/docs/practices/naming: base units, `_total` for what only rises, `_info`
 * for facts.
 */
export function createRegistry(parts: MetricsParts, values: MetricValues): Registry {
  const registry = new Registry();
  const registers = [registry];
  const add: Add = {
    gauge: (name, help, value) => new Gauge({ name, help, registers }).set(Number(value)),
    total: (name, help, value) => new Counter({ name, help, registers }).inc(value),
    series: (name, help, ...labelNames) => new Gauge({ name, help, labelNames, registers }),
  };
  addInfo(add, parts, values);
  addGrove(add, values);
  addRollout(add, values);
  addTroubles(add, values);
  addTrial(add, values);
  addNode(add, parts, values);
  addCounts(add, parts, values);
  addProcess(add, parts, values);
  return registry;
}

interface Add {
  gauge(name: string, help: string, value: number | boolean): void;
  total(name: string, help: string, value: number): void;
  /** A gauge with labels. It has no series until they are set. */
  series(name: string, help: string, ...labelNames: string[]): Gauge;
}

function addInfo({ series }: Add, { node: { version } }: MetricsParts, { status }: MetricValues): void {
  const buildHelp = 'Always 1; the labels name the releases of Grove and of Node.js.';
  const build = series('grove_build_info', buildHelp, 'version', 'node_version');
  build.set({ version, node_version: process.versions.node }, 1);
  series('grove_info', 'Always 1; grove_build_info says more.', 'version').set({ version }, 1);
  const own = series('grove_state', 'The state of the node in its grove: 1 for the current state.', 'state');
  for (const state of states) own.set({ state }, state === status.state ? 1 : 0);
}

function addGrove({ gauge, series }: Add, { status }: MetricValues): void {
  const member = status.is_member ? status : null;
  gauge('grove_is_member', 'Whether this node is in a grove.', status.is_member);
  gauge('grove_is_leader', 'Whether this node leads its grove.', member?.role === 'leader');
  gauge('grove_seq', 'The version in force.', member?.current_seq ?? 0);
  gauge('grove_members', 'Members of the grove, this node included.', member?.members_count ?? 0);
  gauge('grove_params', 'Params of the grove.', member?.params_count ?? 0);
  gauge('grove_links', 'Members this node is linked to.', member?.connected_peers ?? 0);
  gauge('grove_problems', 'Problems that seedling-ctl status lists.', status.problems.length);
  // Beside `grove_problems`, their number: one series for each code there is.
  const problems = series('grove_problem', 'Problems that seedling-ctl status lists, by their code.', 'code');
  for (const { code } of status.problems) problems.inc({ code });
}

/** On the leader only: other members know a part. */
function addRollout({ gauge, series }: Add, { rollout }: MetricValues): void {
  gauge(
    'grove_rollout_lost_members',
    'Members that vanished before they confirmed the newest version; 0 on other nodes than the leader.',
    rollout?.lost ?? 0,
  );
  gauge(
    'grove_rollout_unhealthy_members',
    'Members that report an unhealthy app; 0 on other nodes than the leader.',
    rollout?.unhealthy ?? 0,
  );
  gauge(
    'grove_rollout_through',
    'Whether this node leads and every reachable member is up to date.',
    rollout?.isThrough === true,
  );
  const members = series(
    'grove_rollout_members',
    'Members by their state, such as up-to-date, behind or off, as the leader knows it.',
    'state',
  );
  if (rollout === null) return;
  for (const state of Object.keys(statuses)) members.set({ state }, 0);
  for (const [state, count] of rollout.states) members.set({ state }, count);
}

function addTroubles({ series }: Add, { troubles }: MetricValues): void {
  const membersHelp = 'On the leader: 1 for each member that is off, silent, behind or failing.';
  const members = series('grove_member_trouble', membersHelp, 'member', 'state');
  for (const labels of troubles?.members ?? []) members.set(labels, 1);

  const appsHelp = 'On the leader: 1 for each app that is refused, failing, unhealthy or undone.';
  const apps = series('grove_app_trouble', appsHelp, 'member', 'app', 'state');
  for (const labels of troubles?.apps ?? []) apps.set(labels, 1);

  const fetchesHelp =
    'For each app that waits for its files: the share that has arrived, in tenths. The leader has those of all members.';
  const fetches = series('grove_app_fetch_ratio', fetchesHelp, 'member', 'app');
  for (const { tenths, ...labels } of troubles?.fetches ?? []) fetches.set(labels, tenths / 10);
}

const runningTrial: readonly TrialState[] = ['confirming', 'baking', 'asking', 'passed', 'paused'];

// g[impl trial.metrics]
function addTrial({ series }: Add, { rollout }: MetricValues): void {
  const help = 'On the leader: 1 for the state of the running trial; all are 0 without a trial.';
  const trial = series('grove_trial_state', help, 'state');
  if (rollout === null) return;
  for (const state of runningTrial) trial.set({ state }, state === rollout.trial?.state ? 1 : 0);
}

function addNode({ gauge }: Add, { node, feeds }: MetricsParts, values: MetricValues): void {
  const { connections, requestsInFlight } = node.numbers();
  gauge('grove_connections', 'QUIC connections, of members and of operators.', connections);
  gauge('grove_requests_in_flight', 'Requests of operators under way.', requestsInFlight);
  gauge('grove_inspector_pages', 'Pages of the inspector that are open.', feeds.pages);
  gauge(
    'grove_inspector_waiting_bytes',
    'Bytes that open pages of the inspector have not read yet.',
    feeds.waitingBytes,
  );
  gauge('grove_event_loop_lag_seconds', 'How late a timer fired at this scrape.', values.lagSeconds);
  gauge(
    'grove_event_loop_busy_ratio',
    'Share of the last whole 15 seconds with work to do.',
    values.busyShare,
  );
}

function addCounts({ total }: Add, { node }: MetricsParts, { counts }: MetricValues): void {
  const { malformedLines, unknownMessages } = node.numbers();
  for (const [name, help] of Object.entries(eventHelp)) total(name, help, counts.get(name) ?? 0);
  total('grove_malformed_lines_total', 'Lines from peers that break the protocol.', malformedLines);
  total('grove_unknown_messages_total', 'Messages of a type this node does not know.', unknownMessages);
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
function addProcess({ gauge, total }: Add, { node }: MetricsParts, { startedSeconds }: MetricValues): void {
  const { user, system } = process.cpuUsage();
  total(
    'grove_event_loop_busy_seconds_total',
    'Time in which the event loop had work to do.',
    node.busySeconds(),
  );
  total('process_cpu_seconds_total', 'User and system CPU time.', (user + system) / 1_000_000);
  gauge('process_resident_memory_bytes', 'Resident memory.', residentBytes());
  gauge('process_start_time_seconds', 'When the node started, since the Unix epoch.', startedSeconds);
}

/**
 * The queries that several views share, and the names of members. A signal here is loaded while a component
 * reads it.
 */

import { batch, computed, signal } from '@preact/signals';
import { knownStateFields } from '../../../deploy/apps/rules/index.ts';
import type {
  About,
  GroveStanding,
  GroveStatus,
  MemberName,
  MembersPage,
  MembersWanted,
  MethodName,
  OperatorRefusal,
  ResultOf,
} from '../../contract.ts';
import { type Query, query } from './query.ts';
import { askAbout } from './request.ts';

export { refresh } from './query.ts';

/** A history entry, with the operator who made the change if the node knows it. */
export type History = ResultOf<'/grove/history'>[number];
export type Mapping = ResultOf<'/grove/mappings'>[number];

export type StandbyList = ResultOf<'/grove/standby/list'>;
export type ServerStatus = ResultOf<'/server/status'>;
export type AppListEntry = ResultOf<'/apps/list'>[number];
export type ShownApp = ResultOf<'/apps/show'>;

export const about = signal<About | null>(null);
export const aboutRefusal = signal<OperatorRefusal | null>(null);

/** Times in the node's sentences are this browser's. */
export const timeZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

export const serverQuery = query('/server/status');
export const standingQuery = query<GroveStanding>('/page/standing', { time_zone: timeZone });
export const successionQuery = query('/grove/standby/list');
/** Every member: large in a large grove, so the first view does without it. */
export const membersQuery = query<readonly MemberName[]>('/page/names');
const formerQuery = query<readonly MemberName[]>('/page/former', { time_zone: timeZone });
export const mappingsQuery = query('/grove/mappings');
export const appsQuery = query('/apps/list');

/** Null until the node has answered. */
export function shownApp(app: string): ShownApp | null {
  return query('/apps/show', { app, fields: [...knownStateFields] }).value.value;
}

export function membersPageQuery(wanted: MembersWanted): Query<MembersPage> {
  return query('/page/members', { time_zone: timeZone, ...wanted });
}

/** Null until they are loaded. */
export const server = computed(() => serverQuery.value.value);
export const status = computed(() => server.value?.grove ?? null);
/** The status of a node that is in a grove; null on any other. */
export const membership = computed(() => (status.value?.is_member === true ? status.value : null));
export const standing = computed(() => standingQuery.value.value);
export const succession = computed(() => successionQuery.value.value);

/** Empty until it is loaded: show it only inside `Loaded`. */
export const members = computed(() => membersQuery.value.value ?? []);

export function can(method: MethodName): boolean {
  return about.value?.methods.includes(method) ?? false;
}

/** Taking back a change of groups needs the role `admin`. */
export function canUndo(seq: number): boolean {
  if (!can('/grove/undo')) return false;
  if (can('/grove/groups/add')) return true;
  const [entry] = query('/grove/history', { limit: 1, before_seq: seq + 1 }).value.value ?? [];
  return entry?.changes.every(({ change }) => !change.startsWith('group-')) === true;
}

export async function loadAbout(): Promise<boolean> {
  const answer = await askAbout();
  batch(() => {
    about.value = answer.ok ? answer.value : null;
    aboutRefusal.value = answer.ok ? null : answer.refusal;
  });
  return answer.ok;
}

/** Number of grove members without this node. A removed node is no member. */
export function othersCount({ members_count, state }: Extract<GroveStatus, { is_member: true }>): number {
  return state === 'revoked' ? members_count : members_count - 1;
}

/** This node's label; outside of any grove, or removed from it, the name of its machine. */
export function ownName(): string {
  const { fingerprint, hostname } = about.value ?? { fingerprint: '', hostname: '' };
  const own = standing.value?.named.find((member) => member.fingerprint === fingerprint);
  return own?.label ?? hostname;
}

/**
 * The label of a member or former member; null for any other node. The longer lists are loaded only if the
 * shorter ones lack it.
 */
export function labelOf(fingerprint: string): string | null {
  if (about.value?.mode !== 'node' || standing.value === null) return null;
  const named = standing.value.named.find((member) => member.fingerprint === fingerprint);
  if (named !== undefined) return named.label;
  if (membersQuery.value.value === null) return null;
  return labels.value.get(fingerprint) ?? formerLabelOf(fingerprint);
}

/** The last label of a revoked member. */
export function formerLabelOf(fingerprint: string): string | null {
  const former = formerQuery.value.value?.find((member) => member.fingerprint === fingerprint);
  return labels.value.has(fingerprint) ? null : (former?.label ?? null);
}

/**
 * Those of these members that the grove still has, under their present labels. All of them until the members
 * are loaded.
 */
export function stillMembers(earlier: readonly MemberName[]): readonly MemberName[] {
  if (earlier.length === 0 || membersQuery.value.value === null) return earlier;
  const wanted = new Set(earlier.map(({ fingerprint }) => fingerprint));
  return members.value.filter(({ fingerprint }) => wanted.has(fingerprint));
}

const labels = computed(() => new Map(members.value.map(({ fingerprint, label }) => [fingerprint, label])));

/** The node's label, or the first 8 characters of its fingerprint. */
export function nameOf(fingerprint: string): string {
  return labelOf(fingerprint) ?? fingerprint.slice(0, 8);
}

/** Whether a value of the grove does not fit this app of the node, which then runs with an earlier one. */
export function refusesValue(app: string): boolean {
  return mappingsQuery.value.value?.some((one) => one.app === app && one.state === 'incompatible') ?? false;
}

/** Whether this app of the node is unhealthy, or retries a run that failed. */
export function isAppFailing(app: string): boolean {
  const known = appsQuery.value.value?.find((one) => one.app === app);
  return known?.health === 'unhealthy' || known?.state === 'retrying';
}

/** Whether this member may take over when the leader is lost. */
export function isStandby(fingerprint: string): boolean {
  return succession.value?.standbys.some((standby) => standby.fingerprint === fingerprint) ?? false;
}

/** This node has handed the grove over, and the other member does not lead yet. */
export function isHandedOver(): boolean {
  return membership.value?.advice?.some(({ code }) => code === 'handed-over') === true;
}

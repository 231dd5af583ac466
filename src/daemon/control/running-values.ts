/** Looks up the values that the members' apps run with. A report names only a version and the digests of params. */
import { assignedDefinition } from '../../apps/index.ts';
import type { MemberApp, RunningValue } from '../../operator/fleet-control.ts';
import {
  allValues,
  assignedApps,
  isSealed,
  listsName,
  memberLabelName,
  narrowedTo,
  paramOfApp,
  payloadView,
  printable,
  readableValues,
} from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import type { Turns } from './turns.ts';

export type Running = Pick<MemberApp, 'values' | 'runs'>;

export interface RunningApp {
  readonly fingerprint: string;
  readonly app: string;
  readonly seq: number | null;
  /** The digests of the params that the app follows. */
  readonly follows: string;
}

const valuesMax = 3;
const valueCharactersMax = 60;

/**
 * An open page asks every few seconds, and reading a stored version of a large grove takes ten milliseconds. So the answers are
 * kept for as long as the payload in force stays.
 */
const caches = new WeakMap<Payload, Map<string, Running>>();
const cachedMax = 50_000;

// i[impl fleet.running]
/** Reads each version once, and returns the look-up for these apps. */
export async function readRunning(
  parts: ControlSources,
  current: Payload,
  apps: readonly RunningApp[],
  turns: Turns,
): Promise<(app: RunningApp) => Running> {
  const kept = caches.get(current);
  const cache = kept === undefined || kept.size > cachedMax ? new Map<string, Running>() : kept;
  caches.set(current, cache);
  const keyOf = ({ fingerprint, app, seq, follows }: RunningApp) => `${fingerprint} ${app} ${seq} ${follows}`;
  const missing = new Map<number, RunningApp[]>();
  for (const app of apps) {
    if (app.seq === null || cache.has(keyOf(app))) continue;
    if (!missing.has(app.seq)) missing.set(app.seq, []);
    missing.get(app.seq)?.push(app);
  }
  for (const [seq, unread] of missing) {
    const stored = seq === current.seq ? null : parts.store.payloadAt(seq);
    const payload = seq === current.seq ? current : stored && payloadView(stored.signed.payload);
    const valuesOf = payload === null ? () => [] : valuesIn(payload);
    const defaultsOf = payload === null ? () => [] : defaultsIn(payload);
    const shared = new Map<string, Running>();
    for (const app of unread) {
      const values = [...valuesOf(app), ...defaultsOf(app)];
      const runs =
        values
          .map(
            ({ name, value, is_default }) =>
              `${name}=${value ?? '(secret)'}${is_default ? ' (default)' : ''}`,
          )
          .join(', ') || `version ${seq}`;
      const running = shared.get(runs) ?? { values, runs };
      shared.set(runs, running);
      cache.set(keyOf(app), running);
      if (turns.isOver()) await turns.pause();
    }
  }
  return (app) => cache.get(keyOf(app)) ?? { values: [], runs: 'no value of the grove' };
}

function valuesIn(payload: Payload): (app: RunningApp) => readonly RunningValue[] {
  const all = [...allValues(payload), ...(payload.trial?.set ?? [])].filter(({ kind }) => kind !== 'app');
  const known = [...new Set(all.map(({ name }) => name))].sort();
  const byFollows = new Map<string, (fingerprint: string) => Payload>();
  return ({ fingerprint, follows }) => {
    const narrowed =
      byFollows.get(follows) ??
      narrowedTo(payload, new Set(known.filter((name) => listsName(follows, name)).slice(0, valuesMax)));
    byFollows.set(follows, narrowed);
    return [...readableValues(narrowed(fingerprint), fingerprint).values()]
      .sort((left, right) => (left.name < right.name ? -1 : 1))
      .map((one) => ({
        name: one.name,
        value: isSealed(one) ? null : printable(one.value, valueCharactersMax),
      }));
  };
}

// i[impl fleet.defaults]
/** The leader has the definitions of signed apps only. */
function defaultsIn(payload: Payload): (app: RunningApp) => readonly RunningValue[] {
  const lookups = new Map<string, (fingerprint: string) => readonly RunningValue[]>();
  return ({ fingerprint, app }) => {
    const value = assignedApps(payload, fingerprint).get(paramOfApp(app));
    if (value === undefined) return [];
    const lookup = lookups.get(value) ?? defaultsOfApp(payload, value);
    lookups.set(value, lookup);
    return lookup(fingerprint);
  };
}

function defaultsOfApp(payload: Payload, value: string): (fingerprint: string) => readonly RunningValue[] {
  const file = assignedDefinition(value);
  if (!file.ok) return () => [];
  const { params, follow = {} } = file.definition;
  const defaults = params.flatMap(({ name: own, default_value }): RunningValue[] => {
    const name = follow[own] ?? memberLabelName;
    if (name === memberLabelName || default_value === null) return [];
    return [{ name, value: printable(default_value, valueCharactersMax), is_default: true }];
  });
  if (defaults.length === 0) return () => [];
  const narrowed = narrowedTo(payload, new Set(defaults.map(({ name }) => name)));
  return (fingerprint) => {
    const values = readableValues(narrowed(fingerprint), fingerprint);
    return defaults.filter(({ name }) => !values.has(name)).slice(0, valuesMax);
  };
}

/** Guards the hours of maintenance windows that a change sets, and says how they were read. Hours that stay as they are stop no job. */
import { hoursAdvice, readKnownHours, windowOfApp } from '../../apps/index.ts';
import { hoursText } from '../../apps/rules/index.ts';
import {
  allValues,
  appValues,
  guarded,
  narrowedTo,
  type Objections,
  placeKey,
  plainValue,
  readableValues,
} from '../../protocol/index.ts';
import type { Change, Payload, SettingsEdit, Value } from '../../protocol/types.ts';
import type { NodeControl } from '../control.ts';
import type { Refused } from '../errors.ts';
import { isReadAlikeByOlder } from '../released.ts';
import { someOf } from './change-effects.ts';
import { asPromoted } from './older-apps.ts';
import { labelsOf } from './older-members.ts';
import type { NamedMember, Published } from './types.ts';

// i[impl window.guarded]
export function refuseUnclearHours(windows: ReadonlySet<string>, held: Payload, change: Change): Objections {
  const { set = [], secrets = [], dropGroups = [] } = editOf(change);
  const given = [...set, ...secrets.map((secret) => ({ ...secret, value: '' }))].filter(({ name }) =>
    windows.has(name),
  );
  if (given.length === 0) return [];
  const present = hoursIn(held, windows);
  const texts = new Map(present.map((one) => [placeKey(one), one.value]));
  // A renamed group takes its values along.
  const moved = present.filter(({ on = '' }) => dropGroups.includes(on)).map(({ value }) => value);
  const labels = new Map(held.members.map(({ fp, label }) => [fp, label]));
  const causes = given.flatMap((one) => {
    const text = plainValue(one.kind, one.value);
    if (texts.get(placeKey(one)) === text || moved.includes(text)) return [];
    const hours = readKnownHours(one);
    const cause = hours.ok ? hours.doubt : hours.reason;
    const level = one.on === undefined ? '' : ` of ${labels.get(one.on) ?? one.on}`;
    return cause === undefined ? [] : [`the window ${one.name}${level} ${cause}`];
  });
  return causes.length === 0
    ? []
    : [guarded('unclear-hours', { causes: someOf(causes), advice: hoursAdvice })];
}

/** The members whose program knows fewer spellings. Empty unless the grove or the change has a newer spelling. */
export async function membersBehindHours(
  control: NodeControl,
  windows: ReadonlySet<string>,
  change: Change,
): Promise<readonly NamedMember[]> {
  if (change.kind !== 'settings' || windows.size === 0) return [];
  const held = control.version();
  if (!held.ok) return [];
  const hours = [
    ...hoursIn(held.value, windows),
    ...(change.set ?? []).filter(({ name }) => windows.has(name)),
  ];
  return hours.some(isNewSpelling) ? control.olderMembers('declare') : [];
}

// i[impl window.guarded]
/** A member also gets other hours with another group, and with its first app that has this window. */
export function refuseNewerHours(
  control: NodeControl,
  behind: readonly NamedMember[],
  before: Payload,
  after: Payload,
): Refused | null {
  if (behind.length === 0) return null;
  const [earlier, later] = [hoursByMember(control, before), hoursByMember(control, after)];
  const misread = behind.flatMap((member) =>
    later(member)
      .filter(isNewSpelling)
      .filter(({ name, value }) => !earlier(member).some((had) => had.name === name && had.value === value))
      .map(({ name }) => ({ member, name })),
  );
  if (misread.length === 0) return null;
  const named = [...new Set(misread.map(({ member }) => member))];
  const facts = {
    labels: labelsOf(named),
    lacks: 'is older, and knows only hours such as "Mon-Fri 19:00-06:00"',
    harms: `it would not read ${someOf([...new Set(misread.map(({ name }) => name))])} as it is meant`,
  };
  return guarded('older-apps', facts, { outdated: named.map(({ fingerprint }) => fingerprint) });
}

// i[impl window.echoed]
/** For a change of one value. */
export function hoursAsRead(windows: ReadonlySet<string>, change: Change): Pick<Published, 'hours'> {
  const { set = [] } = editOf(change);
  const [value] = set;
  if (value === undefined || set.length > 1) return {};
  // Hours are often set before their app. Other params are "always" or "Sun" too, but have no time of day.
  if (!/\d(:\d\d| ?[ap]m)/i.test(value.value) && !windows.has(value.name)) return {};
  const hours = readKnownHours(value);
  if (!hours.ok) return {};
  const text = hoursText(hours.value);
  return {
    hours: ['always', 'never'].includes(text)
      ? text
      : `${text}, in ${hours.zone ?? "each member's local time"}`,
  };
}

// g[impl trial.hours]
/** Opening one site's window for an urgent fix must work also while a trial has new hours for all sites. */
export function triedHoursOf({ changes }: NodeControl, { trial }: Payload): Pick<SettingsEdit, 'triedHours'> {
  if (trial === undefined) return {};
  const tried = new Set([...trial.set, ...trial.unset].map(({ name }) => name));
  const triedHours = changes.reportedWindows().filter((name) => tried.has(name));
  return triedHours.length === 0 ? {} : { triedHours };
}

function editOf(change: Change): SettingsEdit {
  return change.kind === 'settings' ? change : {};
}

/** The params that a local or a signed app has as its window. */
export function windowParams(control: NodeControl, change: Change): ReadonlySet<string> {
  const held = control.version();
  if (change.kind !== 'settings' || !held.ok) return new Set();
  return new Set([
    ...control.changes.reportedWindows(),
    ...signedWindows([...appValues(held.value), ...(change.set ?? [])]),
  ]);
}

function signedWindows(values: readonly Value[]): readonly string[] {
  return values.flatMap(({ kind, value }) => (kind === 'app' && value !== '' && windowOfApp(value)) || []);
}

function hoursIn(payload: Payload, windows: ReadonlySet<string>): readonly Value[] {
  if (windows.size === 0) return [];
  return [...allValues(payload), ...(payload.trial?.set ?? [])].filter(({ name }) => windows.has(name));
}

function hoursByMember({ changes }: NodeControl, payload: Payload) {
  const apps = appValues(payload);
  const names = new Set([
    ...changes.reportedWindows(),
    ...signedWindows(apps),
    ...apps.map(({ name }) => name),
  ]);
  const narrowed = narrowedTo(asPromoted(payload), names);
  return ({ fingerprint }: NamedMember): readonly Value[] => {
    const values = readableValues(narrowed(fingerprint), fingerprint);
    const windows = [...changes.reportedWindows(fingerprint), ...signedWindows([...values.values()])];
    return windows.flatMap((name) => values.get(name) ?? []);
  };
}

function isNewSpelling(hours: Value): boolean {
  return !isReadAlikeByOlder(hours.value) && readKnownHours(hours).ok;
}

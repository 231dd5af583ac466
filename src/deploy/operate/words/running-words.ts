/**
 * Chooses which of an app's values to show on one line. An operator compares sites, so params that differ
 * between sites come first, ordered by fewest distinct values: a release that splits the fleet in two matters
 * more than a per-site address.
 */

import {
  getOrInsert,
  groupedBy,
  printable,
  sha256Hex,
  utf8Bytes,
  utf8Length,
} from '../../../node/protocol/index.ts';
import { runsNoValue } from '../../../support/text/index.ts';
import type { FollowedValue, FollowedValueList, MemberApp, RunningValue } from '../contract/fleet-results.ts';

export type ValuesAndRuns = Pick<MemberApp, 'values' | 'runs'>;
type Version = Pick<MemberApp, 'state' | 'seq'>;

const differingMax = 8;
/**
 * Params that are equal on all members pad a line to this many values. The same number of defaults may
 * follow.
 */
const valuesMin = 3;
const valueCharactersMax = 60;
const digestDigits = 6;
/** A param with so few different values can be counted by value, however small the fleet is. */
const variantsCountedMin = 3;

interface Spread {
  /** Different values among the members. Having none counts as one. */
  readonly variants: number;
  /** All values of the param are set on single members. */
  readonly isOwn: boolean;
  /** Members with a value of their own that no other member has. */
  readonly singles: number;
}

/** The words for the values of one app. */
export class RunningWords {
  readonly #spreads: ReadonlyMap<string, Spread>;
  readonly #uncounted: ReadonlySet<string>;
  readonly #counted = new Map<FollowedValueList, string>();

  /** `fleet` has the app's values on each of its members. */
  constructor(fleet: readonly FollowedValueList[]) {
    this.#spreads = spreadsOf(fleet);
    this.#uncounted = uncountedOf(this.#spreads, fleet.filter((values) => values.length > 0).length);
  }

  ofMember(all: FollowedValueList, app: Version): ValuesAndRuns {
    const chosen = this.#choose(all);
    // Scripts find the first params by name in `values`, whether or not they differ.
    const first = [false, true].flatMap((isDefault) =>
      all.filter(({ source }) => (source === 'default') === isDefault).slice(0, valuesMin),
    );
    return {
      values: [...new Set([...chosen, ...first])].map(shownValue),
      runs: this.#textOf(chosen) || versionText(app),
    };
  }

  /** The text by which the members are counted. */
  counted(all: FollowedValueList, app: Version): string {
    const text = getOrInsert(this.#counted, all, () => this.#textOf(this.#choose(this.#countable(all))));
    return text || versionText(app);
  }

  /** Leaves out or masks the values that would make a group of each site. */
  #countable(all: FollowedValueList): FollowedValueList {
    const masked = (one: FollowedValue) => (one.source === 'own' ? { ...one, value: '(per site)' } : one);
    const kept = all.filter(({ name }) => !this.#uncounted.has(name));
    if (kept.length === 0) return all.map(masked);
    return kept.map((one) => (this.#spreadOf(one).singles > variantsCountedMin ? masked(one) : one));
  }

  #spreadOf({ name }: FollowedValue): Spread {
    return this.#spreads.get(name) ?? { variants: 1, isOwn: false, singles: 0 };
  }

  #choose(all: FollowedValueList): FollowedValueList {
    const differing = all
      .filter((one) => this.#spreadOf(one).variants > 1)
      .sort((left, right) => {
        const [ours, theirs] = [this.#spreadOf(left), this.#spreadOf(right)];
        return ours.variants - theirs.variants || Number(ours.isOwn) - Number(theirs.isOwn);
      });
    const same = all.filter((one) => !differing.includes(one));
    return [
      ...differing.slice(0, differingMax),
      ...same
        .filter(({ source }) => source !== 'default')
        .slice(0, Math.max(0, valuesMin - differing.length)),
      ...same.filter(({ source }) => source === 'default').slice(0, valuesMin),
    ];
  }

  #textOf(values: FollowedValueList): string {
    const texts = values.map((one) => {
      const text = valueText(one.value, this.#spreadOf(one).variants > 1);
      return `${one.name}=${text}${one.source === 'default' ? ' (default)' : ''}`;
    });
    return texts.join(', ');
  }
}

/** The params that differ on most sites. Grouping members by them would hide how many run each release. */
function uncountedOf(spreads: ReadonlyMap<string, Spread>, sites: number): ReadonlySet<string> {
  const isPerSite = ({ singles }: Spread) => singles > sites / 2;
  const isScattered = ({ variants }: Spread) => variants > Math.max(variantsCountedMin, sites / 2);
  const differing = [...spreads].filter(([, { variants }]) => variants > 1);
  const dividing = differing.filter(([, spread]) => !isPerSite(spread) && !isScattered(spread));
  // Each site of a small fleet runs another release, so leaving values out would join no groups.
  if (dividing.some(([, { variants }]) => variants === sites)) return new Set();
  // Where nothing else divides the fleet, a scattered param may be the release itself.
  const uncounted = differing.filter(
    ([, spread]) => isPerSite(spread) || (isScattered(spread) && dividing.length > 0),
  );
  return new Set(uncounted.map(([name]) => name));
}

function singlesAmong(values: FollowedValueList): number {
  const isSingle = new Map<string | null, boolean>();
  for (const { value, source } of values) isSingle.set(value, source === 'own' && !isSingle.has(value));
  return [...isSingle.values()].filter(Boolean).length;
}

function spreadsOf(fleet: readonly FollowedValueList[]): ReadonlyMap<string, Spread> {
  const lists = [...new Set(fleet)].filter((values) => values.length > 0);
  const byName = groupedBy(lists.flat(), ({ name }) => name);
  const spreadOf = (values: FollowedValueList) => ({
    variants: new Set(values.map(({ value }) => value)).size + Number(values.length < lists.length),
    isOwn: values.every(({ source }) => source === 'own'),
    singles: singlesAmong(values),
  });
  return new Map([...byName].map(([name, values]) => [name, spreadOf(values)]));
}

/** Two certificates often have one size, so long values that differ also get the start of their SHA-256. */
function valueText(value: string | null, differs: boolean): string {
  if (value === null) return '(secret)';
  if (!isLong(value)) return printable(value, valueCharactersMax);
  const digest = differs ? `, #${sha256Hex(utf8Bytes(value)).slice(0, digestDigits)}` : '';
  return `(${utf8Length(value)} bytes${digest})`;
}

function isLong(value: string): boolean {
  return value.length > valueCharactersMax || value.includes('\n');
}

function shownValue({ name, value, source }: FollowedValue): RunningValue {
  return {
    name,
    value: value === null ? null : printable(value, valueCharactersMax),
    ...(value !== null && isLong(value) && { bytes: utf8Length(value) }),
    ...(source === 'default' && { is_default: true }),
  };
}

/** Stands in for values that the leader cannot name. */
function versionText({ state, seq }: Version): string {
  if (state === 'unknown') return 'unknown';
  return seq === null ? runsNoValue : `version ${seq}`;
}

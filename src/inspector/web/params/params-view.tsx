/** The view of the grove's params: which members have which value, and why. */
import { Opens } from '../parts/opens.tsx';
import '../styles/params.css';
import { Fragment } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';
import { groupedBy } from '../../../node/protocol/index.ts';
import { naturalOrder } from '../../../support/text/index.ts';
import { addressOf, route, setOptions } from '../app/route.ts';
import { membersQuery } from '../data/node.ts';
import { type Query, query } from '../data/query.ts';
import { Find, findText, foundCount, isFound } from '../grove/find.tsx';
import { LeaderOnly, leads } from '../grove/leader-only.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { InGrove, View } from '../parts/view.tsx';
import { ParamRow } from './param-row.tsx';
import { ApplyFileDialog, exportParams } from './params-file.tsx';
import { SetDialog } from './set-dialog.tsx';
import { SeveralDialog } from './several-dialog.tsx';
import { TrialPanel } from './trial-panel.tsx';
import {
  groupsQuery,
  type ListedValue,
  levelKey,
  levelName,
  levelsFound,
  type ValueLevel,
  valuesQuery,
} from './values.ts';

const paramsAtOnce = 100;
const levelsOffered = 12;

export function ParamsView() {
  return <InGrove title="Params">{() => <Params />}</InGrove>;
}

function Params() {
  const [shownMax, setShownMax] = useState(paramsAtOnce);
  const { on = '' } = route.value.options;
  const levels = on === '' ? [{}] : levelsFound(on);
  const level = levels?.length === 1 ? levels[0] : undefined;
  // The editors need all values, whichever are listed.
  const isLoaded = valuesQuery.value.value !== null;
  const reading: Query<readonly ListedValue[]> =
    on === '' || level === undefined ? valuesQuery : query('/grove/params', { on: levelKey(level) });
  const byName = groupedBy(reading.value.value ?? [], ({ name }) => name);
  const params = [...byName].toSorted(([a], [b]) => naturalOrder(a, b));
  const found = params.filter(([name, values]) =>
    values.some(({ value, group, member }) => isFound(name, value, group ?? null, member?.label ?? null)),
  );
  return (
    <View
      title="Params"
      count={
        reading.value.value === null || level === undefined
          ? undefined
          : foundCount(found.length, params.length)
      }
      actions={
        <>
          <button type="button" onClick={() => void exportParams()}>
            <Icon name="save" /> Export
          </button>
          <LeaderOnly method="/grove/params/set" what="Params are set">
            <Opens dialog={<ApplyFileDialog />}>
              <Icon name="open" /> Apply a file…
            </Opens>
            <Opens disabled={!isLoaded} dialog={<SeveralDialog />}>
              Change several…
            </Opens>
            <Opens class="primary" disabled={!isLoaded} dialog={<SetDialog />}>
              <Icon name="plus" /> Set a param…
            </Opens>
          </LeaderOnly>
        </>
      }
    >
      <TrialPanel />
      <div class="param-filters">
        <Find placeholder="Find a param or a value" />
        <ValuesOf on={level?.member?.fingerprint === on ? level.member.label : on} />
      </div>
      <Loaded of={reading} what="the params">
        {() =>
          level === undefined ? (
            <WhichLevel levels={levels} />
          ) : found.length === 0 ? (
            <p class="empty">
              {params.length > 0
                ? 'No param matches.'
                : on === ''
                  ? 'The grove has no params yet.'
                  : `${levelName(level)} has no values.`}{' '}
              The <a href={addressOf('history', { options: { find: findText() } })}>history</a> has those that
              were unset.
            </p>
          ) : (
            <ul class="params">
              {found.slice(0, shownMax).map(([name, values]) => (
                <ParamRow
                  key={name}
                  name={name}
                  values={values}
                  holder={level.member}
                  canChange={leads('/grove/params/set') && isLoaded}
                />
              ))}
            </ul>
          )
        }
      </Loaded>
      {level !== undefined && found.length > shownMax && (
        <button type="button" class="show-more" onClick={() => setShownMax(shownMax + paramsAtOnce)}>
          Show more params
        </button>
      )}
    </View>
  );
}

/** In place of the params, until the text finds exactly one member or group. */
function WhichLevel({ levels }: { readonly levels: readonly ValueLevel[] | null }) {
  if (levels === null) return <p class="empty">Loading the members…</p>;
  const ordered = levels.toSorted((a, b) => naturalOrder(levelName(a), levelName(b)));
  return (
    <p class="empty" role="status">
      {levels.length === 0 ? 'No member or group matches.' : `${levels.length} members and groups match:`}
      {ordered.slice(0, levelsOffered).map((level, place) => (
        <Fragment key={levelKey(level)}>
          {place === 0 ? ' ' : ', '}
          <a href={addressOf('params', { options: { on: levelKey(level), find: findText() } })}>
            <bdi>{levelName(level)}</bdi>
          </a>
        </Fragment>
      ))}
      {levels.length > levelsOffered && ', …'}
    </p>
  );
}

/**
 * Narrows the list to the values that one member or group has. The names are loaded when the field is first
 * used.
 */
function ValuesOf({ on }: { readonly on: string }) {
  const id = useId();
  const [isUsed, use] = useState(false);
  const [text, setText] = useState(on);
  useEffect(() => setText(on), [on]);
  // A pasted name may come before the names have loaded.
  const isComplete = isUsed && (text === '' || levelsFound(text)?.length === 1);
  useEffect(() => {
    if (isComplete) setOptions({ on: text || null });
  }, [isComplete, text]);
  const groups = isUsed ? (groupsQuery.value.value ?? []).map(({ name }) => name) : [];
  const labels = isUsed ? (membersQuery.value.value ?? []).map(({ label }) => label) : [];
  return (
    <>
      <input
        type="search"
        aria-label="Show the values of a member or group"
        placeholder="Values of a member or group"
        list={id}
        value={text}
        onFocus={() => use(true)}
        onInput={({ currentTarget: { value } }) => setText(value)}
        onChange={({ currentTarget: { value } }) => setOptions({ on: value.trim() || null })}
      />
      <datalist id={id}>
        {[...groups.toSorted(naturalOrder), ...new Set(labels.toSorted(naturalOrder))].map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}

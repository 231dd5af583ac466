/** One param: its value on each level with the members that have it, and unfolded its history. */

import { useState } from 'preact/hooks';
import { listedValue } from '../../../node/protocol/index.ts';
import { naturalOrder } from '../../../support/text/index.ts';
import type { MemberName } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { counted } from '../data/plain-words.ts';
import { isFound } from '../grove/find.tsx';
import { isolated } from '../history/change-list.tsx';
import { ParamHistory } from '../history/timeline.tsx';
import { Icon } from '../parts/icon.tsx';
import { LongText } from '../parts/long-text.tsx';
import { MemberLink } from '../parts/member-link.tsx';
import { Opens } from '../parts/opens.tsx';
import { SetDialog, UnsetDialog } from './set-dialog.tsx';
import { hasSecretKind } from './typed-value.ts';
import { forLevel, type ListedValue, levelKey, valuesNamed } from './values.ts';

interface ParamRowProps {
  readonly name: string;
  readonly values: readonly ListedValue[];
  /** The member whose values are listed. */
  readonly holder: MemberName | undefined;
  readonly canChange: boolean;
}

const levelsShown = 5;

export function ParamRow({ name, values, holder, canChange }: ParamRowProps) {
  const [isOpen, open] = useState(false);
  const [isWhole, showWhole] = useState(false);
  const found = values.filter(({ value, group, member }) =>
    isFound(name, value, group ?? null, member?.label ?? null),
  );
  const ordered = found.toSorted((a, b) => rankOf(a) - rankOf(b) || naturalOrder(forLevel(a), forLevel(b)));
  const isUnderTrial = values.some(({ tried }) => tried);
  return (
    <li data-param={name}>
      <div class="param">
        <div class="param-head">
          <button
            type="button"
            class="unfold"
            aria-expanded={isOpen}
            aria-label={`History of ${name}`}
            title={`History of ${name}`}
            onClick={() => open(!isOpen)}
          >
            <Icon name="more" />
            <span class="param-name">{name}</span>
          </button>
          {values[0]?.kind !== 'text' && <span class="param-kind">{values[0]?.kind}</span>}
        </div>
        <ul class="levels">
          {ordered.slice(0, isWhole ? undefined : levelsShown).map((value) => (
            <LevelRow
              key={`${value.tried} ${levelKey(value)}`}
              value={value}
              holder={holder}
              isOnly={valuesNamed(name).length === 1}
              canChange={canChange && !isUnderTrial}
            />
          ))}
          {ordered.length > levelsShown && (
            <li>
              <button type="button" class="link" aria-expanded={isWhole} onClick={() => showWhole(!isWhole)}>
                {isWhole ? 'Show fewer' : `Show all ${ordered.length} values`}
                <span class="unseen"> of {name}</span>
              </button>
            </li>
          )}
        </ul>
      </div>
      {isOpen && <ParamHistory name={name} />}
    </li>
  );
}

function rankOf({ tried, group, member }: ListedValue): number {
  if (group === undefined && member === undefined && tried !== true) return 0;
  return tried === true ? 1 : group !== undefined ? 2 : 3;
}

interface LevelRowProps extends Pick<ParamRowProps, 'holder'> {
  readonly value: ListedValue;
  readonly isOnly: boolean;
  readonly canChange: boolean;
}

function LevelRow({ value, holder, isOnly, canChange }: LevelRowProps) {
  const { name, group, member, members_count, readers, reader_labels, for_all } = value;
  const what = `${name}${forLevel(value)}`;
  const isOfGrove = levelKey(value) === '' && value.tried !== true;
  const isRestricted = isOfGrove && for_all === false;
  const isWithheld = for_all === false && holder !== undefined && !readers?.includes(holder.fingerprint);
  return (
    <li class={value.tried === true ? 'tried' : ''} data-level={group ?? member?.label ?? ''}>
      <span class="level-value">
        {value.unset !== true && hasSecretKind(value) ? (
          <em class="faint">
            secret, for{' '}
            {for_all === true || readers === undefined ? 'every member' : counted(readers.length, 'member')}
            {for_all !== true && reader_labels !== undefined && (
              <>
                : <LongText text={reader_labels.map(isolated).join(', ')} what={`the readers of ${what}`} />
              </>
            )}
          </em>
        ) : (
          <LongText text={value.unset === true ? null : listedValue(value)} what={what} />
        )}
      </span>
      <span class="level-who">
        {value.tried === true && <span class="chip busy">on trial</span>}
        {group !== undefined && (
          <a href={addressOf('members', { options: { group } })}>
            group <bdi>{group}</bdi>
          </a>
        )}
        {member !== undefined && <MemberLink member={member} unfolds={false} />}
        {isOfGrove && <span>{isRestricted ? 'its readers' : isOnly ? 'everybody' : 'everybody else'}</span>}
        <span class="faint">
          {member !== undefined
            ? 'own value'
            : members_count === undefined || isRestricted
              ? ''
              : counted(members_count, 'member')}
        </span>
        {isWithheld && <span class="faint">{isolated(holder.label)} cannot read it</span>}
      </span>
      {canChange && (
        <span class="level-actions">
          <Opens aria-label={`Change ${what}`} dialog={<SetDialog name={name} level={value} />}>
            Change…
          </Opens>
          <Opens class="plain" aria-label={`Unset ${what}`} dialog={<UnsetDialog value={value} />}>
            Unset…
          </Opens>
        </span>
      )}
    </li>
  );
}

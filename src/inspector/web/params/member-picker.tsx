/** Chooses some members, and groups too if they are offered. */
import { useState } from 'preact/hooks';
import { foldForSearch, naturalOrder } from '../../../support/text/index.ts';
import { membersQuery } from '../data/node.ts';
import { Field } from '../parts/field.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Tick } from '../parts/tick.tsx';
import type { ListedGroup } from './values.ts';

interface MemberPickerProps {
  readonly legend: string;
  readonly groups?: readonly ListedGroup[];
  /** Fingerprints, and names of groups. */
  readonly chosen: readonly string[];
  readonly change: (chosen: readonly string[]) => void;
}

/** A large grove is searched. Chosen members are always in the list. */
const shownMax = 24;

export function MemberPicker({ legend, groups = [], chosen, change }: MemberPickerProps) {
  const [sought, seek] = useState('');
  return (
    <fieldset class="picker">
      <legend>{legend}</legend>
      <Loaded of={membersQuery} what="the members">
        {(members) => {
          const byText = (a: { text: string }, b: { text: string }) => naturalOrder(a.text, b.text);
          const all = [
            ...groups.map(({ name }) => ({ key: name, text: `group ${name}` })).toSorted(byText),
            ...members.map(({ fingerprint, label }) => ({ key: fingerprint, text: label })).toSorted(byText),
          ];
          const found = all.filter(({ text }) => foldForSearch(text).includes(foldForSearch(sought.trim())));
          const shown = new Set([...chosen, ...found.slice(0, shownMax).map(({ key }) => key)]);
          return (
            <>
              {all.length > shownMax && <Field label="Find a member" value={sought} change={seek} />}
              <div class="picker-list">
                {all
                  .filter(({ key }) => shown.has(key))
                  .map(({ key, text }) => (
                    <Tick
                      key={key}
                      text={text}
                      value={chosen.includes(key)}
                      change={(isWanted) =>
                        change(isWanted ? [...chosen, key] : chosen.filter((one) => one !== key))
                      }
                    />
                  ))}
              </div>
              {found.length > shownMax && (
                <p class="hint">{found.length - shownMax} more: type a part of a label.</p>
              )}
            </>
          );
        }}
      </Loaded>
      {chosen.length === 0 && <p class="hint">Choose at least one.</p>}
    </fieldset>
  );
}

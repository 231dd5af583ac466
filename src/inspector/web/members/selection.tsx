/**
 * The head of the list of members: chooses many at once, also beyond the rows on the screen, and changes
 * their groups.
 */

import { useEffect, useState } from 'preact/hooks';
import type { MemberName, MemberRow, MembersPage, MembersWanted } from '../../contract.ts';
import { membersPageQuery } from '../data/node.ts';
import { Opens } from '../parts/opens.tsx';

/** By fingerprint. */
export type Chosen = ReadonlyMap<string, MemberName>;

export function withChoice(chosen: Chosen, members: readonly MemberRow[], isChosen: boolean): Chosen {
  const next = new Map(chosen);
  for (const member of members) {
    if (isChosen && member.stand !== 'revoked') next.set(member.fingerprint, member);
    else next.delete(member.fingerprint);
  }
  return next;
}

interface SelectionProps {
  readonly page: MembersPage;
  readonly filter: MembersWanted;
  readonly chosen: Chosen;
  readonly choose: (chosen: Chosen) => void;
}

export function Selection({ page, filter, chosen, choose }: SelectionProps) {
  const [wantsAll, setWantsAll] = useState(false);
  const all = wantsAll ? membersPageQuery({ ...filter, limit: page.matching }).value.value : null;
  useEffect(() => {
    if (all === null) return;
    choose(withChoice(chosen, all.rows, true));
    setWantsAll(false);
  }, [all, chosen, choose]);
  const rows = page.rows.filter(({ stand: category }) => category !== 'revoked');
  const areChosen = rows.length > 0 && rows.every(({ fingerprint }) => chosen.has(fingerprint));
  return (
    <div class="selection">
      <input
        type="checkbox"
        aria-label="Select the members that are shown"
        checked={areChosen}
        indeterminate={!areChosen && chosen.size > 0}
        onChange={(event) => choose(withChoice(chosen, rows, event.currentTarget.checked))}
      />
      <span class={chosen.size === 0 ? 'faint' : ''} role="status">
        {chosen.size === 0
          ? 'Select members to change their groups'
          : `${chosen.size.toLocaleString('en')} selected`}
      </span>
      {chosen.size > 0 && (
        <>
          <Opens dialog={{ kind: 'groups', members: [...chosen.values()], done: () => choose(new Map()) }}>
            Change groups…
          </Opens>
          {areChosen && chosen.size < page.matching && page.matching > page.rows.length && (
            <button type="button" class="link" onClick={() => setWantsAll(true)}>
              {wantsAll ? 'Selecting…' : `Select all ${page.matching.toLocaleString('en')}`}
            </button>
          )}
          <button type="button" class="link" onClick={() => choose(new Map())}>
            Select none
          </button>
        </>
      )}
    </div>
  );
}

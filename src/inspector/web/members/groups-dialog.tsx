/** Adds members to a group or takes them out of one, in one version. */

import { useState } from 'preact/hooks';
import { plainLabel } from '../../../support/text/index.ts';
import type { MemberName } from '../../contract.ts';
import { useDraft } from '../data/drafts.ts';
import { stillMembers } from '../data/node.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import type { DialogOf } from '../grove/dialog-state.ts';
import { groupsQuery, type ListedGroup } from '../params/values.ts';
import { Field } from '../parts/field.tsx';
import { GroupField } from './group-field.tsx';

export function GroupsDialog({ members: opened, done }: DialogOf<'groups'>) {
  const members = stillMembers(opened);
  const keys = new Set(members.map(({ fingerprint }) => fingerprint));
  const chosenIn = (group?: ListedGroup) =>
    group?.members.filter(({ fingerprint }) => keys.has(fingerprint)) ?? [];
  const groups = (groupsQuery.value.value ?? []).filter((group) => chosenIn(group).length > 0);
  const present = groups.map(({ name }) => name);
  const [adds, setAdds] = useState(true);
  const draft = useDraft(`groups ${opened.map(({ fingerprint }) => fingerprint)}`, '');
  const { typed: joined, change: setJoined } = draft;
  const [left, setLeft] = useState('');
  const group = adds ? plainLabel(joined) : left;
  const concerned = adds ? members : chosenIn(groups.find(({ name }) => name === left));
  const who = (list: readonly MemberName[]) =>
    list.length === 1 ? list[0]?.label : `${list.length} members`;
  function chooseWay(isAdding: boolean): void {
    setAdds(isAdding);
    setLeft(present[0] ?? '');
  }
  const way = (value: boolean, text: string) => (
    <label class="tick">
      <input type="radio" name="way" checked={adds === value} onChange={() => chooseWay(value)} />
      <span>{text}</span>
    </label>
  );
  return (
    <ChangeDialog
      title={`Groups of ${who(members)}`}
      method={adds ? '/grove/groups/add' : '/grove/groups/remove'}
      params={() => ({ group, members: concerned.map(({ fingerprint }) => fingerprint) })}
      submit={adds ? 'Add to the group' : 'Remove from the group'}
      disabled={concerned.length === 0}
      said={(seq, { changes }) => {
        const moved = concerned.filter(({ fingerprint }) =>
          changes.some((change) => 'fingerprint' in change && change.fingerprint === fingerprint),
        );
        return changes.length === 0
          ? `Nothing was published: ${group} ${adds ? 'has' : 'is without'} ${who(concerned)} already.`
          : `${who(moved.length > 0 ? moved : concerned)} ${adds ? 'added to' : 'removed from'} ${group}, as of version ${seq}.`;
      }}
      draft={draft}
      done={done}
    >
      {(present.length > 0 || !adds) && (
        <fieldset class="ways" aria-label="What to change">
          {way(true, 'Add to a group')}
          {way(false, 'Remove from a group')}
        </fieldset>
      )}
      {adds ? (
        <GroupField
          value={joined}
          change={setJoined}
          hint="A group that exists, or the name of a new one."
          required
        />
      ) : (
        <Field
          label="Group"
          kind="choice"
          choices={[...new Set([...present, left])]}
          value={left}
          change={setLeft}
        />
      )}
      <p class="note">
        {adds
          ? 'Members get the values of their group in place of the grove’s, and their apps run if a value changes.'
          : 'Members that leave a group get the grove’s values again, and their apps run if a value changes.'}
      </p>
    </ChangeDialog>
  );
}

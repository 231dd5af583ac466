/**
 * The members, a screenful at a time: the node searches, counts and sorts them, and the address keeps what is
 * asked for.
 */
import { Opens } from '../parts/opens.tsx';
import '../styles/members.css';
import { useState } from 'preact/hooks';
import { type MembersPage, type MembersWanted, statusCategories } from '../../contract.ts';
import { route, setOptions } from '../app/route.ts';
import { membersPageQuery, stillMembers } from '../data/node.ts';
import { categoryTones, countWords } from '../data/verdict.ts';
import { Find, findText } from '../grove/find.tsx';
import { LeaderOnly, leads, type StatusInGrove } from '../grove/leader-only.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded, useLast } from '../parts/loaded.tsx';
import { Pages, rowsPerPage } from '../parts/pages.tsx';
import { InGrove, View } from '../parts/view.tsx';
import { MemberLine } from './member-line.tsx';
import { type Chosen, Selection } from './selection.tsx';
import { Tokens } from './tokens.tsx';

export function MembersView() {
  return <InGrove title="Members">{(status) => <Members status={status} />}</InGrove>;
}

/** What the address asks for. It may have been typed by hand. */
function filterOf(): MembersWanted {
  const { state, group = '', program = '' } = route.value.options;
  const category = statusCategories.find((name) => name === state);
  return {
    find: findText(),
    group: group.slice(0, 256),
    program: program.slice(0, 256),
    ...(category === undefined ? {} : { state: category }),
  };
}

function Members({ status }: { readonly status: StatusInGrove }) {
  const filter = filterOf();
  const number = Math.max(1, Number.parseInt((route.value.options.page ?? '').slice(0, 6), 10) || 1);
  const reading = useLast(
    membersPageQuery({ ...filter, offset: (number - 1) * rowsPerPage, limit: rowsPerPage }),
  );
  return (
    <View
      title="Members"
      count={status.members_count.toLocaleString('en')}
      actions={
        <LeaderOnly method="/grove/invite" what="Members are invited and revoked">
          <Opens dialog={{ kind: 'invite' }}>Invite…</Opens>
          <Opens class="primary" dialog={{ kind: 'add-machines' }}>
            <Icon name="plus" /> Add machines…
          </Opens>
        </LeaderOnly>
      }
    >
      <div class="filters">
        <Find placeholder="Find a label, group or state" />
        <Choice name="group" label="Group" all="All groups" choices={reading.value?.groups ?? []} />
        <Choice name="program" label="Program" all="All programs" choices={reading.value?.programs ?? []} />
      </div>
      <Loaded of={reading} what="the members">
        {(page) => (
          <>
            <States page={page} />
            <List page={page} filter={filter} status={status} />
          </>
        )}
      </Loaded>
      {status.role === 'leader' && <Tokens />}
    </View>
  );
}

interface ChoiceProps {
  readonly name: 'group' | 'program';
  readonly label: string;
  readonly all: string;
  readonly choices: MembersPage['groups'];
}

function Choice({ name, label, all, choices }: ChoiceProps) {
  const chosen = route.value.options[name] ?? '';
  const isListed = chosen === '' || choices.some(([choice]) => choice === chosen);
  return (
    <select
      aria-label={label}
      value={chosen}
      onChange={(event) => setOptions({ [name]: event.currentTarget.value, page: null })}
    >
      <option value="">{all}</option>
      {[...choices, ...(isListed ? [] : [[chosen, 0] as const])].map(([choice, count]) => (
        <option key={choice} value={choice}>
          {choice} ({count})
        </option>
      ))}
    </select>
  );
}

/** The counts are the filter. */
function States({ page: { counts } }: { readonly page: MembersPage }) {
  const chosen = filterOf().state;
  const choose = (state: string | null) => setOptions({ state, page: null });
  return (
    <fieldset class="states" aria-label="Members by state">
      <button type="button" aria-pressed={chosen === undefined} onClick={() => choose(null)}>
        All
      </button>
      {statusCategories
        .filter((category) => counts[category] !== undefined || category === chosen)
        .map((category) => (
          <button
            key={category}
            type="button"
            aria-pressed={category === chosen}
            onClick={() => choose(category === chosen ? null : category)}
          >
            <span class={`dot ${categoryTones[category]}`} /> {countWords(category, counts[category] ?? 0)}
          </button>
        ))}
    </fieldset>
  );
}

interface ListProps {
  readonly page: MembersPage;
  readonly filter: MembersWanted;
  readonly status: StatusInGrove;
}

function List({ page, filter, status }: ListProps) {
  const [ticked, choose] = useState<Chosen>(new Map());
  const chosen = new Map(stillMembers([...ticked.values()]).map((member) => [member.fingerprint, member]));
  // A revoked member that is invited again is not ticked.
  if (chosen.size < ticked.size) choose(chosen);
  const mayChoose = leads('/grove/groups/add');
  return (
    <div class={`card member-list ${mayChoose ? 'choosing' : ''}`}>
      {mayChoose && <Selection page={page} filter={filter} chosen={chosen} choose={choose} />}
      {page.rows.length === 0 ? (
        <p class="empty" role="status">
          No member matches.{' '}
          <button
            type="button"
            class="link"
            onClick={() => setOptions({ find: null, state: null, group: null, program: null })}
          >
            Show all members
          </button>
        </p>
      ) : (
        <ul class="members" aria-label="Members, worst first">
          {page.rows.map((member) => (
            <MemberLine
              key={member.fingerprint}
              member={member}
              status={status}
              chosen={mayChoose ? chosen : null}
              choose={choose}
            />
          ))}
        </ul>
      )}
      <Pages
        of="members"
        offset={page.offset}
        count={page.matching}
        turnTo={(offset) => setOptions({ page: offset === 0 ? null : `${offset / rowsPerPage + 1}` })}
      />
    </div>
  );
}

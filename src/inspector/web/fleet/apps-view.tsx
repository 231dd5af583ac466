/** The apps of all members: a row for each app, worst first, which unfolds to its members. */

import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import { fleetStates, isRetriable, runsWords } from '../../../support/text/index.ts';
import type { ResultOf } from '../../contract.ts';
import { addressOf, route, setOptions } from '../app/route.ts';
import { nameOf } from '../data/node.ts';
import { query } from '../data/query.ts';
import { leads } from '../grove/leader-only.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded, useLast } from '../parts/loaded.tsx';
import { MemberLink } from '../parts/member-link.tsx';
import { Opens } from '../parts/opens.tsx';
import { Pages, rowsPerPage } from '../parts/pages.tsx';
import { InGrove, View } from '../parts/view.tsx';
import { AppButton, AppLine, AppsTable, StateChip } from './app-line.tsx';
import { AppReleases, hasReleases } from './releases.tsx';

type Fleet = ResultOf<'/grove/apps'>;
type FleetApp = Fleet['apps'][number];

/** Members in trouble that a folded row shows. */
const troubledMax = 5;
const runningShownMax = 3;

export function AppsView() {
  return (
    <InGrove title="Apps">
      {(status) =>
        status.role === 'leader' ? (
          <Apps />
        ) : (
          <View title="Apps">
            <p class="empty">
              Only the leader, <strong>{nameOf(status.leader_fp)}</strong>, hears what every member runs. See{' '}
              <a href={addressOf('node')}>what runs here</a>.
            </p>
          </View>
        )
      }
    </InGrove>
  );
}

function Apps() {
  const [offset, turnTo] = useState(0);
  const reading = useLast(query('/grove/apps', { offset, limit: rowsPerPage, members_limit: troubledMax }));
  return (
    <View
      title="Apps"
      count={reading.value?.apps_count}
      actions={reading.value?.apps.some(hasRetriable) === true && <AppButton kind="retry" />}
    >
      <Loaded of={reading} what="the apps">
        {({ apps, apps_count, gaps }) => (
          <>
            <div class="card fleet">
              {apps_count === 0 ? (
                <p class="empty">No member reports an app.</p>
              ) : (
                <AppsTable label="Apps, worst first" names="App or member">
                  {apps.map((app) => (
                    <AppRow key={app.app} app={app} />
                  ))}
                </AppsTable>
              )}
              <Pages of="apps" offset={offset} count={apps_count} turnTo={turnTo} />
            </div>
            <Gaps gaps={gaps} />
          </>
        )}
      </Loaded>
    </View>
  );
}

function hasRetriable({ states }: FleetApp): boolean {
  return Object.keys(states).some(isRetriable);
}

function AppRow({ app }: { readonly app: FleetApp }) {
  const { app: name, members_count, states } = app;
  const isOpen = route.value.options.open === name;
  // Without values, the node counts members by the grove's version, which says less than the releases.
  const showsValues = !hasReleases(app) || app.members.some(({ values }) => values.length > 0);
  const running = showsValues ? app.running.slice(0, runningShownMax) : [];
  const hasTarget = app.can_roll_back === true;
  // After a failure the last good release may be unhealthy, and the dialog then offers the others.
  const canRollBack = hasTarget || (app.failed_definitions !== undefined && app.releases !== undefined);
  const others = members_count - running.reduce((sum, one) => sum + one.members_count, 0);
  return (
    <>
      <tbody class="fleet-app" data-fleet-app={name}>
        <tr>
          <th scope="row">
            <button
              type="button"
              class="unfold"
              aria-expanded={isOpen}
              aria-label={`All members with ${name}`}
              onClick={() => setOptions({ open: isOpen ? null : name })}
            >
              <Icon name="more" />
              {name}
            </button>
          </th>
          <td>
            <span class="fleet-states">
              {fleetStates.map((state) => {
                const count = states[state];
                return count !== undefined && <StateChip key={state} state={state} count={count} />;
              })}
            </span>
          </td>
          <td>{hasReleases(app) && <AppReleases app={app} />}</td>
          <td class="fleet-running">
            {running.map(({ runs, members_count: count }) => (
              <span key={runs}>
                {count.toLocaleString('en')} × <bdi class="mono">{runsWords(runs)}</bdi>
              </span>
            ))}
            {showsValues && others > 0 && (
              <span class="faint">{others.toLocaleString('en')} × other values</span>
            )}
          </td>
          <td class="app-buttons">
            {hasRetriable(app) && <AppButton kind="retry" app={name} />}
            {canRollBack && leads('/grove/rollback') && (
              <Opens aria-label={`Roll back ${name}`} dialog={{ kind: 'rollback', app: name }}>
                Roll back…
              </Opens>
            )}
          </td>
        </tr>
      </tbody>
      {isOpen ? (
        <AllMembers app={name} />
      ) : (
        <Members members={app.members.filter(({ reason }) => reason !== null)} />
      )}
    </>
  );
}

function AllMembers({ app }: { readonly app: string }) {
  const [offset, turnTo] = useState(0);
  const reading = useLast(query('/grove/apps', { app, members_offset: offset, members_limit: rowsPerPage }));
  return (
    <>
      <Members members={reading.value?.apps[0]?.members ?? []} />
      <tbody>
        <tr>
          <td colSpan={5} class="fleet-more">
            <Loaded of={reading} what={`the members with ${app}`}>
              {({ apps: [found], gaps }) => (
                <>
                  <Gaps gaps={gaps.filter(({ cause }) => cause === 'without')} />
                  <Pages of="members" offset={offset} count={found?.members_count ?? 0} turnTo={turnTo} />
                </>
              )}
            </Loaded>
          </td>
        </tr>
      </tbody>
    </>
  );
}

function Members({ members }: Pick<FleetApp, 'members'>) {
  return members.map((member) => (
    <AppLine key={member.fingerprint} app={member} member={member} offersResume>
      <MemberLink member={member} />
    </AppLine>
  ));
}

function Gaps({ gaps }: Pick<Fleet, 'gaps'>) {
  return gaps.map(({ cause, text, members, members_count }) => (
    <p key={cause} class="note">
      {members.map((member, place) => (
        <Fragment key={member.fingerprint}>
          {place > 0 && ', '}
          <MemberLink member={member} />
        </Fragment>
      ))}
      {members_count > members.length && ` and ${members_count - members.length} more`}: {text}
    </p>
  ));
}

/**
 * The first view: how the grove stands, what needs an operator, which releases run, and the newest versions.
 */

import { untoldProblems } from '../../../support/text/index.ts';
import type { GroveStanding } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { nameOf, serverQuery, standingQuery } from '../data/node.ts';
import { query } from '../data/query.ts';
import { AppReleases, hasReleases } from '../fleet/releases.tsx';
import { leads, type StatusInGrove } from '../grove/leader-only.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Opens } from '../parts/opens.tsx';
import { Ago } from '../parts/time.tsx';
import { Outside } from './outside.tsx';
import { Advices, Problems } from './problems.tsx';
import { Standing } from './standing.tsx';

export function OverviewView() {
  return (
    <div class="view">
      <h1 class="unseen">Overview</h1>
      <Loaded of={serverQuery} what="this node">
        {({ grove }) =>
          grove.is_member ? (
            <Loaded of={standingQuery} what="how the grove stands">
              {(standing) => <Overview status={grove} standing={standing} />}
            </Loaded>
          ) : (
            <>
              <Problems status={grove} />
              <Outside status={grove} />
            </>
          )
        }
      </Loaded>
    </div>
  );
}

interface OverviewProps {
  readonly status: StatusInGrove;
  readonly standing: GroveStanding;
}

function Overview({ status, standing }: OverviewProps) {
  return (
    <div class="grove-overview">
      <div class="overview-main">
        {/* A revoked node has its problem first, which says what to do. */}
        {status.state !== 'revoked' && <Standing standing={standing} />}
        <Problems
          status={{ ...status, problems: untoldProblems(status.problems, standing.brief?.failures) }}
        />
        {leads('/grove/apps') && <RunningApps />}
        <Advices status={status} />
      </div>
      <div class="overview-side">
        <Facts status={status} />
        <Recent standing={standing} />
      </div>
    </div>
  );
}

function Facts({ status }: { readonly status: StatusInGrove }) {
  return (
    <section class="card" aria-label="The grove">
      <div class="figures">
        <Figure href={addressOf('members')} count={status.members_count} what="member" />
        <Figure href={addressOf('params')} count={status.params_count} what="param" />
        <a href={addressOf('history')}>
          <strong>{status.current_seq}</strong> version
        </a>
      </div>
      {leads('/grove/params/set') ? (
        <div class="card-actions">
          <a class="button primary" href={addressOf('params')}>
            Change a param
          </a>
          {leads('/grove/token/create') && (
            <Opens dialog={{ kind: 'add-machines' }}>
              <Icon name="plus" /> Add machines…
            </Opens>
          )}
        </div>
      ) : (
        status.role !== 'leader' && (
          <p class="note">
            Changes are made on the leader,{' '}
            <strong>
              <bdi>{nameOf(status.leader_fp)}</bdi>
            </strong>
            .
          </p>
        )
      )}
    </section>
  );
}

function Figure({
  href,
  count,
  what,
}: {
  readonly href: string;
  readonly count: number;
  readonly what: string;
}) {
  return (
    <a href={href}>
      <strong>{count.toLocaleString('en')}</strong> {count === 1 ? what : `${what}s`}
    </a>
  );
}

function Recent({ standing: { recent } }: { readonly standing: GroveStanding }) {
  return (
    <section class="card" aria-labelledby="recent-title">
      <header class="card-head">
        <h2 id="recent-title">Newest versions</h2>
        <a href={addressOf('history')}>All versions</a>
      </header>
      <ol class="recent">
        {recent.map(({ seq, text, created_at, author }, place) => (
          // A row is a place: a new version changes what the rows say, and moves none of them.
          <li key={place}>
            <strong class="tabular">{seq}</strong>
            <bdi title={text}>{text}</bdi>
            <span class="faint">
              <Ago time={created_at} />
              {author !== null && ` by ${author}`}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

const appsMax = 25;

/** The overview's list of the signed apps, with the release that each member runs. */
function RunningApps() {
  const reading = query('/grove/apps', { limit: appsMax, members_limit: 0 }).value;
  if (!reading.value?.apps.some(hasReleases)) return null;
  return (
    <section class="card" aria-labelledby="running-title">
      <header class="card-head">
        <h2 id="running-title">Releases</h2>
        <a href={addressOf('apps')}>All apps ({reading.value.apps_count})</a>
      </header>
      <Loaded of={reading} what="the apps">
        {({ apps }) => (
          <ul class="running-apps">
            {apps.filter(hasReleases).map((app) => (
              <li key={app.app}>
                <a href={addressOf('apps', { options: { open: app.app } })}>{app.app}</a>
                <AppReleases app={app} />
              </li>
            ))}
          </ul>
        )}
      </Loaded>
    </section>
  );
}

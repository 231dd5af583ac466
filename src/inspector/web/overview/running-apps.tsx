/** The overview's list of the signed apps, with the release that each member runs. */
import { addressOf } from '../app/route.ts';
import { query } from '../data/query.ts';
import { AppReleases, hasReleases } from '../fleet/releases.tsx';
import { Loaded } from '../parts/loaded.tsx';

const appsMax = 25;

export function RunningApps() {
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

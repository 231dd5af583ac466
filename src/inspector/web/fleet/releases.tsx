/** The releases of an app by their names, for the overview, the apps and the history. */
import { releaseMembers, releaseName } from '../../../support/text/index.ts';
import type { ResultOf } from '../../contract.ts';
import { Ago } from '../parts/time.tsx';

type FleetApp = ResultOf<'/grove/apps'>['apps'][number];
type Release = Omit<FleetApp['definitions'][number], 'members_count'>;

export function ReleaseTitle({ release }: { readonly release: Release }) {
  return (
    <span class="release" title={`definition ${release.digest.slice(0, 12)}, signed by ${release.signer}`}>
      <strong>{releaseName(release)}</strong> <bdi>{release.message}</bdi>
    </span>
  );
}

/** Only a signed app has releases. */
export function hasReleases({ definitions, waiting_definitions, failed_definitions }: FleetApp): boolean {
  return definitions.length > 0 || (waiting_definitions ?? failed_definitions) !== undefined;
}

export function AppReleases({ app }: { readonly app: FleetApp }) {
  const counted = (releases: FleetApp['waiting_definitions'], words: string) =>
    (releases ?? []).map((release) => ({
      release,
      who: `${words} on ${release.members_count.toLocaleString('en')} of ${app.members_count.toLocaleString('en')}`,
    }));
  const running = (app.releases ?? []).map((release) => ({ release, who: releaseMembers(release) }));
  const rows = [
    ...running.map((row) => ({ ...row, tone: '' })),
    ...counted(app.waiting_definitions, 'waiting').map((row) => ({ ...row, tone: 'chip busy' })),
    ...counted(app.failed_definitions, 'not running').map((row) => ({ ...row, tone: 'chip bad' })),
  ];
  return (
    <ul class="releases" aria-label={`Releases of ${app.app}`}>
      {rows.map(({ release, who, tone }, place) => (
        <li key={place}>
          <ReleaseTitle release={release} />
          <span class="faint">
            {release.author !== undefined && (
              <>
                <bdi>{release.author}</bdi>,{' '}
              </>
            )}
            {release.published_at !== undefined && <Ago time={release.published_at} />}
          </span>
          <bdi class={tone}>{who}</bdi>
        </li>
      ))}
    </ul>
  );
}

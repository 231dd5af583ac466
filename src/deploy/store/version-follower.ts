/** Deploying's part in the transactions that store a version, and that end the membership. */
import type { VersionFollower } from '../../store/commit-payload.ts';
import type { MappingsTable } from '../apps/store/mappings.ts';
import type { DeployCommit } from '../ports/deploy-commit.ts';
import type { ReleasesTable } from '../releases/store/release-records.ts';
import type { ScopesTable } from '../rollouts/store/version-scopes.ts';

interface FollowingTables {
  readonly scopes: ScopesTable;
  readonly mappings: MappingsTable;
  readonly releases: ReleasesTable;
  readonly markRetries: (commit: DeployCommit) => void;
}

export function versionFollower({
  scopes,
  mappings,
  releases,
  markRetries,
}: FollowingTables): VersionFollower {
  return {
    markChanged: mappings.markChanged,
    keep: (commit: DeployCommit, isFirst) => {
      scopes.keep(commit);
      if (isFirst) mappings.markJoined(commit.version.seq);
      markRetries(commit);
      if (commit.releases !== undefined) releases.put(commit.releases);
    },
    clear: () => {
      for (const table of [scopes, releases, mappings]) table.clear();
    },
  };
}

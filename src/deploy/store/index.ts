/** All that deploying gives the node's store: its tables, and the apps in the node's recovery file. */
import type { NodeStore, OpenDatabase, StoreExtension } from '../../node/store/node-store.ts';
import { type OpenStoreOptions, openStore } from '../../node/store/open-store.ts';
import { reads } from '../../node/store/write-needs.ts';
import { lostAppsNote } from '../apps/ports/recorded-app.ts';
import { retriesWriter } from '../apps/store/app-safety.ts';
import { appsTable } from '../apps/store/apps.ts';
import { assignedTexts } from '../apps/store/assignments.ts';
import { healApps } from '../apps/store/heal-apps.ts';
import { findLost } from '../apps/store/lost-apps.ts';
import { mappingsTable } from '../apps/store/mappings.ts';
import { decisionsIn, withApps } from '../apps/store/recorded-apps.ts';
import { revivingApps } from '../apps/store/revive-app.ts';
import type { DeployCommit } from '../ports/deploy-commit.ts';
import type { DeployTables } from '../ports/deploy-store.ts';
import { releasesTable } from '../releases/store/release-logs.ts';
import { scopesTable } from '../rollouts/store/version-scopes.ts';

export type DeployNodeStore = NodeStore & DeployTables;

export const deployStoreExtension: StoreExtension<DeployTables> = {
  open: openTables,
  recoveryState: (store, own) => withApps(own, store.apps, store.note(lostAppsNote) ?? []),
  decisionsIn,
  restore: healApps,
  findLost,
  // The app that has freed the disk may not have finished.
  isBusy: ({ apps }) => apps.running().size > 0,
};

export function openDeployStore(options: Omit<OpenStoreOptions, 'extension'>): DeployNodeStore {
  return openStore({ ...options, extension: deployStoreExtension });
}

function openTables({ durable, relaxed, damage, params, facts, notes }: OpenDatabase) {
  const mappings = mappingsTable(durable, (name) => params.param(name) ?? facts.param(name));
  const apps = appsTable({ durable, relaxed }, mappings, () => assignedTexts(params.ofKind('app')));
  const releases = releasesTable(durable, damage);
  const scopes = scopesTable(durable, damage);
  const markRetries = retriesWriter(durable);
  return {
    tables: { apps: revivingApps(durable, apps, notes), releases, ...reads({ scopeAt: scopes.scopeAt }) },
    follower: {
      markChanged: mappings.markChanged,
      keep: (commit: DeployCommit, isFirst: boolean) => {
        scopes.keep(commit);
        if (isFirst) mappings.markJoined(commit.version.seq);
        markRetries(commit);
        if (commit.releases !== undefined) releases.put(commit.releases);
      },
      clear: () => {
        for (const table of [scopes, releases, mappings]) table.clear();
      },
    },
  };
}

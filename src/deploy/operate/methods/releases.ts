/** The methods of releases: the history, and the ways back. */

import * as z from 'zod';
import { fileRecordAt } from '../../../../actors/index.ts';
import { result, wantedVersion } from '../../../node/operator/index.ts';
import { paramNameSchema } from '../../../node/operator/schemas.ts';
import type { FileGroups } from '../../../settings/index.ts';
import { method } from '../../method.ts';
import type { Release } from '../contract/fleet-results.ts';
import { revertParams, rollbackParams, undoParams } from '../contract/params.ts';
import type { Reverted, Undone } from '../contract/publish-results.ts';
import type { ListedVersion, RolledBack } from '../contract/release-results.ts';
import { historyParams, listHistory, withChangedFiles } from '../fleet/history.ts';
import { notingAnswer } from '../fleet/noted-answers.ts';
import { releasesOf } from '../fleet/releases.ts';
import { revertSettings } from '../going-back/revert.ts';
import { rollBack } from '../going-back/rollback.ts';
import { undoVersion } from '../going-back/undo.ts';

export const releasesMethods = {
  /** The stored versions with their changes, newest first. */
  '/grove/history': method({
    role: 'read',
    params: historyParams,
    result: result<readonly ListedVersion[]>(),
    run: ({ node }, request) => listHistory(node, request),
  }),
  /** The releases of an app, newest first. */
  '/grove/releases': method({
    role: 'read',
    paged: 'releases',
    params: () => z.strictObject({ app: paramNameSchema }),
    result: result<{ readonly app: string; readonly releases: readonly Release[] }>(),
    run: async ({ node }, { app }) => {
      const current = wantedVersion(node);
      return current.ok ? { ok: true, value: { app, releases: await releasesOf(node, app) } } : current;
    },
  }),
  /** The groups that tables have filled, and the machines of tokens that no params file has named. */
  '/grove/file-groups': method({
    role: 'read',
    paged: 'joined',
    result: result<FileGroups>(),
    run: ({ node }) => {
      const current = wantedVersion(node);
      if (!current.ok) return current;
      const { joined, tabled } = fileRecordAt(node.store, current.value);
      return { ok: true, value: { joined, tabled } };
    },
  }),
  /** Publishes the values of an earlier version again. Changing groups needs `admin`. */
  '/grove/revert': method({
    role: 'publish',
    params: revertParams,
    result: result<Reverted>(),
    run: notingAnswer('/grove/revert', revertSettings),
  }),
  /**
   * Takes back what one version changed: the newest, `seq`, or the one that fails on a member. Changing
   * groups needs `admin`.
   */
  '/grove/undo': method({
    role: 'publish',
    params: undoParams,
    result: result<Undone>(),
    run: notingAnswer('/grove/undo', undoVersion),
  }),
  /**
   * Publishes an earlier release of an app. Default: the last good one, at the one place where the app is
   * set.
   */
  '/grove/rollback': method({
    role: 'publish',
    params: rollbackParams,
    result: result<RolledBack>(),
    run: async (call, request) => {
      const done = await notingAnswer('/grove/rollback', rollBack)(call, request);
      if (!done.ok) return done;
      const changes = done.value.changes.map((one) => withChangedFiles(call, one));
      return { ok: true, value: { ...done.value, changes } };
    },
  }),
};

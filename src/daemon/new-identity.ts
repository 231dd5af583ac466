/** `seedlingd --new-identity`: makes a copied data directory that of a node of its own. */

import { lchownSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type DeployNodeStore, openDeployStore } from '../deploy/store/index.ts';
import { tokenFileName } from '../inspector/index.ts';
import { isService, localKeyFileName } from '../node/operator/index.ts';
import { rejoinRouteNote } from '../node/ports/index.ts';
import {
  databaseFiles,
  deleteDamagedCopies,
  deleteStaleLogs,
  loadStore,
  recoveryFileNames,
  refuseStaleLog,
  spareLogName,
} from '../node/store/index.ts';
import {
  fingerprintFileName,
  hasIdentity,
  IdentityError,
  keyFileName,
  loadIdentity,
} from '../node/transport/index.ts';
import { inDataDirectory, isRoot } from '../support/files/index.ts';

/** Every copy has them too, and each would open the other copies. A start makes the last two again. */
const copiedSecrets = [...recoveryFileNames, spareLogName, keyFileName, localKeyFileName, tokenFileName];

/**
 * Replaces the node's key and ends the membership of the old one, without a word to the grove: the original
 * may still be that member. Returns the lines for the operator. Throws `IdentityError`, and `StoreError`
 * while the node runs.
 */
export function renewIdentity(dataDir: string): readonly string[] {
  if (!hasIdentity(dataDir))
    throw new IdentityError(
      `no node has run in ${dataDir}, so its first start makes a new key anyway. For another directory, add --data-dir DIR`,
    );
  loadStore();
  return inDataDirectory(dataDir, [...databaseFiles, fingerprintFileName, 'lock.db'], () =>
    replaceKeys(dataDir),
  );
}

function replaceKeys(dataDir: string): readonly string[] {
  refuseStaleLog(dataDir);
  const store = openDeployStore({ directory: dataDir, isUsed: true });
  let lines: readonly string[];
  try {
    // The database comes first: after a crash in between, the command can be run again.
    const wasMember = leaveGrove(store, dataDir);
    store.enrolments.forgetIdentity();
    // The old key opens the secrets in the payloads of free pages and of damaged databases.
    deleteDamagedCopies(dataDir);
    deleteStaleLogs(dataDir);
    store.space.vacuum();
    for (const name of copiedSecrets) rmSync(join(dataDir, name), { force: true });
    lines = [
      `new identity fingerprint=${loadIdentity(dataDir).fingerprint}`,
      ...(wasMember
        ? ['the grove still lists the old key: revoke it on the leader if no other machine uses it']
        : []),
      isService(dataDir)
        ? 'this node is in no grove: write SEEDLING_JOIN=TOKEN into /etc/default/seedlingd or invite the new fingerprint, and run systemctl start seedlingd'
        : 'this node is in no grove: start it with --join TOKEN, or invite the new fingerprint',
    ];
  } finally {
    store.close();
  }
  giveToOwner(dataDir);
  return lines;
}

function leaveGrove(store: DeployNodeStore, dataDir: string): boolean {
  const membership = store.membership();
  if (membership === null) {
    const rejoinRoute = store.note(rejoinRouteNote);
    if (rejoinRoute != null)
      store.leave({ groveId: rejoinRoute.groveId, leaderFingerprint: rejoinRoute.beginner, seqMax: 1 });
    return rejoinRoute != null;
  }
  const { role, groveId, leaderFingerprint, current } = membership;
  if (role === 'leader') {
    throw new IdentityError(
      `this node leads its grove, and without its key nobody could publish: run \`hand-over\` or \`leave --accept leader-leaves\` first. If it is a copy of the leader, delete ${dataDir} instead`,
    );
  }
  store.leave({ groveId, leaderFingerprint, seqMax: current.seq });
  return true;
}

/** Where root has kept its rights, the command would leave files that the node's user cannot read. */
function giveToOwner(dataDir: string): void {
  if (!isRoot()) return;
  const { uid, gid } = statSync(dataDir);
  const made = readdirSync(dataDir).filter((name) => name.startsWith('oi.') || name === 'lock.db');
  for (const name of made) lchownSync(join(dataDir, name), uid, gid);
}

/**
 * What the data directory itself shows, with and without a running node: its disk, and who may read its
 * files.
 */
import { constants, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { diskOf, isGroupVolume, isLink, orElse, pidFileName } from '../../support/files/index.ts';
import { accessFailure, bad, type DoctorFinding, good } from './finding.ts';

/** As "What a node needs" in docs/install.md says. */
const freeBytesMin = 200 * 1_048_576;

/** Files that only the node's user may read. */
const privateFiles = [
  'oi.key',
  'local.key',
  'apps.key',
  'inspector.token',
  'inspector.url',
  'grove.db',
  'grove.db-wal',
  'grove.db-shm',
  'record.1',
  'record.2',
];
/** Files that the node writes, and that others may read. */
const otherFiles = ['oi.fingerprint', 'oi.address', 'lock.db', pidFileName];

/** Empty without a directory that this user may read: the finding `node` then names the cause. */
export function directoryFindings(directory: string): readonly DoctorFinding[] {
  const owner = statOrNull(directory);
  if (owner?.isDirectory() !== true) return [];
  return [...diskFindings(directory), ...rightsFindings(directory, owner)];
}

function diskFindings(directory: string): readonly DoctorFinding[] {
  const { freeBytes, hasRoomForFiles, network, memory } = diskOf(directory);
  const free = `${Math.floor(freeBytes / 1_048_576).toLocaleString('en')} MiB are free on the disk of ${directory}`;
  const findings: DoctorFinding[] = [];
  if (accessFailure(directory, constants.W_OK) === 'EROFS') {
    const message = `the file system of ${directory} is read-only, so a node stores nothing there`;
    findings.push(
      bad('disk', message, 'look for disk errors in the log of the system, and mount it writable'),
    );
  } else if (!hasRoomForFiles)
    findings.push(bad('disk', `the disk of ${directory} takes no more files`, 'delete files there'));
  else if (freeBytes < freeBytesMin) findings.push(bad('disk', free, 'make room: a node may need 200 MiB'));
  else findings.push(good('disk', free));
  if (network !== null) {
    const message = `${directory} is on a network file system (${network}), which can damage the database`;
    findings.push(
      bad('disk', message, 'stop the node, move the directory to a local disk, and start it there', 'stop'),
    );
  }
  if (memory !== null) {
    const message = `${directory} is in memory (${memory}): at a reboot the node loses its key and its grove`;
    findings.push(
      bad('disk', message, 'stop the node, move the directory to a disk, and start it there', 'stop'),
    );
  }
  return findings;
}

function rightsFindings(directory: string, stats: Stats): readonly DoctorFinding[] {
  const owner = userOfNode(directory, stats);
  const findings = directoryRights(directory, stats, owner);
  const files = [...privateFiles, ...otherFiles].flatMap((name) => {
    const path = join(directory, name);
    const file = statOrNull(path);
    return file === null ? [] : [{ path, file, isPrivate: privateFiles.includes(name) }];
  });
  for (const { path, file, isPrivate } of files) {
    // `chmod` and `chown` follow links, so advice to run them would hand the link's destination to the node's
    // user.
    if (isLink(path) && (file.uid !== owner.uid || (isPrivate && (file.mode & 0o077) !== 0))) {
      findings.push(bad('rights', `${path} is a symbolic link`, 'delete it, or put the file itself there'));
      continue;
    }
    if (isPrivate && (file.mode & 0o077) !== 0)
      findings.push(bad('rights', `${path} is open to other users`, `run chmod 600 ${path}`));
    if (file.uid !== owner.uid) {
      const message = `${path} belongs to another user than ${owner === stats ? 'its directory' : "the node's key"}, which can lock the node out of it`;
      findings.push(bad('rights', message, `run chown ${owner.uid}:${owner.gid} ${path}`));
    }
  }
  if (findings.length > 0 || files.length === 0) return findings;
  const user = owner === stats ? `the owner of ${directory}` : `the user ${owner.uid}`;
  const shared = isGroupVolume(stats)
    ? `, but the group ${stats.gid} shares the directory and can replace them`
    : '';
  return [good('rights', `only ${user} can read its keys and its database${shared}`)];
}

/**
 * The entry whose owner runs the node: usually the directory. A container's volume belongs to root, and the
 * node gets in through a group. There the private files tell the user, and advice that favours the
 * directory's owner would lock the node out.
 */
function userOfNode(directory: string, stats: Stats): Stats {
  const paths = privateFiles.map((name) => join(directory, name));
  const files = paths.flatMap((path) => (isLink(path) ? [] : (statOrNull(path) ?? [])));
  const ofUser = files.find(({ uid }) => uid !== 0);
  if (ofUser === undefined || ofUser.uid === stats.uid) return stats;
  const isShared = (stats.mode & 0o022) !== 0;
  return isShared || (stats.uid === 0 && files.every(({ uid }) => uid !== 0)) ? ofUser : stats;
}

function directoryRights(directory: string, stats: Stats, owner: Stats): DoctorFinding[] {
  const open = `other users may write into ${directory}, and replace the node's keys`;
  // The group may be the node's only way in, and the next mount would open the directory to it again.
  if (isGroupVolume(stats) && (stats.mode & 0o700) === 0o700)
    return (stats.mode & 0o002) === 0 ? [] : [bad('rights', open, `run chmod o-w ${directory}`)];
  const close = `chmod 700 ${directory}`;
  if (owner !== stats) {
    const message = `${directory} belongs to another user than the node's key`;
    return [bad('rights', message, `run chown ${owner.uid}:${owner.gid} ${directory} && ${close}`)];
  }
  const messages = [
    ...((stats.mode & 0o700) === 0o700 ? [] : [`the owner of ${directory} has no permission to write there`]),
    ...((stats.mode & 0o022) === 0 ? [] : [open]),
  ];
  return messages.map((message) => bad('rights', message, `run ${close}`));
}

/** Null for a missing file, or without permission to read the directory. */
function statOrNull(path: string): Stats | null {
  return orElse(() => statSync(path), null, 'ENOENT', 'EACCES', 'ENOTDIR');
}

// g[impl healing.daily]
/**
 * Whether the database and the recovery file beside it are whole. Every page is read, with and without a
 * running node. Empty when all is whole, and for a user who cannot open the database: other findings name
 * that.
 */
export async function databaseFindings(directory: string): Promise<readonly DoctorFinding[]> {
  if (accessFailure(directory, constants.R_OK | constants.W_OK) !== null) return [];
  const { examineNode } = await import('../../backup/index.ts');
  const found = examineNode(directory);
  if (found === null) return [];
  const { damage, heals, damagedCopies, staleLog } = found;
  if (staleLog !== undefined) return [bad('database', staleLog)];
  if (damage !== null && heals)
    return [bad('database', damage, 'restart the node, which then heals itself', 'restart')];
  if (damage !== null) {
    const next =
      'bring a backup back with `seedling-ctl restore FILE --replace`, or, for a leader, run `seedling-ctl take-over` on a standby';
    return [bad('database', damage, next)];
  }
  if (damagedCopies.length === 0) return [];
  const message = `damaged or gone: ${damagedCopies.join(', ')}`;
  return [bad('database', message, 'restart the node, or wait half a day: it has a second copy', 'restart')];
}

/** The files of a data directory that a backup contains, and those that go with them. */
import { secretKeyFileName } from '../node/keys/secret-box/index.ts';
import { addressFileName, keysFileName, listenEverywhereFileName } from '../node/operator/index.ts';
import { isRecoveryKeyFileName } from '../node/protocol/index.ts';
import { databaseFiles, recoveryFileNames } from '../node/store/index.ts';
import { fingerprintFileName, keyFileName } from '../node/transport/index.ts';

export const databaseFileName = 'grove.db';

interface NodeFile {
  readonly name: string;
  readonly bytesMax: number;
  /** Bits that a restored file may have at most. */
  readonly modeMax: number;
}

/** Beside the database. Other files are made again by a start, or belong to the machine. */
const smallFiles: readonly NodeFile[] = [
  { name: secretKeyFileName, bytesMax: 4_096, modeMax: 0o600 },
  { name: keysFileName, bytesMax: 262_144, modeMax: 0o644 },
  { name: 'seedling.yaml', bytesMax: 65_536, modeMax: 0o644 },
  { name: 'seedling.yml', bytesMax: 65_536, modeMax: 0o644 },
  { name: listenEverywhereFileName, bytesMax: 4_096, modeMax: 0o644 },
  { name: keyFileName, bytesMax: 4_096, modeMax: 0o600 },
];

/** `smallFiles`, and among these names the recovery keys that the node made and nobody has moved out. */
export function smallFilesAmong(names: readonly string[]): readonly NodeFile[] {
  const keys = names.filter(isRecoveryKeyFileName).map((name) => ({ name, bytesMax: 4_096, modeMax: 0o600 }));
  return [...keys, ...smallFiles];
}

/**
 * Files that would contradict a restored node if they stayed. SQLite would play an old log into the new
 * database.
 */
export const filesOfNode: readonly string[] = [
  ...databaseFiles,
  ...recoveryFileNames,
  ...smallFiles.map(({ name }) => name),
  fingerprintFileName,
  addressFileName,
];

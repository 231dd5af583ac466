/** The ledger of each signed app: the files that it has written, and so may delete. */
import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { hashOf, orElse, syncDirectory } from '../../../support/files/index.ts';
import type { FileLedger, LedgerFile } from '../../ports.ts';
import { appsIn, readIfThere, writePrivately } from './state-files.ts';

// g[impl copies.work]
/**
 * `APP.json` has all entries as they once were, and each line of `APP.log` the changes of one later write. A
 * line begins with the hash of that `APP.json`, so the lines that a crash leaves beside a newer one do not
 * count.
 */
export function openLedger(directory: string): FileLedger {
  const stored = (app: string) => {
    const [path, logPath] = [join(directory, `${app}.json`), join(directory, `${app}.log`)];
    const whole = existsSync(path) ? readFileSync(path) : Buffer.from('[]');
    return { path, logPath, whole, hash: hashOf(whole), log: readIfThere(logPath) ?? '' };
  };
  return {
    apps: () => appsIn(directory),
    read(app) {
      const { whole, hash, log } = stored(app);
      const changes = new Map(
        log
          .split('\n')
          .filter((line) => line.startsWith(hash))
          .flatMap((line) => listIn<[string, LedgerFile | null]>(line.slice(hash.length))),
      );
      const unchanged = listIn<LedgerFile>(whole.toString()).filter(({ target }) => !changes.has(target));
      return [...unchanged, ...changes.values()].filter((file) => file !== null);
    },
    write(app, files, changes) {
      const { path, logPath, whole, hash, log } = stored(app);
      if (
        changes === undefined ||
        changes.size > files.length * logShareMax ||
        log.length > whole.length * logShareMax
      ) {
        writePrivately(path, JSON.stringify(files));
        return rmSync(logPath, { force: true });
      }
      appendFileSync(logPath, `\n${hash}${JSON.stringify([...changes])}`, { mode: 0o600, flush: true });
      if (log === '') syncDirectory(directory);
    },
  };
}

/** Of a ledger's size. */
const logShareMax = 0.25;

function listIn<Item>(text: string): readonly Item[] {
  // An app deletes no file whose entry is damaged, which is safe.
  return orElse(() => JSON.parse(text) as readonly Item[], []);
}

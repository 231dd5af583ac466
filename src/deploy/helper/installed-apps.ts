/** Reads the definitions of system apps from the directory into which root installs them. */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileReason, isCode, readTextFile } from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import { describeProblems } from '../../support/text/yaml/index.ts';
import { anchorTemplates, type DefinitionFile, parseDefinitionFile } from '../apps/index.ts';
import { type AppDefinition, appsMax, definitionFileBytesMax } from '../apps/rules/index.ts';
import { ownUsers } from './accounts.ts';
import type { DescribedApps } from './calls.ts';
import { pathProblem } from './trusted-paths.ts';

export interface InstalledApps extends Pick<DescribedApps, 'problems'> {
  readonly apps: readonly { readonly path: string; readonly definition: AppDefinition }[];
}

/**
 * A file that does not parse may be a system app when it has this word. The directory also holds other apps.
 */
const namesUser = /\buser"?\s*:/;

export function systemAppsDirectory(environment: Environment): string {
  return environment.SEEDLING_SYSTEM_APPS_DIR || '/etc/seedling/apps';
}

export class InstalledAppsReader {
  readonly directory: string;
  /** By path, so that a file is parsed only when its text has changed. */
  readonly #parsed = new Map<string, { readonly text: string; readonly file: DefinitionFile }>();
  readonly #trustsEveryFile: boolean;

  /**
   * `trustsEveryFile` is for a node without a helper, which runs the files of its `apps_dir` whoever can
   * write them.
   */
  constructor(directory: string, { trustsEveryFile = false } = {}) {
    this.#trustsEveryFile = trustsEveryFile;
    this.directory = directory;
  }

  /** Of two files for one app, the first by name counts. Never throws. */
  read(): InstalledApps {
    const apps: InstalledApps['apps'][number][] = [];
    const problems: InstalledApps['problems'][number][] = [];
    let names: string[] = [];
    try {
      names = readdirSync(this.directory).filter((name) => /^[^.].*\.(ya?ml|json)$/i.test(name));
    } catch (error) {
      if (!isCode(error, 'ENOENT'))
        problems.push({ path: this.directory, problem: `cannot be read: ${fileReason(error)}` });
    }
    for (const name of names.sort().slice(0, 2 * appsMax)) {
      const path = join(this.directory, name);
      const found = this.#readFile(path);
      if (found === null) continue;
      const first =
        typeof found === 'string' ? undefined : apps.find((app) => app.definition.name === found.name);
      if (typeof found === 'string') problems.push({ path, problem: found });
      else if (first === undefined) apps.push({ path, definition: found });
      else problems.push({ path, problem: `describes ${found.name}, as ${first.path} does` });
    }
    return { apps, problems };
  }

  /** A text says why the file does not count. Null: it is no system app. */
  #readFile(path: string): AppDefinition | string | null {
    const unsafe = this.#trustsEveryFile ? null : pathProblem(path, ownUsers());
    // Another user's file is not even opened: it could be a link, or a pipe that never ends.
    if (unsafe !== null) return `${unsafe}. Only root may change the definition of a system app`;
    let text: string;
    try {
      text = readTextFile(path, definitionFileBytesMax);
    } catch (error) {
      return (error as Error).message;
    }
    const known = this.#parsed.get(path);
    const isTrusted = (key: string) => this.#trustsEveryFile || pathProblem(key, ownUsers()) === null;
    // A key's file may have changed, and the text not.
    const file =
      known?.text === text && !text.includes('repositories')
        ? known.file
        : parseDefinitionFile(anchorTemplates(text, this.directory, isTrusted));
    this.#parsed.set(path, { text, file });
    if (file.ok) return file.definition.user === undefined ? null : file.definition;
    return namesUser.test(text) ? describeProblems(file.problems, null, '; ') : null;
  }
}

/**
 * Files with a secret that every user can read. An earlier release wrote them, or somebody has opened them
 * since.
 */
import type { Problem } from '../../../node/operator/index.ts';
import { problemOf } from '../../../node/protocol/index.ts';
import type { DeployStore } from '../../ports.ts';
import { hasOpenSecret, isShutOff } from './render-file.ts';
import { isOpen } from './replace-file.ts';

const filesMax = 10;

/**
 * A directory above such a file may shut other users out. A report must touch no file, so the directories are
 * looked at in the background.
 */
export class OpenSecrets {
  readonly #store: DeployStore;
  readonly #changed: () => void;
  readonly #shutOff: ReadonlyMap<string, boolean>;
  /** By the target of each file with an open mode. Undefined before the first look. */
  #isReadable = new Map<string, boolean | undefined>();
  readonly #looking = new Set<string>();

  /** `shutOff`: what the helper has found, for the files that the node's unit hides from it, as in /home. */
  constructor(store: DeployStore, shutOff: ReadonlyMap<string, boolean>, changed: () => void) {
    this.#shutOff = shutOff;
    this.#store = store;
    this.#changed = changed;
  }

  problems(): readonly Problem[] {
    const open = openFiles(this.#store);
    this.#isReadable = new Map(open.map(({ target }) => [target, this.#isReadable.get(target)]));
    if ([...this.#isReadable.values()].includes(undefined)) this.look();
    const readable = open.filter(({ target }) => this.#isReadable.get(target));
    return readable.slice(0, filesMax).map((file) => problemOf('secret-readable', file));
  }

  /** Tells of a change later, through `changed`. */
  look(): false {
    for (const target of this.#isReadable.keys()) if (!this.#looking.has(target)) void this.#lookAt(target);
    return false;
  }

  async #lookAt(target: string): Promise<void> {
    this.#looking.add(target);
    const isReadable = !(await isShutOff(target, this.#shutOff.get(target)));
    this.#looking.delete(target);
    const wasReadable = this.#isReadable.get(target) ?? false;
    this.#isReadable.set(target, isReadable);
    if (isReadable !== wasReadable) this.#changed();
  }
}

/** By the node's records. A definition that names an open mode has chosen it. */
function openFiles({ apps }: DeployStore) {
  return (apps.appsCount() === 0 ? [] : apps.apps()).flatMap(({ definition: { name, params, render } }) => {
    if (!params.some(({ secret }) => secret)) return [];
    const meant = render.filter(({ mode }) => mode === null || !isOpen(Number.parseInt(mode, 8)));
    return (meant.length === 0 ? [] : apps.files(name))
      .filter(hasOpenSecret)
      .flatMap(({ target }) => (meant.some((one) => one.target === target) ? { app: name, target } : []));
  });
}

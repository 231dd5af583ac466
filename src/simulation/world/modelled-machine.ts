/**
 * A machine on which the shop runs, as far as it lies between an app's files and a working service.
 *
 * Grove's records say what it has asked for, so a check that reads them cannot notice a step that Grove
 * leaves out. This model knows nothing of those records. Commands install packages, which reach the disk only
 * with a flush or after half a minute. systemd keeps the unit that it has loaded until it is reloaded. The
 * process keeps what it read at its start. Nothing here follows a file by itself.
 */

import type { HookRun } from '../../deploy/ports.ts';
import type { Timers } from '../../node/operator/timers.ts';
import { shopSettingsFiles, shopUnitFile } from './shop-app.ts';
import type { SimulatedFiles } from './simulated-files.ts';
import { writeBackMs } from './unflushed-writes.ts';

/** The installed version of each package. Null: missing, or half installed. */
type Packages = { readonly [Name in 'runtime' | 'release']: string | null };

/** What a process read at its start. */
export interface ShopProcess extends Packages {
  readonly mode: string;
  /** The texts of all config files. */
  readonly banner: string;
}

/** A modelled command: its duration, its outcome and its effect on the machine. */
interface ShopCommand {
  readonly ms: number;
  readonly exitCode?: number;
  readonly finish?: () => void;
}

const installMs = 400;
const probeMs = 50;

export class ModelledMachine {
  /**
   * While it says so, a restart gives a process that hangs, as when its database is away. systemd sees
   * nothing wrong.
   */
  isJammed: () => boolean = () => false;
  readonly #files: SimulatedFiles;
  readonly #timers: Timers;
  #packages: Packages = { runtime: null, release: null };
  #flushed: Packages = this.#packages;
  #writeBack: unknown = null;
  #loadedUnit: string | null = null;
  #process: ShopProcess | null = null;
  #hangs = false;
  #isOn = true;

  constructor(files: SimulatedFiles, timers: Timers) {
    this.#files = files;
    this.#timers = timers;
  }

  /** The process that answers customers; null when there is none. */
  get serving(): ShopProcess | null {
    return this.#hangs ? null : this.#process;
  }

  /** The process that would serve if the power failed now and came back. */
  get afterReboot(): ShopProcess | null {
    return this.#started(this.#files.text(shopUnitFile), this.#flushed);
  }

  get isUnitActive(): boolean {
    return this.#process !== null;
  }

  get needsReload(): boolean {
    return this.#loadedUnit !== null && this.#loadedUnit !== this.#files.text(shopUnitFile);
  }

  /** Begins a command of the shop. */
  run({ command: [program, runtime = ''], environment }: HookRun): ShopCommand {
    if (program === 'health') return { ms: probeMs, exitCode: this.serving === null ? 1 : 0 };
    return program === 'install-runtime'
      ? this.#install('runtime', runtime)
      : this.#install('release', environment.PARAM_RELEASE ?? null);
  }

  reloadUnits(): void {
    this.#loadedUnit = this.#files.text(shopUnitFile);
  }

  /** As with a simple unit, this succeeds whatever becomes of the process. */
  restart(): void {
    this.#loadedUnit ??= this.#files.text(shopUnitFile);
    this.#process = this.#started(this.#loadedUnit, this.#packages);
    this.#hangs = this.isJammed();
  }

  flush(): void {
    this.#flushed = this.#packages;
    if (this.#writeBack !== null) this.#timers.clearTimeout(this.#writeBack);
    this.#writeBack = null;
  }

  losePower(): void {
    this.#packages = this.#flushed;
    this.flush();
    this.#process = null;
    this.#isOn = false;
  }

  /** Does nothing while the machine is on. */
  boot(): void {
    if (this.#isOn) return;
    this.#isOn = true;
    this.reloadUnits();
    this.#process = this.afterReboot;
    this.#hangs = false;
  }

  /** An installation that is cut short leaves a package that does not work. */
  #install(name: keyof Packages, version: string | null): ShopCommand {
    if (version === null || this.#packages[name] === version) return { ms: probeMs };
    const write = (written: string | null) => {
      this.#packages = { ...this.#packages, [name]: written };
      this.#writeBack ??= this.#timers.setTimeout(() => this.flush(), writeBackMs);
    };
    write(null);
    return { ms: installMs, finish: () => write(version) };
  }

  /** A process dies at once when something that it reads is missing or begins with `wrong`. */
  #started(mode: string | null, { runtime, release }: Packages): ShopProcess | null {
    const banner = shopSettingsFiles.flatMap((path) => this.#files.text(path) ?? []).join(' and ');
    const isUsable = (text: string | null) => text !== null && text !== '' && !text.startsWith('wrong');
    return mode !== null && [mode, runtime, release, banner].every(isUsable)
      ? { runtime, release, mode, banner }
      : null;
  }
}

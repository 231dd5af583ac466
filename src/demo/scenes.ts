/**
 * Keeps the demo's grove busy while its page is served: a change, a trial in waves, a member that goes off, a
 * value that an app undoes, and a link that is refused, again and again. The scenes have a param and an app
 * of their own. They stop for good at the user's first change. A scene that has begun then runs to its end
 * without pauses, because each scene ends with every node on and every app healthy.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { exitCodes } from '../cli/index.ts';
import { DemoError } from './demo-error.ts';
import type { Cast } from './demo-node.ts';
import { commandLine, type DemoReport } from './report.ts';

const param = 'firmware';
/** Time to look at the page after a step. */
const pauseMs = 6_000;

export class Scenes {
  readonly #cast: Cast;
  readonly #report: DemoReport;
  readonly #signal: AbortSignal;
  readonly #stopping = new AbortController();
  #minor = 0;

  constructor(cast: Cast, report: DemoReport, signal: AbortSignal) {
    this.#cast = cast;
    this.#report = report;
    this.#signal = signal;
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Resolves when the scenes have stopped, or the signal is aborted. */
  async play(): Promise<void> {
    const scenes = [
      () => this.#change(),
      () => this.#tryInWaves(),
      () => this.#switchOff(),
      () => this.#undo(),
      () => this.refuseLink(),
    ];
    try {
      while (!this.#stopping.signal.aborted) for (const scene of scenes) await this.#playOne(scene);
      this.#report.why('The demo makes no more changes: the grove is yours.');
    } catch (error) {
      if (!this.#signal.aborted) throw error;
    }
  }

  async #playOne(scene: () => Promise<void>): Promise<void> {
    await this.#pause();
    if (this.#stopping.signal.aborted) return;
    try {
      await scene();
    } catch (error) {
      if (this.#signal.aborted || !(error instanceof DemoError)) throw error;
      // The user may have started a trial, or revoked a member.
      this.#report.why(`The demo skips this step: ${error.message.split('\n', 1)[0]}`);
    }
  }

  async #change(): Promise<void> {
    this.#report.why('A change: the app till gets new firmware on every node.');
    await this.#command(this.#nextFirmware());
    const { leader, second, third } = this.#cast;
    for (const node of [leader, second, third]) {
      const file = join(node.dataDir, 'till.json');
      writeFileSync(file, JSON.stringify(tillDefinition(node === second)));
      await node.run(['apps', 'apply', file]);
    }
    await this.#settle();
  }

  async #tryInWaves(): Promise<void> {
    const { second, third } = this.#cast;
    this.#report.why(`A trial in waves: first ${second.name}, then ${third.name}, then everybody.`);
    const waves = ['--try-on', second.name, '--then', third.name, '--bake', '3s'];
    await this.#command([...this.#nextFirmware(), ...waves, '--promote', '--wait']);
  }

  async #switchOff(): Promise<void> {
    const { third } = this.#cast;
    this.#report.why(`${third.name} goes off and misses a change.`);
    await third.stop();
    try {
      await this.#command(this.#nextFirmware());
      await this.#pause();
    } finally {
      if (!this.#signal.aborted) await third.start();
    }
    this.#report.why(`${third.name} is back and catches up.`);
    await this.#pause();
    await this.#settle();
  }

  async #undo(): Promise<void> {
    this.#report.why(`A bad value: the app on ${this.#cast.second.name} fails its check, and is undone.`);
    try {
      await this.#command([...this.#nextFirmware('-beta'), '--wait'], exitCodes.unfollowed);
      await this.#pause();
    } finally {
      this.#signal.throwIfAborted();
      this.#report.why('The next value fixes it.');
      await this.#command([...this.#nextFirmware(), '--wait']);
    }
  }

  /**
   * Causes an `abort`. Only a member's key gets as far as a `hello`, so that key turns up in another grove.
   */
  async refuseLink(): Promise<void> {
    const { leader, second, third } = this.#cast;
    this.#report.why(`A refusal: ${third.name} says hello for another grove, and gets an abort.`);
    await third.stop();
    const stray = third.reinstalled();
    try {
      await stray.start();
      await stray.run(['init', '--label', third.name]);
      for (const { fingerprint, name, address } of [leader, second]) {
        await stray.run(['invite', fingerprint, name]);
        await stray.run(['peers', 'add', fingerprint, address]);
      }
      await stray.askUntil(
        '/grove/peers',
        'was not refused',
        (peers) => peers.filter(({ last_error }) => last_error?.includes('grove_mismatch')).length === 2,
      );
    } finally {
      await stray.remove();
      if (!this.#signal.aborted) await third.start();
    }
    await third.linked([leader, second]);
  }

  /**
   * The wait serves the next scene. After the user's change there is none, and the user's app may fail on
   * purpose.
   */
  async #settle(): Promise<void> {
    if (!this.#stopping.signal.aborted) await this.#cast.leader.run(['rollout', '--wait']);
  }

  #nextFirmware(suffix = ''): readonly string[] {
    this.#minor += 1;
    return ['set', param, `1.${this.#minor}${suffix}`];
  }

  async #command(words: readonly string[], expectedExitCode = 0): Promise<void> {
    const { leader } = this.#cast;
    this.#report.told(leader, commandLine(['seedling-ctl', ...words]), '');
    await leader.run(words, expectedExitCode);
  }

  /** Ends early when the scenes stop, and throws when the demo ends. */
  async #pause(): Promise<void> {
    const signal = AbortSignal.any([this.#signal, this.#stopping.signal]);
    await delay(pauseMs, undefined, { signal }).catch(() => this.#signal.throwIfAborted());
  }
}

function tillDefinition(failsWithBeta: boolean): object {
  const refuseBeta =
    'case "$PARAM_FIRMWARE" in *-beta) echo "no driver for the receipt printer"; exit 1;; esac';
  return {
    app: 'till',
    params: [{ name: param }],
    follow: { [param]: param },
    on_change: ['/bin/sh', '-c', 'echo "till runs $PARAM_FIRMWARE"'],
    confirm: { command: ['/bin/sh', '-c', failsWithBeta ? refuseBeta : 'true'], within: '3s', every: '1m' },
    tell_leader: true,
  };
}

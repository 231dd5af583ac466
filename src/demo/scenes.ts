/**
 * Keeps the demo's grove busy while its page is served: a change, a trial in waves, a member that goes off, and a release that an
 * app undoes, again and again. The scenes have a param and an app of their own, and wait while the user makes changes.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { exitCodes } from '../cli/index.ts';
import { DemoError } from './demo-error.ts';
import type { Cast } from './demo-node.ts';
import type { Applied } from './event-watch.ts';
import { commandLine, type Report } from './report.ts';

const param = 'release';
/** Time to look at the page after a step. */
const pauseMs = 6_000;
/** No scene starts for this long after a change by the user. */
const userTurnMs = 60_000;

export class Scenes {
  readonly #cast: Cast;
  readonly #report: Report;
  readonly #signal: AbortSignal;
  #isPlaying = false;
  #userTurnEndsMs = 0;
  #minor = 0;

  constructor(cast: Cast, report: Report, signal: AbortSignal) {
    this.#cast = cast;
    this.#report = report;
    this.#signal = signal;
  }

  /** Whether a scene made this version, and not the user. */
  made({ paramsChanged }: Applied): boolean {
    return this.#isPlaying && paramsChanged.every((name) => name === param);
  }

  waitForUser(): void {
    this.#userTurnEndsMs = performance.now() + userTurnMs;
  }

  /** Resolves when the signal is aborted. */
  async play(): Promise<void> {
    const scenes = [
      () => this.#change(),
      () => this.#tryInWaves(),
      () => this.#switchOff(),
      () => this.#undo(),
    ];
    try {
      while (!this.#signal.aborted) for (const scene of scenes) await this.#playOne(scene);
    } catch (error) {
      if (!this.#signal.aborted) throw error;
    }
  }

  async #playOne(scene: () => Promise<void>): Promise<void> {
    do await this.#pause();
    while (performance.now() < this.#userTurnEndsMs);
    this.#isPlaying = true;
    try {
      await scene();
    } catch (error) {
      if (this.#signal.aborted || !(error instanceof DemoError)) throw error;
      // The user may have started a trial, or revoked a member.
      this.#report.why(`The demo skips this step: ${error.message.split('\n', 1)[0]}`);
    } finally {
      this.#isPlaying = false;
    }
  }

  async #change(): Promise<void> {
    this.#report.why('A change: the app till gets a new release on every node.');
    await this.#command(this.#nextRelease());
    const { leader, second, third } = this.#cast;
    for (const node of [leader, second, third]) {
      const file = join(node.dataDir, 'till.json');
      writeFileSync(file, JSON.stringify(tillDefinition(node === second)));
      await node.run(['apps', 'apply', file]);
    }
    await leader.run(['rollout', '--wait']);
  }

  async #tryInWaves(): Promise<void> {
    const { second, third } = this.#cast;
    this.#report.why(`A trial in waves: first ${second.name}, then ${third.name}, then everybody.`);
    const waves = ['--try-on', second.name, '--then', third.name, '--bake', '3s'];
    await this.#command([...this.#nextRelease(), ...waves, '--promote', '--wait']);
  }

  async #switchOff(): Promise<void> {
    const { leader, third } = this.#cast;
    this.#report.why(`${third.name} goes off and misses a release.`);
    await third.stop();
    try {
      await this.#command(this.#nextRelease());
      await this.#pause();
    } finally {
      if (!this.#signal.aborted) await third.start();
    }
    this.#report.why(`${third.name} is back and catches up.`);
    await this.#pause();
    await leader.run(['rollout', '--wait']);
  }

  async #undo(): Promise<void> {
    this.#report.why(`A bad release: the app on ${this.#cast.second.name} fails its check, and is undone.`);
    await this.#command([...this.#nextRelease('-beta'), '--wait'], exitCodes.unfollowed);
    await this.#pause();
    this.#report.why('The next release fixes it.');
    await this.#command([...this.#nextRelease(), '--wait']);
  }

  #nextRelease(suffix = ''): readonly string[] {
    this.#minor += 1;
    return ['set', param, `1.${this.#minor}${suffix}`];
  }

  async #command(words: readonly string[], expectedExitCode = 0): Promise<void> {
    const { leader } = this.#cast;
    this.#report.told(leader, commandLine(['seedling-ctl', ...words]), '');
    await leader.run(words, expectedExitCode);
  }

  #pause(): Promise<void> {
    return delay(pauseMs, undefined, { signal: this.#signal });
  }
}

function tillDefinition(failsWithBeta: boolean): object {
  const refuseBeta =
    'case "$PARAM_RELEASE" in *-beta) echo "no driver for the receipt printer"; exit 1;; esac';
  return {
    app: 'till',
    params: [{ name: param }],
    follow: { [param]: param },
    on_change: ['/bin/sh', '-c', 'echo "till runs $PARAM_RELEASE"'],
    confirm: { command: ['/bin/sh', '-c', failsWithBeta ? refuseBeta : 'true'], within: '3s', every: '1m' },
    tell_leader: true,
  };
}

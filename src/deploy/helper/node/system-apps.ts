/**
 * System apps as the node sees them: it sends their changes to the helper, or carries them out itself when it
 * has the rights, and it takes no definition that the helper would not honour.
 */

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Problem, packageRoot } from '../../../node/operator/index.ts';
import type { Clock, HelperState, Host } from '../../../node/ports/index.ts';
import { problemOf, type Refusal, type Refused } from '../../../node/protocol/index.ts';
import { appSignersPath, definitionToJson } from '../../apps/index.ts';
import type { AppAsk, AppDefinition } from '../../apps/rules/app-types.ts';
import type { AppChanges, Comparison, DefinitionVerifier, FileSeals, SignedAppOffer } from '../../ports.ts';
import { type Perform, performOn, portOf } from '../calls.ts';
import { helperDirectoryDefault } from '../helper.ts';
import { createHelperClient, type HelperClient } from '../helper-client.ts';
import { type InstalledApps, InstalledAppsReader } from '../installed-apps.ts';
import { offerRequestOf, requestOfCall } from '../node-requests.ts';
import { NotedOwners } from '../noted-owners.ts';
import { openShareWorkers } from '../share-worker.ts';
import { SignedApps } from '../signed-apps.ts';
import { judgeSystemApp, UserChanges } from '../user-changes.ts';
import { createDefinitionVerifier } from './definition-verifier.ts';
import { DpkgWatch } from './dpkg-watch.ts';
import { inSandbox, isSandboxed, sandboxDoubts } from './sandbox.ts';

export interface SystemAppsOptions {
  /** The port inside the node. */
  readonly local: AppChanges;
  /** The helper's socket. Absent: the node has no helper. */
  readonly helper?: string | undefined;
  readonly fingerprint: string;
  readonly clock: Clock;
  readonly environment: NodeJS.ProcessEnv;
  /** Where a node without a helper keeps its records of signed apps. */
  readonly dataDir: string;
  /** The worker for network shares must use the same values as `local`. Absent: none runs. */
  readonly shares:
    | { readonly seals: FileSeals; readonly added: { readonly [name: string]: string } }
    | undefined;
  readonly warn: (message: string) => void;
}

export function helperProgram(): string {
  return join(packageRoot(), 'dist/src/helper/seedling-helper.js');
}

export class SystemApps {
  /** The port for all apps of the node. */
  readonly changes: AppChanges;
  readonly verifier: DefinitionVerifier;
  /**
   * The node's `apps_dir`, in which a node without a helper sets aside the file of an app that follows the
   * grove.
   */
  appsDir: string | null = null;
  /** Called when the helper has fallen silent, or answers again. */
  helperChanged: () => void = () => {};
  /** Called after `helperChanged`, when the helper answers again. */
  helperAnswers: () => void = () => {};
  /** The actor `dpkgWatch` updates this record, and runs only on a node with a helper. */
  readonly dpkg = new DpkgWatch();
  /**
   * By the target of a file with an open secret: whether a directory hid it from other users at its last
   * comparison.
   */
  readonly shutOff = new Map<string, boolean>();
  readonly #signed: SignedApps;
  readonly #helper: HelperClient | null;
  readonly #owners: NotedOwners;
  readonly #users: UserChanges;
  readonly #shares: ReturnType<typeof openShareWorkers> | undefined;
  readonly #usersDirectory: string;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #isSandboxed: boolean;

  constructor(options: SystemAppsOptions) {
    const { clock, environment, local, helper, fingerprint, dataDir, shares, warn } = options;
    this.#environment = environment;
    this.#isSandboxed = isSandboxed(environment);
    const own = performOn(local);
    const changed = (silence: string | null) => {
      warn(silence ?? 'the root helper answers again');
      this.helperChanged();
      if (silence === null) this.helperAnswers();
    };
    this.#helper = helper === undefined ? null : createHelperClient(helper, { clock, changed });
    // Not in the data directory, which is closed to other users.
    const place = helper === undefined ? join('nodes', fingerprint.slice(0, 16)) : 'users';
    this.#usersDirectory = join(helperDirectoryDefault, place);
    this.#owners = new NotedOwners(dataDir);
    this.#users = new UserChanges({
      owners: this.#owners,
      own,
      directory: this.#usersDirectory,
      program: helperProgram(),
      node: fingerprint,
      environment,
    });
    const here: Perform = (call, hear) =>
      (call.request.definition.user === undefined ? own : this.#users.perform)(call, hear);
    this.#shares =
      shares &&
      openShareWorkers(here, shares.seals, clock, {
        directory: dataDir,
        usersDirectory: this.#usersDirectory,
        program: helperProgram(),
        node: fingerprint,
        added: shares.added,
      });
    const perform = this.#shares?.perform ?? here;
    const plain = this.#isSandboxed ? inSandbox(perform) : perform;
    this.#signed = new SignedApps({
      directory: join(dataDir, 'signed-apps'),
      environment,
      owners: this.#owners,
      perform,
      warn,
    });
    this.verifier = createDefinitionVerifier(
      this.#helper?.offer ?? this.#offerHere,
      appSignersPath(environment),
    );
    const withoutHelper: Perform = (call, hear) =>
      call.request.definition.signed === undefined
        ? perform(call, hear)
        : this.#signed.take(requestOfCall(call), null, hear, call.request.readObject);
    const system = this.#helper?.perform ?? withoutHelper;
    this.changes = portOf((call, hear) =>
      (call.request.definition.user === undefined ? plain : system)(call, (answer) => {
        if (answer.type === 'compared') this.#noteShutOff(answer.comparison);
        return hear(answer);
      }),
    );
  }

  #noteShutOff({ files }: Comparison): void {
    for (const { target, outcome } of files) {
      if (!outcome.ok || outcome.result.state !== 'same') continue;
      if (outcome.result.isShutOff === undefined) this.shutOff.delete(target);
      else this.shutOff.set(target, outcome.result.isShutOff);
    }
  }

  /** What root has installed, or why the helper could not tell. Null: the node has no helper. */
  installed(): Promise<InstalledApps | string> | null {
    return this.#helper?.installed() ?? null;
  }

  readonly passRun: Host['passRun'] = (turn, done) =>
    this.#helper === null
      ? done({ ok: false, reason: 'it has no root helper' })
      : this.#helper.passRun(turn, done);

  problems(): readonly Problem[] {
    return this.helperState() === 'silent' ? [problemOf('helper-silent', null)] : [];
  }

  helperState(): HelperState {
    return this.#helper?.state() ?? 'answering';
  }

  /** Warnings about a definition. */
  doubts(definition: AppDefinition): readonly string[] {
    return this.#isSandboxed ? sandboxDoubts(definition) : [];
  }

  async close(): Promise<void> {
    this.#helper?.close();
    await Promise.all([this.#signed.close(), this.#users.close(), this.#shares?.close()]);
  }

  readonly #offerHere: Perform<SignedAppOffer> = (offer, hear) => {
    const { app, local } = offer;
    const files =
      local === null || this.appsDir === null
        ? []
        : new InstalledAppsReader(this.appsDir, { trustsEveryFile: true }).read().apps;
    const path = files.find(({ definition }) => definition.name === app)?.path ?? null;
    return this.#signed.take(offerRequestOf(offer), local && { path, definition: local }, hear);
  };

  /** `present`: the app's definition on this node. */
  refuseAsk(
    app: string,
    ask: AppAsk,
    present: AppDefinition | undefined,
  ): Refusal | null | Promise<Refusal | null> {
    if (ask.what !== 'create' && ask.what !== 'apply' && ask.what !== 'remove') return null;
    const wanted = 'definition' in ask ? ask.definition : null;
    if (wanted?.user === undefined && present?.user === undefined) return null;
    if (this.#helper !== null) return this.#helper.installed().then((found) => mismatch(found, app, wanted));
    const occasion = { is: 'advance', noted: this.#owners.of(app) } as const;
    const judged = wanted?.user === undefined ? null : judgeSystemApp(wanted, this.#environment, occasion);
    return typeof judged === 'string'
      ? { code: 'requirements_invalid', message: judged, details: { app } }
      : null;
  }

  /** Refuses if only root can read the app's overwritten files. */
  refuseKept({ name: app, user }: AppDefinition): Refused | null {
    const isOwn = this.#helper === null && (user === 'root' || process.getuid?.() !== 0);
    if (user === undefined || isOwn) return null;
    const directory = join(this.#usersDirectory, user, 'overwritten', app);
    const message = `${app} is a system app, whose files the node does not read: root finds the copies in ${directory}`;
    return { ok: false, reason: { code: 'requirements_invalid', message, details: { app, directory } } };
  }
}

/** `details.system_app` tells the command line of root what to do before it asks again. */
function mismatch(found: InstalledApps | string, app: string, wanted: AppDefinition | null): Refusal | null {
  if (typeof found === 'string') return { code: 'requirements_invalid', message: found, details: { app } };
  const installed = found.apps.find(({ definition }) => definition.name === app);
  if (wanted?.user !== undefined) {
    if (
      installed !== undefined &&
      isDeepStrictEqual(definitionToJson(installed.definition), definitionToJson(wanted))
    )
      return null;
    const message = `${app} has \`user: ${wanted.user}\`, and only root installs a system app: run \`sudo seedling-ctl apps apply FILE\` on the node's machine`;
    return { code: 'requirements_invalid', message, details: { app, system_app: 'install' } };
  }
  if (installed === undefined) return null;
  const command = wanted === null ? `remove ${app}` : 'apply FILE';
  const message = `${app} is a system app, which root installed as ${installed.path}: run \`sudo seedling-ctl apps ${command}\` on the node's machine`;
  return { code: 'requirements_invalid', message, details: { app, system_app: 'uninstall' } };
}

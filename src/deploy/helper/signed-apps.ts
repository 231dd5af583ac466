/**
 * Decides which signed definitions may run on this machine. The helper uses it, and so does a node that needs
 * no helper.
 *
 * The node and its leader may be stolen, so every request brings the signed text, and no text is parsed
 * before it is verified against root's list of signers. Two definitions of each app are exempt, because their
 * key may have been removed since they were verified: the running one and the last good one. A record in
 * `directory` has their digests. Nothing else is remembered, so the helper of a new machine serves a restored
 * node like any other.
 */

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  paramOfApp,
  printable,
  type Result,
  readSignedApp,
  type SignedApp,
} from '../../node/protocol/index.ts';
import {
  fileReason,
  isCode,
  isDiskFull,
  readTextFile,
  replaceFileDurably,
  syncDirectory,
} from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import { describeProblems } from '../../support/text/yaml/index.ts';
import {
  appDefinitionSchema,
  appSignersPath,
  definitionToJson,
  listRefusal,
  parseDefinitionFile,
  readAppSigners,
  signedDefinitionProblem,
  verifySignedApp,
} from '../apps/index.ts';
import {
  type AppDefinition,
  debianArchitecture,
  isSameParsed,
  localAppWins,
  neededSources,
  templateFileBytesMax,
} from '../apps/rules/index.ts';
import type { OfferRefusal, ReadObject, RunningTask } from '../ports.ts';
import { ownUsers } from './accounts.ts';
import {
  type Call,
  type Hear,
  type HelperAnswer,
  needsNoProbation,
  type Perform,
  refuseCall,
  withReader,
} from './calls.ts';
import { callOf, digestOfDefinition, type HelperAppRequest, type OfferRequest } from './node-requests.ts';
import type { NotedOwners } from './noted-owners.ts';
import { pathProblem } from './trusted-paths.ts';
import { judgeSystemApp } from './user-changes.ts';

interface SignedAppsOptions {
  /** Only this process's user can write it. */
  readonly directory: string;
  readonly environment: Environment;
  readonly owners?: NotedOwners;
  readonly perform: Perform;
  readonly warn: (message: string) => void;
}

/** The local app of the same name. `path` is null when no file brings it back at the next start. */
interface LocalApp {
  readonly path: string | null;
  readonly definition: AppDefinition;
}

interface Verified extends Pick<SignedApp, 'digest' | 'signature'> {
  /**
   * The previous signed text, which parses to an equal definition. It stays valid because the node may not
   * have stored the replacement.
   */
  readonly former?: Verified;
}

interface SignedRecord {
  readonly user: string;
  readonly running: Verified;
  readonly lastGood?: Verified;
  /**
   * The digest of the local definition that was set aside. The node may have ended before it stored that
   * answer.
   */
  readonly replaced?: string;
}

interface Admitted {
  readonly definition: AppDefinition;
  readonly verified: Verified;
  readonly signed: NonNullable<AppDefinition['signed']>;
}

const messageCharactersMax = 512;
const setAsideSuffix = '.replaced';

/** Whether a signed definition has replaced the local one in this file. */
export function isSetAside(path: string): boolean {
  return !existsSync(path) && existsSync(path + setAsideSuffix);
}

export class SignedApps {
  readonly #options: SignedAppsOptions;
  /** Requests are verified one after the other, which keeps their order and bounds the processes. */
  #newest: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(options: SignedAppsOptions) {
    this.#options = options;
  }

  take(
    request: OfferRequest | HelperAppRequest,
    local: LocalApp | null,
    hear: Hear,
    readObject?: ReadObject,
  ): RunningTask {
    let task: RunningTask | null = null;
    let ending: keyof RunningTask | null = null;
    const tell: Hear = (answer) => (ending === 'cancel' ? null : hear(answer));
    const serve = async () => {
      if (request.method === 'forget') return this.#forget(request, tell);
      const admitted = await this.#admit(request);
      if (ending !== null || this.#isClosed) return refuseCall(tell, 'it was stopped before it began');
      if (request.method !== 'offer') return this.#carryOut(request, admitted, local, tell, readObject);
      tell({
        type: 'offered',
        verdict: admitted.ok ? this.#answer(request, admitted.value, local) : admitted,
      });
      return null;
    };
    this.#newest = this.#newest.then(serve).then(
      (begun) => {
        task = begun;
        if (ending !== null) task?.[ending]();
      },
      (error: unknown) => void this.#refuse(tell, this.#unusable(request.app, error)),
    );
    const end = (how: keyof RunningTask) => () => {
      if (ending !== 'cancel') ending = how;
      task?.[how]();
    };
    return { stop: end('stop'), cancel: end('cancel') };
  }

  /** No text of this app is exempt any longer. Throws the errors of the file system. */
  retire(app: string): void {
    rmSync(this.#pathOf(app), { force: true });
  }

  /** Resolves when no request is being verified. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#newest;
  }

  // g[impl signed.verified] g[impl signed.removed-key] g[impl signed.same-user]
  async #admit(request: OfferRequest | HelperAppRequest): Promise<Result<Admitted, OfferRefusal>> {
    const { method, app, signed = '' } = request;
    const read = readSignedApp(signed);
    if (!read.ok) return refuse('app-refused', read.reason);
    const { text, digest, signature, signer } = read.value;
    const record = this.#read(app);
    // An offer also vouches for the signer that the node will show.
    const exempt = [record?.running, record?.lastGood]
      .flatMap(textsOf)
      .find((known) => known.digest === digest && (method !== 'offer' || known.signature === signature));
    const isExempt = exempt !== undefined;
    const doubt = isExempt ? null : await this.#verify(signed);
    if (doubt !== null) return doubt;
    const file = parseDefinitionFile(text, 'signed');
    if (!file.ok)
      return refuse('app-refused', `is no valid definition: ${describeProblems(file.problems, null, '; ')}`);
    const { definition } = file;
    const problem =
      definition.name === app
        ? signedDefinitionProblem(definition)
        : `defines another app, ${definition.name}`;
    if (problem !== null) return refuse('app-refused', problem);
    const needed = neededSources(definition, debianArchitecture(process.arch));
    if (!needed.ok) return refuse('app-refused', needed.reason);
    // An exempt text too: neither a repair nor an undo may write an earlier list.
    const mayWrite = method === 'offer' || method === 'change' || method === 'undo';
    const badList = mayWrite
      ? listRefusal(definition, signerOf(exempt, text) ?? signer, this.#options.environment)
      : null;
    if (badList !== null) return refuse('app-refused', badList);
    if (record !== null && record.user !== definition.user)
      return refuse(
        'app-refused',
        `changes the user from ${record.user} to ${definition.user}: give the app another name`,
      );
    return (
      (isExempt ? null : machineRefusal(definition)) ?? {
        ok: true,
        value: {
          definition,
          verified: exempt ?? { digest, signature },
          signed: { value: signed, digest, signer },
        },
      }
    );
  }

  /** The list is read for each text, so a change needs no restart. */
  async #verify(value: string): Promise<Refused | null> {
    const { environment } = this.#options;
    const path = appSignersPath(environment);
    const unsafe = existsSync(path) ? pathProblem(path, ownUsers()) : null;
    const { keys, problems } = unsafe === null ? readAppSigners(path) : { keys: [], problems: [unsafe] };
    const result = await verifySignedApp(value, keys, environment);
    if (result.ok) return null;
    const { code, message } = result.reason;
    if (code !== 'no-signers' && code !== 'untrusted-key') return refuse('app-refused', message);
    return refuse(`app-${code}`, problems.length === 0 ? message : `${message} (${problems[0]})`);
  }

  // g[impl signed.local-wins]
  #answer(
    { app, local: named, keepsLocal, held }: OfferRequest,
    { definition, verified }: Admitted,
    local: LocalApp | null,
  ): Offered {
    const { owners, environment } = this.#options;
    this.#noteHeldOwners(app, held);
    const account = judgeSystemApp(definition, environment, { is: 'advance', noted: owners?.of(app) ?? [] });
    if (typeof account === 'string') return refuse('app-refused', `cannot run: ${account}`);
    const record = this.#read(app);
    if (local !== null) {
      if (named !== digestOfDefinition(local.definition) || !isEqual(local.definition, definition))
        return localAppWins;
      if (!keepsLocal) this.#setAside(local, verified);
    } else if (named !== null && (record?.replaced !== named || record.running.digest !== verified.digest))
      return localAppWins;
    else if (record !== null) {
      const roles = (['running', 'lastGood'] as const).filter(
        (role) => record[role]?.digest === verified.digest,
      );
      this.#note({ definition, verified }, roles);
      if (held !== undefined) this.#passExemption(held, { definition, verified });
    }
    return { ok: true, value: definitionToJson(definition) };
  }

  /** The held definition may have run before owners were noted. Only a recorded text is parsed. */
  #noteHeldOwners(app: string, heldValue = ''): void {
    const held = readSignedApp(heldValue);
    if (!held.ok || !textsOf(this.#read(app)?.running).some(({ digest }) => digest === held.value.digest))
      return;
    const file = parseDefinitionFile(held.value.text, 'signed');
    const problem = file.ok && this.#options.owners?.note(file.definition);
    if (problem) this.#options.warn(problem);
  }

  // g[impl signed.signed-again] g[impl signed.removed-key]
  /**
   * No change follows a text that parses like the held one, so it gets its place in the record now. Only a
   * recorded text is parsed.
   */
  #passExemption(heldValue: string, { definition, verified }: Omit<Admitted, 'signed'>): void {
    const record = this.#read(definition.name);
    const held = readSignedApp(heldValue);
    if (record === null || !held.ok || held.value.digest === verified.digest) return;
    const replaced = (['running', 'lastGood'] as const).flatMap((role) =>
      textsOf(record[role])
        .filter(({ digest }) => digest === held.value.digest)
        .map(({ digest, signature }) => [role, { ...verified, former: { digest, signature } }] as const),
    );
    if (replaced.length === 0) return;
    const file = parseDefinitionFile(held.value.text, 'signed');
    if (file.ok && isSameParsed(file.definition, definition))
      this.#write(definition.name, { ...record, ...Object.fromEntries(replaced) });
  }

  #setAside({ path, definition }: LocalApp, verified: Verified): void {
    const { name, user = '' } = definition;
    this.#write(name, {
      user,
      running: verified,
      lastGood: verified,
      replaced: digestOfDefinition(definition),
    });
    if (path === null) return;
    renameSync(path, path + setAsideSuffix);
    syncDirectory(dirname(path));
  }

  #carryOut(
    request: HelperAppRequest,
    admitted: Result<Admitted, OfferRefusal>,
    local: LocalApp | null,
    hear: Hear,
    readObject: ReadObject | undefined,
  ): RunningTask {
    const { app } = request;
    const refused = ({ reason }: Refused) => this.#refuse(hear, `${paramOfApp(app)} ${reason.message}`);
    if (!admitted.ok) return refused(admitted);
    // A local definition that has replaced a signed one may still have to be undone.
    const isRollback =
      request.method !== 'change' &&
      textsOf(this.#read(app)?.lastGood).some(({ digest }) => digest === admitted.value.verified.digest);
    if (local !== null && !isRollback) return refused(localAppWins);
    const call = callOf(request, { ...admitted.value.definition, signed: admitted.value.signed });
    if (typeof call === 'string') return this.#refuse(hear, call);
    if (call.method === 'change') this.#note(admitted.value, ['running']);
    if (call.method === 'confirm' && call.request.step === 'accept') this.#note(admitted.value, ['lastGood']);
    return this.#options.perform(withReader(call, readObject), (answer) => {
      try {
        if (endsInLastGood(call, answer)) this.#note(admitted.value, ['running', 'lastGood']);
      } catch (error) {
        // An undo has to succeed on a full disk too.
        this.#options.warn(this.#unusable(app, error));
      }
      return hear(answer);
    });
  }

  #forget({ id, app }: HelperAppRequest, hear: Hear): RunningTask {
    const user = this.#read(app)?.user ?? String(process.getuid?.());
    this.retire(app);
    const definition = { ...appDefinitionSchema.parse({ app }), user };
    return this.#options.perform({ method: 'forget', request: { id, definition } }, hear);
  }

  #note(
    { definition: { name, user = '' }, verified: named }: Omit<Admitted, 'signed'>,
    roles: readonly ('running' | 'lastGood')[],
  ): void {
    const record = this.#read(name);
    // A task that began before its text was replaced must not take the exemption from the replacement.
    const verified = record?.running.former?.signature === named.signature ? record.running : named;
    if (roles.every((role) => record?.[role]?.signature === verified.signature)) return;
    try {
      this.#write(name, {
        user,
        running: verified,
        ...record,
        ...Object.fromEntries(roles.map((role) => [role, verified])),
      });
    } catch (error) {
      // A full disk must not block the app, which may free disk space. An unrecorded text is simply verified
      // again.
      if (!isDiskFull(error)) throw error;
      this.#options.warn(this.#unusable(name, error));
    }
  }

  #refuse(hear: Hear, message: string): RunningTask {
    this.#options.warn(`refused: ${message}`);
    return refuseCall(hear, message);
  }

  #unusable(app: string, error: unknown): string {
    return `${(error as NodeJS.ErrnoException).path ?? this.#pathOf(app)} cannot be used: ${fileReason(error)}`;
  }

  #pathOf(app: string): string {
    return join(this.#options.directory, `${app}.json`);
  }

  #read(app: string): SignedRecord | null {
    try {
      return JSON.parse(readFileSync(this.#pathOf(app), 'utf8')) as SignedRecord;
    } catch (error) {
      // Without its record an app has no exempt text, which is safe, and needs nobody to come and delete the
      // file.
      if (isCode(error, 'ENOENT') || error instanceof SyntaxError) return null;
      throw error;
    }
  }

  #write(app: string, record: SignedRecord): void {
    mkdirSync(this.#options.directory, { recursive: true, mode: 0o700 });
    replaceFileDurably(this.#pathOf(app), Buffer.from(JSON.stringify(record)), 0o600);
  }
}

type Offered = Extract<HelperAnswer, { type: 'offered' }>['verdict'];
type Refused = { readonly ok: false; readonly reason: OfferRefusal };

function refuse(code: OfferRefusal['code'], message: string): Refused {
  return { ok: false, reason: { code, message: printable(message, messageCharactersMax) } };
}

function textsOf(recorded: Verified | undefined): readonly Verified[] {
  return [recorded, recorded?.former].filter((text) => text !== undefined);
}

/**
 * The signature that comes with an exempt text is not verified, so the recorded one says who signed the text.
 */
function signerOf(exempt: Verified | undefined, text: string): string | null {
  const read = exempt === undefined ? null : readSignedApp(text + exempt.signature);
  return read?.ok === true ? read.value.signer : null;
}

// g[impl signed.only-with]
function machineRefusal({ only_with: path }: AppDefinition): Refused | null {
  if (path === undefined) return null;
  const problem = existsSync(path) ? pathProblem(path, ownUsers()) : `root has not made ${path}`;
  return problem === null ? null : refuse('app-not-for-machine', `is not meant for this machine: ${problem}`);
}

function endsInLastGood(call: Call, answer: HelperAnswer): boolean {
  if (answer.type !== 'ended' || answer.outcome.failure !== null) return false;
  if (call.method === 'undo') return call.request.isEarlierDefinition === true;
  return call.method === 'change' && needsNoProbation(call.request, answer.outcome);
}

/** Compares templates by their text, and leaves out how and where the app is first set up. */
function isEqual(local: AppDefinition, signed: AppDefinition): boolean {
  const essence = (whole: AppDefinition) => {
    const { packages: _packages, prepare: _prepare, only_with: _onlyWith, ...definition } = whole;
    const render = definition.render.map(({ template, template_file: path, ...file }) => ({
      ...file,
      template: path === null ? template : readTextFile(path, templateFileBytesMax),
      template_file: null,
    }));
    return digestOfDefinition({ ...definition, render, install: null });
  };
  return essence(local) === essence(signed);
}

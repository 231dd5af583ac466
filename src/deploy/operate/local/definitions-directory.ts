/**
 * Applies the definitions in `apps_dir` when the node starts or reads its configuration again. A mistake in
 * one definition does not affect other apps.
 */

import { readdirSync } from 'node:fs';
import { basename, dirname, join, parse } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { Problem } from '../../../node/operator/index.ts';
import type { NodeLog } from '../../../node/ports/index.ts';
import { errorText, isName, printable, problemOf, type RequestActor } from '../../../node/protocol/index.ts';
import { fileReason, orElse, readTextFile } from '../../../support/files/index.ts';
import { describeProblems, withoutQuote } from '../../../support/text/yaml/index.ts';
import type { RefusedFile } from '../../apps/actors/live-apps.ts';
import { anchorTemplates, parseDefinitionFile } from '../../apps/index.ts';
import { type AppDefinition, definitionFileBytesMax, inOrderOfApps } from '../../apps/rules/index.ts';
import { type InstalledApps, isSetAside } from '../../helper/index.ts';
import type { DeployView } from '../../method.ts';
import { askApp } from './ask-app.ts';

/**
 * A helper that could not start comes back by itself, and a full disk gets room. Their definitions are then
 * tried again.
 */
export const definitionsRetryMs = 30_000;
const problemsMax = 10;
const problemCharactersMax = 1_024;

export interface DefinitionsOutcome {
  /** Names of apps. */
  readonly applied: readonly string[];
  /** One message for each file that was not applied, at most ten. */
  readonly refused: readonly string[];
}

type AppFile = Pick<InstalledApps['apps'][number], 'path' | 'definition'>;

/**
 * Applying pauses after this time: a thousand files take seconds, in which the node has to answer its peers.
 */
const turnMsMax = 50;

/**
 * The system apps that root has installed, or why the helper could not tell. Null: the node has no helper.
 */
type Installed = () => Promise<InstalledApps | string> | null;

/** Called with the refused files after each reading, and with null before the first. */
type Report = (files: readonly RefusedFile[] | null) => void;

export class DefinitionsDirectory {
  /**
   * Plans a `retry`. In a node, the actor of `definitions-actor.ts` replaces this function with its own
   * timer.
   */
  retryLater = (node: DeployView): void => {
    clearTimeout(this.#askAgain);
    if (!this.#isOver) this.#askAgain = setTimeout(() => this.retry(node), definitionsRetryMs);
  };
  readonly #installed: Installed;
  /** Whom changes are recorded under. */
  readonly #actor: RequestActor;
  readonly #log: NodeLog;
  readonly #report: Report;
  #problems: Problem[] = [];
  #refused: RefusedFile[] = [];
  #newest: Promise<unknown> = Promise.resolve();
  #isOver = false;
  #askAgain: NodeJS.Timeout | undefined;
  #directory: string | null = null;
  /** The path of the applied file of each app. */
  #accepted = new Map<string, string>();

  constructor(
    fingerprint: string,
    log: NodeLog,
    installed: Installed = () => null,
    report: Report = () => {},
  ) {
    this.#report = report;
    report(null);
    this.#installed = installed;
    this.#actor = { kind: 'node', id: fingerprint, display: 'apps_dir' };
    this.#log = log;
  }

  problems(): readonly Problem[] {
    return this.#problems.slice(0, problemsMax);
  }

  /** Stops before the remaining files are applied. */
  close(): void {
    this.#isOver = true;
    clearTimeout(this.#askAgain);
  }

  /**
   * Applies the files in the order that `after` gives, and otherwise by name. A file with a mistake leaves
   * its app as it is. `directory` is null when the node has no `apps_dir`. Calls run one after the other.
   */
  apply(directory: string | null, node: DeployView): Promise<DefinitionsOutcome> {
    this.#directory = directory;
    return this.#inTurn(() => this.#applyAll(directory, node));
  }

  /**
   * For the leader's retry. Files that were applied are not read again, because an edit of theirs waits for a
   * `reload` on site.
   */
  retry(node: DeployView): Promise<unknown> {
    return this.#inTurn(async () =>
      this.#problems.length === 0 ? null : this.#applyAll(this.#directory, node, this.#accepted),
    );
  }

  /** Runs `work` after all earlier work, also if that has failed: its own caller gets that error. */
  #inTurn<Outcome>(work: () => Promise<Outcome>): Promise<Outcome> {
    const done = this.#newest.then(work, work);
    this.#newest = done;
    return done;
  }

  async #applyAll(
    directory: string | null,
    node: DeployView,
    kept = new Map<string, string>(),
  ): Promise<DefinitionsOutcome> {
    this.#problems = [];
    this.#refused = [];
    this.#accepted = kept;
    const described = new Map(kept);
    const asked = this.#installed();
    const files = asked === null ? [] : [...this.#systemApps(await asked, directory, node)];
    // `apps_dir` may be the directory of the system apps.
    const skipped = new Set([...files.map(({ path }) => path), ...kept.values()]);
    for await (const name of this.#paced(directory === null ? [] : this.#filesOf(directory))) {
      const path = join(directory ?? '', name);
      const definition = skipped.has(path) ? null : this.#readFile(path, described);
      if (definition !== null) files.push({ path, definition });
    }
    const applied: string[] = [];
    for await (const { path, definition } of this.#paced(inOrderOfApps(files))) {
      if (kept.get(definition.name) === path || isSetAside(path)) continue;
      if (await this.#applyDefinition(node, path, definition)) applied.push(definition.name);
    }
    if (!this.#isOver) this.#report(this.#refused);
    return { applied, refused: this.problems().map(({ message }) => message) };
  }

  /** Yields to the event loop between items after each `turnMsMax` of work, and ends early after `close`. */
  async *#paced<Item>(items: readonly Item[]): AsyncGenerator<Item> {
    let turnBeganMs = performance.now();
    for (const item of items) {
      if (this.#isOver) return;
      yield item;
      if (performance.now() - turnBeganMs < turnMsMax) continue;
      await setImmediate();
      turnBeganMs = performance.now();
    }
  }

  #systemApps(found: InstalledApps | string, directory: string | null, node: DeployView): readonly AppFile[] {
    if (typeof found === 'string') {
      this.#refuse('the definition of each system app', found);
      this.retryLater(node);
      return [];
    }
    // A file that the helper does not trust may be an ordinary app of `apps_dir`, which judges it then.
    for (const { path, problem } of found.problems)
      if (directory === null || path !== join(directory, basename(path))) this.#refuse(path, problem);
    return found.apps;
  }

  #filesOf(directory: string): readonly string[] {
    try {
      return readdirSync(directory)
        .filter((name) => /^[^.].*\.(ya?ml|json)$/i.test(name))
        .sort();
    } catch (error) {
      this.#refuse(directory, `cannot be read: ${fileReason(error)}`);
      return [];
    }
  }

  /** Null when the file was refused. */
  #readFile(path: string, described: Map<string, string>): AppDefinition | null {
    let text: string;
    try {
      text = readTextFile(path, definitionFileBytesMax);
    } catch (error) {
      return this.#refuse(path, errorText(error));
    }
    const anchored = anchorTemplates(text, dirname(path));
    const parsed = parseDefinitionFile(anchored);
    if (!parsed.ok) {
      const discreet = parseDefinitionFile(anchored, 'local', { quotesValues: false });
      const unquoted = describeProblems(discreet.ok ? [] : discreet.problems.map(withoutQuote), null, '; ');
      return this.#refuse(path, describeProblems(parsed.problems, null, '; '), unquoted);
    }
    const { definition, warnings } = parsed;
    for (const doubt of warnings)
      this.#log.warn({ path, quotes_file: true }, describeProblems([doubt], path));
    const before = described.get(definition.name);
    if (before !== undefined) return this.#refuse(path, `describes ${definition.name}, as ${before} does`);
    described.set(definition.name, path);
    return definition;
  }

  /** False when the node has refused it. */
  async #applyDefinition(node: DeployView, path: string, definition: AppDefinition): Promise<boolean> {
    const outcome = await askApp(node, definition.name, { what: 'apply', definition }, this.#actor);
    if (outcome.ok) {
      this.#log.info({ path, app: definition.name }, 'applied the definition of an app');
      this.#accepted.set(definition.name, path);
      return true;
    }
    if (outcome.reason.code === 'internal') this.retryLater(node);
    if (!this.#isOver) this.#refuse(path, outcome.reason.message);
    return false;
  }

  #refuse(path: string, why: string, unquoted = why): null {
    // An equal signed app can take over between the listing of a file and its turn.
    if (isSetAside(path)) return null;
    const shown = (text: string) => printable(text, problemCharactersMax);
    const problem = problemOf('definition-refused', { path: shown(path), why: shown(why) });
    this.#problems.push(problem);
    this.#refused.push(refusedFile(path, shown(why), shown(unquoted)));
    this.#log.warn({ path, ...(why !== unquoted && { quotes_file: true }) }, problem.message);
    return null;
  }
}

/** A file with more words counts as following every param. */
const wordsMax = 500;

// g[impl report.refused-file]
/**
 * Describes a refused definition file for the node's report. The file may not even be YAML, so it is searched
 * as plain text. `unquoted`: `why` without any text of the file, which the leader gets only with
 * `tell_leader`.
 */
export function refusedFile(path: string, why: string, unquoted = why): RefusedFile {
  // A file that cannot be read has said so in its refusal already.
  const whole = orElse(() => readTextFile(path, definitionFileBytesMax), '');
  const text = whole.replaceAll(/^[ \t]*#.*$/gm, '');
  const words = [...new Set(text.match(/[a-z0-9-]+/gi))].filter(isName);
  const tellsLeader = /^(true|yes|on)$/i.test(fieldOf(text, 'tell_leader'));
  return {
    app: [fieldOf(text, 'app'), parse(path).name.replaceAll(/[_.]/g, '-')].find(isName) ?? 'unnamed-app',
    words: words.length === 0 || words.length > wordsMax ? null : words,
    reason: tellsLeader ? why : unquoted,
    tellsLeader,
  };
}

/**
 * Empty without the field. A field at the start of a line wins, because an indented one may be a line of a
 * template.
 */
function fieldOf(text: string, field: string): string {
  const after = (start: string) => new RegExp(`${start}"?${field}"? ?: *["']?([\\w-]+)`, 'm').exec(text)?.[1];
  return after('^') ?? after('(?:^[ \\t]+|[{,] ?)') ?? '';
}

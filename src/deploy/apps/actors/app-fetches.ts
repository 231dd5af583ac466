/**
 * Which sources the signed apps of a node want, and which apps wait for them.
 *
 * An app takes a definition only when the files of that definition are here. A new app, and one that a
 * restore or a healing has brought back, has its definition already, so its run waits instead. Undo and
 * repair never wait: the root helper keeps the files for them.
 *
 * What must always hold: only a verified definition makes an app want a source. All of this follows from the
 * store, so none is stored.
 */

import { holdsField } from '../../../node/protocol/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import { type FetchTrouble, fetchTroubleOf } from '../../files/actors/fetch-progress.ts';
import type { NodeSources } from '../../files/actors/node-sources.ts';
import type { SourceTarget } from '../../files/actors/placing.ts';
import type { ObjectRef } from '../../files/rules/manifest.ts';
import type { AppChanges, AppRow, AppTask, Assignment, BlockStore } from '../../ports.ts';
import { pathMatcher } from '../patterns/index.ts';
import {
  type AppDefinition,
  hasSameSignedContent,
  isCarriedPackage,
  isDirectoryTarget,
  isRollingBack,
  lastGoodDefinition,
  neededSources,
  pinnedSource,
  sourcePathOn,
} from '../rules/index.ts';
import { assignmentOf } from './assigned-change.ts';

export class AppFetches {
  readonly #ports: Pick<DeployPorts, 'store' | 'host'>;
  readonly #sources: NodeSources;
  /**
   * For each app that wants sources: those of the definition that it waited for at its last review, if any.
   */
  readonly #awaited = new Map<string, readonly ObjectRef[]>();
  /** The apps whose running operation is slow to put its files in place. */
  readonly #slowToPlace = new Set<string>();

  constructor(ports: Pick<DeployPorts, 'store' | 'host'>, sources: NodeSources) {
    this.#ports = ports;
    this.#sources = sources;
  }

  /**
   * Calls `progressed` when a source has become whole, is further, or has met an obstacle. Returns how to
   * stop.
   */
  watch(progressed: () => void): () => void {
    return this.#sources.progressed.add(progressed);
  }

  // g[impl fetch.wanted]
  /**
   * Tells the node which sources this app wants now. Those of its earlier definitions are kept, and not
   * fetched.
   */
  review(app: string, row: AppRow | null = this.#ports.store.apps.app(app)): void {
    if (row?.definition.signed === undefined) {
      this.#sources.placings.delete(app);
      if (this.#awaited.delete(app)) this.#sources.want(app, []);
      return;
    }
    const assignment = assignmentOf(this.#ports.store.apps, row);
    // The text that is being verified may need the running fetch.
    if (assignment?.is === 'offered' && this.#awaited.has(app)) return;
    const next = assignment?.is === 'accepted' ? this.#sourcesOf(assignment.definition) : null;
    const present = this.#sourcesOf(row.definition);
    const holdsRun = this.holdsRun(row);
    const isReplaced = assignment?.is === 'withdrawn' || (next !== null && !(holdsRun && row.hasGoodValues));
    const good = this.#sourcesOf(row.lastGood?.definition);
    const wanted = [
      ...(next ?? []),
      ...(isReplaced ? present.filter(this.#isWhole) : present),
      // On a restored machine, the root helper may lack them.
      ...(isRollingBack(row.phase) ? good : good.filter(this.#isWhole)),
    ];
    const ofRun = holdsRun && !isReplaced ? row.definition : undefined;
    const awaited =
      assignment?.is === 'accepted' && this.holdsDefinition(row, assignment) ? assignment.definition : ofRun;
    this.#notePlacing(row, awaited);
    this.#sources.want(app, [...new Map(wanted.map((source) => [source.sha256, source])).values()]);
    if (wanted.length === 0) this.#awaited.delete(app);
    else this.#awaited.set(app, this.#sourcesOf(awaited));
  }

  /** Reviews the apps that want sources, and returns those whose files have arrived. */
  reviewAll(): readonly string[] {
    const before = [...this.#awaited];
    for (const [app] of before) this.review(app);
    return before.flatMap(([app, awaited]) =>
      awaited.length > 0 && awaited.every(this.#isWhole) ? [app] : [],
    );
  }

  // g[impl fetch.wait]
  noteSlowPlacing(app: string, isSlow: boolean): void {
    if (isSlow === this.#slowToPlace.has(app)) return;
    if (isSlow) this.#slowToPlace.add(app);
    else this.#slowToPlace.delete(app);
    this.#sources.progressed.tell();
  }

  /** The apps that wait for files, or are slow to place them. */
  all(): ReadonlyMap<string, FetchTrouble> {
    const troubles = new Map<string, FetchTrouble>();
    for (const app of this.#slowToPlace)
      troubles.set(app, { code: 'fetching', fetch: { tenths: 9, is_placing: true } });
    for (const [app, awaited] of this.#awaited) {
      const trouble = fetchTroubleOf(awaited.map((source) => this.#sources.stateOf(source)));
      // A newer definition may need none of these files.
      if (trouble !== null && this.#ports.store.apps.assignments.of(app)?.is !== 'offered')
        troubles.set(app, trouble);
    }
    return troubles;
  }

  /** Which of the version's sources this node holds, for its report. */
  held(): string | undefined {
    const { named, holdings } = this.#sources;
    return holdsField([...named], (sha256) => holdings.get(sha256)?.isWhole === true);
  }

  // g[impl fetch.first]
  /** Whether the assigned definition waits for its files. A return to the last good one does not. */
  holdsDefinition(row: AppRow, assignment: Assignment | null): boolean {
    return (
      assignment?.is === 'accepted' &&
      this.#lacks(assignment.definition) &&
      !isReturn(row, assignment.definition)
    );
  }

  // g[impl fetch.first]
  /**
   * Whether the app's own definition waits for files that this machine may never have had. A change that has
   * begun goes on to its verdict.
   */
  holdsRun(row: AppRow): boolean {
    const { definition, pendingRun, phase } = row;
    if (phase.is === 'changing' || phase.is === 'probation' || !this.#lacks(definition)) return false;
    return pendingRun === 'run' || (pendingRun === 'definition' && !isReturn(row, definition));
  }

  /** The files below the definition's directories, as far as the node has their manifests. */
  filesBelow(definition: AppDefinition): readonly string[] {
    return definition.render
      .filter(({ target }) => isDirectoryTarget(target))
      .flatMap((render) => {
        const source = pinnedSource(definition, sourcePathOn(render, this.#ports.host.architecture()) ?? '');
        const manifest = source && this.#sources.stateOf(source).manifest;
        const isKept = pathMatcher(render.keep);
        return manifest?.files.flatMap(({ path }) => (isKept(path) ? [] : render.target + path)) ?? [];
      });
  }

  #notePlacing(row: AppRow, awaited: AppDefinition | undefined): void {
    const { placings } = this.#sources;
    const { definition, hasGoodValues, pendingRun } = row;
    // A restored app has a last good state, and perhaps an empty disk.
    const isInPlace = hasGoodValues && pendingRun !== 'run';
    if (awaited === undefined) placings.delete(definition.name);
    else
      placings.set(definition.name, {
        coming: this.#targetsOf(awaited),
        inPlace: isInPlace ? this.#targetsOf(lastGoodDefinition(row)) : [],
      });
  }

  #targetsOf(definition: AppDefinition): readonly SourceTarget[] {
    const packages = (definition.packages ?? [])
      .filter(isCarriedPackage)
      .map((path) => ({ path, target: null, isStaged: true }));
    const files = definition.render.map((render) => ({
      path: sourcePathOn(render, this.#ports.host.architecture()) ?? '',
      target: render.target,
      isStaged: render.check !== undefined,
    }));
    return [...packages, ...files].flatMap(({ path, ...use }) => {
      const source = pinnedSource(definition, path);
      return source === null ? [] : [{ source, ...use }];
    });
  }

  #lacks(definition: AppDefinition): boolean {
    return !this.#sourcesOf(definition).every(this.#isWhole);
  }

  readonly #isWhole = (source: ObjectRef): boolean => this.#sources.stateOf(source).isWhole;

  /** The verifier refuses a definition that lacks this machine's architecture. */
  #sourcesOf(definition: AppDefinition | undefined): readonly ObjectRef[] {
    if (definition?.sources === undefined) return [];
    const needed = neededSources(definition, this.#ports.host.architecture());
    return needed.ok ? needed.value.map(({ sha256, size }) => ({ sha256, size })) : [];
  }
}

function isReturn({ lastGood }: AppRow, definition: AppDefinition): boolean {
  return lastGood !== null && hasSameSignedContent(lastGood.definition, definition);
}

// g[impl copies.try-later]
/**
 * Lets the tasks of an app read objects through `sources`, which has a damaged one fetched again, and learn
 * that they must keep all of them.
 */
export function readingSources(
  changes: AppChanges,
  sources: Pick<NodeSources, 'read'> & Pick<BlockStore, 'isPinned'>,
): AppChanges {
  const readObject: AppTask['readObject'] = (sha256, done) => done(sources.read(sha256));
  const reading = <Task extends AppTask>(task: Task): Task =>
    task.definition.sources === undefined ? task : { ...task, readObject };
  // g[impl copies.kept]
  // A definition without sources may follow one that had some.
  const keeping = <Task extends AppTask>(task: Task): Task =>
    task.definition.signed !== undefined && sources.isPinned() ? { ...task, keepsObjects: true } : task;
  return {
    prepare: (task, handler) => changes.prepare(keeping(reading(task)), handler),
    change: (request, handler) => changes.change(keeping(reading(request)), handler),
    undo: (request, handler) => changes.undo(reading(request), handler),
    recover: (task, handler) => changes.recover(reading(task), handler),
    compare: (request, done) => changes.compare(reading(request), done),
    confirm: (request, handler) => changes.confirm(keeping(request), handler),
    diagnose: (request, handler) => changes.diagnose(request, handler),
    forget: (task, handler) => changes.forget(task, handler),
  };
}

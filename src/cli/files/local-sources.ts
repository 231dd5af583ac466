/** The sources of a definition as they lie beside it, compared with its signed text. */
import { join } from 'node:path';
import {
  type AppDefinition,
  type AppRender,
  givenAwayProblems,
  pinnedSource,
  sourceUses,
} from '../../deploy/apps/rules/index.ts';
import {
  fileChangeLines,
  fileChanges,
  filesByPath,
  hasSameBlocks,
  type Manifest,
  type ObjectRef,
  type SourcePin,
} from '../../deploy/rules.ts';
import { guarded } from '../../node/protocol/index.ts';
import { refusal } from '../exit.ts';
import { type Output, progressPrinter } from '../output.ts';
import { listedManifest } from './file-list.ts';
import { type HashedSource, hashSource } from './hash-source.ts';

export interface LocalSource {
  readonly app: string;
  /** As the definition has it. */
  readonly path: string;
  /** Null when the source is not on this machine. */
  readonly here: HashedSource | null;
  /** The entries that place it. A package has none. */
  readonly renders: readonly AppRender[];
  /** Null when the source was not signed before. */
  readonly signedPin: SourcePin | null;
  /** The files of `signedPin`. Null when neither the source nor its list matches that pin. */
  readonly signedFiles: Manifest | null;
}

export interface SignedSource extends LocalSource {
  /**
   * The position among the app's sources. It identifies the source across releases, whose paths may contain a
   * version.
   */
  readonly index: number;
  readonly pin: ObjectRef;
  readonly form: SourcePin['form'];
}

interface Judging {
  /** The definition as it was last signed. Its files are not judged again. */
  readonly signed: AppDefinition | null;
  readonly acceptsKeys: boolean;
  /** Refuses an absent source that `signed` does not have. */
  readonly needsPins?: true;
  /**
   * The signed file has no definition beside it, like a pinned release. Other files at a source's path are
   * another release's, so it counts as absent.
   */
  readonly isSignedOnly?: boolean;
}

/**
 * Each path once. `file`: the definition's. Throws one `CtlError` with every reason why these sources cannot
 * be signed.
 */
export async function readLocalSources(
  output: Pick<Output, 'progress'>,
  file: string,
  definition: AppDefinition,
  { signed, acceptsKeys, needsPins, isSignedOnly }: Judging,
): Promise<readonly LocalSource[]> {
  const uses = sourceUses(definition);
  const sources = new Map<string, LocalSource>();
  const refusals: string[] = [];
  for (const use of new Map(uses.map((one) => [`${one.kind} ${one.path}`, one])).values()) {
    const { path } = use;
    const refusedBefore = refusals.length;
    const found = await hashSource(file, use, {
      onProgress: progressPrinter(output, `reading ${path}`),
      onRefusal: (reason) =>
        isSignedOnly || refusals.push(`${file}: the source ${path} is refused: ${reason}`),
    });
    const signedPin = signed && pinnedSource(signed, path);
    const here = isSignedOnly && found?.pin.sha256 !== signedPin?.sha256 ? null : found;
    if (needsPins && here === null && signedPin === null && refusals.length === refusedBefore)
      refusals.push(`${file}: the source ${path} does not exist: put it beside the definition`);
    const signedFiles =
      signedPin &&
      (here?.pin.sha256 === signedPin.sha256 ? here.manifest : listedManifest(file, path, signedPin));
    const renders = uses.flatMap((other) => (other.path === path && other.render) || []);
    sources.set(path, { app: definition.name, path, here, renders, signedPin, signedFiles });
  }
  output.progress?.('');
  const guard = acceptsKeys ? null : keyGuard(file, [...sources.values()]);
  if (guard !== null) refusals.push(guard.message);
  if (refusals.length === 0) return [...sources.values()];
  throw refusal(refusals.join('\n'), { details: guard?.details });
}

function keyGuard(file: string, sources: readonly LocalSource[]) {
  const lines = sources.flatMap((source) =>
    unsignedKeys(source).map(
      (key) => `${file}: the source ${source.path} is refused: ${key} contains a private key`,
    ),
  );
  const advice =
    "Every member can read a source: use a secret param. Name a library's test key in `exclude`, or accept it when you sign, which lasts until the file changes";
  return lines.length === 0 ? null : guarded('private-key', { lines: [...lines, advice].join('\n') }).reason;
}

/** The full paths of the files with a private key that were not signed as they are. */
export function unsignedKeys({ here, signedFiles }: LocalSource): readonly string[] {
  if (here === null || here.keys.size === 0) return [];
  const signed = filesByPath(signedFiles);
  return here.manifest.files
    .filter((file) => here.keys.has(file.path) && !hasSameBlocks(file, signed.get(file.path)))
    .map(({ path }) => join(here.root, path));
}

/** Leaves out the sources that `signed` does not name. */
export function withSignedPins(
  sources: readonly LocalSource[],
  signed: AppDefinition,
): readonly SignedSource[] {
  return sources.flatMap((source, index) => {
    const pinned = pinnedSource(signed, source.path);
    return pinned === null
      ? []
      : [{ ...source, index, pin: { sha256: pinned.sha256, size: pinned.size }, form: pinned.form }];
  });
}

/** Some lines for each source that is here and differs from its signature. */
export function changedSources(file: string, sources: readonly SignedSource[]): readonly string[] {
  return sources.flatMap(({ path, here, pin, signedFiles }) => {
    if (here === null || here.pin.sha256 === pin.sha256) return [];
    const changes = signedFiles && fileChanges(signedFiles, here.manifest);
    const lines = [
      `${file}: the source ${path} has changed since it was signed, in a byte, a name or an executable bit: run \`seedling-ctl apps sign ${file}\``,
      ...(changes === null ? [] : fileChangeLines(changes)),
    ];
    if (changes !== null && changes.deleted.length > 0)
      lines.push(
        "  if only the signer's machine has a file, commit it, or name it in `exclude` and sign again",
      );
    return lines.join('\n');
  });
}

/** The commands that every member would refuse. An absent source counts as it was last signed. */
export function givenAwayIn(
  path: string,
  definition: AppDefinition,
  sources: readonly LocalSource[],
): readonly string[] {
  const filesOf = ({ target }: AppRender) =>
    sources
      .filter(({ renders }) => renders.some((render) => render.target === target))
      .flatMap(({ here, signedFiles }) => (here?.manifest ?? signedFiles)?.files ?? []);
  return givenAwayProblems(definition, filesOf).map((problem) => `${path}: ${problem}`);
}

/**
 * `FILE.signed.files`: the files of a definition's sources, one on each line, so that a pull request shows what a new hash stands for.
 *
 * The list is not signed. Each source's section is trusted only if the manifest rebuilt from that section has the signed hash.
 */
import { lstatSync, readFileSync, rmSync } from 'node:fs';
import { isCode, replaceFileDurably } from '../../files/index.ts';
import {
  encodeManifest,
  type Manifest,
  type ObjectRef,
  readManifest,
  type SourceFile,
} from '../../protocol/index.ts';
import { hashOf } from './hash-source.ts';

export const listSuffix = '.signed.files';
const listBytesMax = 64 * 1_048_576;
const heading =
  '# Written by `seedling-ctl apps sign`: path, executable bit, size and hashes of each file.\n';

// i[impl sources.listed]
/** Null unless the list beside the definition has the files of this pin. */
export function listedManifest(definitionPath: string, path: string, pin: ObjectRef): Manifest | null {
  for (const part of readList(definitionPath).split('\n\n')) {
    const [title, ...lines] = part.split('\n').filter((line) => line !== '');
    const kind = (['file', 'directory'] as const).find((known) => title === `${known} ${path}`);
    if (kind === undefined) continue;
    const bytes = encodeManifest({ kind, files: lines.map(fileOfLine) });
    const read = hashOf(bytes) === pin.sha256 ? readManifest(bytes) : null;
    return read?.ok ? read.value : null;
  }
  return null;
}

/** `manifests`: by the path of the source. A definition without sources has no list file. */
export function writeFileList(definitionPath: string, manifests: ReadonlyMap<string, Manifest>): void {
  const parts = [...manifests].map(
    ([path, { kind, files }]) => `${kind} ${path}\n${files.map(lineOfFile).join('')}`,
  );
  const text = parts.length === 0 ? '' : [heading, ...parts].join('\n');
  if (text === readList(definitionPath)) return;
  if (text === '') rmSync(definitionPath + listSuffix);
  else replaceFileDurably(definitionPath + listSuffix, Buffer.from(text), 0o644);
}

/** Empty for a list that is missing or cannot be used. Git may have converted its line ends. */
function readList(definitionPath: string): string {
  const path = definitionPath + listSuffix;
  try {
    const stats = lstatSync(path);
    const isUsable = stats.isFile() && stats.size <= listBytesMax;
    return isUsable ? readFileSync(path, 'utf8').replaceAll('\r\n', '\n') : '';
  } catch (error) {
    if (isCode(error, 'ENOENT') || isCode(error, 'EACCES')) return '';
    throw error;
  }
}

function lineOfFile({ path, isExecutable, size, blocks, link }: SourceFile): string {
  const fields = link === undefined ? [isExecutable ? 'x' : '-', size, ...blocks] : ['->', link];
  return `${path}\t${fields.join('\t')}\n`;
}

function fileOfLine(line: string): SourceFile {
  const [path = '', mark, detail = '', ...blocks] = line.split('\t');
  return mark === '->'
    ? { path, isExecutable: false, size: 0, blocks: [], link: detail }
    : { path, isExecutable: mark === 'x', size: Number(detail), blocks };
}

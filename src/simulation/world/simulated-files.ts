/**
 * The files that apps write on a simulated machine, and their journal. Both are flushed, so they outlive a
 * power cut.
 */
import { debianArchitecture } from '../../deploy/apps/rules/index.ts';

import type {
  CopiesRecord,
  FileContent,
  JournalEntry,
  LedgerFile,
  RenderRequest,
} from '../../deploy/ports.ts';
import type { SimulatedBlocks } from './simulated-blocks.ts';

export interface SimulatedFile extends FileContent {
  readonly seal: string;
}

export class SimulatedFiles {
  readonly journal = new Map<string, JournalEntry>();
  readonly ledger = new Map<string, readonly LedgerFile[]>();
  /** By app: the store of its sources. */
  readonly copies = new Map<string, { readonly blocks: SimulatedBlocks; record: CopiesRecord }>();
  architecture = debianArchitecture(process.arch);
  /** While it says so, the node can write neither a file nor the journal. */
  isFull: () => boolean = () => false;
  readonly #files = new Map<string, SimulatedFile>();
  #writes = 0;

  file(path: string): SimulatedFile | null {
    return this.#files.get(path) ?? null;
  }

  text(path: string): string | null {
    const file = this.file(path);
    return file === null ? null : new TextDecoder().decode(file.bytes);
  }

  /** Null deletes the file. */
  write(path: string, content: string | Uint8Array | null, mode = 0o644): void {
    const bytes = typeof content === 'string' ? new TextEncoder().encode(content) : content;
    this.#writes += 1;
    if (bytes === null) this.#files.delete(path);
    else this.#files.set(path, { bytes, mode, seal: `write ${this.#writes}` });
  }
}

/** The simulation knows one form of the templates' language: `{{name}}`. */
export function renderedText({ render, values }: Pick<RenderRequest, 'render' | 'values'>): string {
  return (render.template ?? '').replace(/\{\{([\w-]+)\}\}/g, (_mark, name: string) => values[name] ?? '');
}

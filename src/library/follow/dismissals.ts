/**
 * The programs that a socket keeps dismissing, because they name a secret outside its grant. They run old
 * values or none, so the report lists them as failing. Each has an entry apart from its program's, whose
 * other replicas may need no such secret.
 */
import type { ConfigStatus } from '../../../actors/index.ts';
import type { ConfigParts } from '../kept-config.ts';
import { restartMs } from './successions.ts';

const entriesMax = 32;
/** A program that has not connected for this long has been stopped or mended. */
const goneMs = 60_000;

// g[impl follow.grant]
export class Dismissals {
  readonly #parts: ConfigParts['parts'];
  /** By the name in the report. */
  readonly #entries = new Map<string, { readonly firstMs: number; timer?: unknown; isListed?: true }>();

  constructor({ parts }: ConfigParts) {
    this.#parts = parts;
  }

  note(program: string, status: Pick<ConfigStatus, 'params' | 'hasValues' | 'answer'>): void {
    const { clock, system } = this.#parts;
    const { configs } = system.reporter;
    const name = `${program.slice(0, 53)}-dismissed`;
    if (!this.#entries.has(name) && this.#entries.size >= entriesMax) return;
    const entry = this.#entries.getOrInsert(name, { firstMs: clock.monotonicMs() });
    clock.clearTimeout(entry.timer);
    entry.timer = clock.setTimeout(() => {
      this.#entries.delete(name);
      if (entry.isListed && configs.delete(name)) system.reportFacts(name);
    }, goneMs);
    // One mistaken try is no service that runs old values.
    if (configs.has(name) || clock.monotonicMs() - entry.firstMs < restartMs) return;
    entry.isListed = true;
    configs.set(name, () => ({ ...status, name, seq: null, takesSeconds: 0 }));
    system.reportFacts(name);
  }

  close(): void {
    for (const { timer } of this.#entries.values()) this.#parts.clock.clearTimeout(timer);
  }
}

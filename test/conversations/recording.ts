/**
 * Writes a conversation as text: one line for each message or event, with its time, and with names instead of
 * fingerprints.
 */
import type { StoredEvent } from '../../src/node/ports/index.ts';
import type { Json } from '../../src/node/protocol/types.ts';

const hexPattern = /\b[0-9a-f]{64}\b/g;
const uuidPattern = /\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g;
const momentWidth = 6;

interface SentLine {
  readonly from: string;
  readonly to: string;
  readonly text: string;
}

/** Both ends of a link. Their ids share a number. */
interface LinkRecord {
  readonly number: number;
  readonly between: string;
  /** How the link closed, as the first end reported it. */
  end: string | null;
  /** Number of ends that are open. */
  endsOpen: number;
  readonly underWay: SentLine[];
}

interface PayloadBytes {
  readonly payload: { readonly [field: string]: Json };
  readonly canonical: Uint8Array;
}

export class Recording {
  /** Payloads that went over links, by hash. */
  readonly payloads = new Map<string, PayloadBytes>();
  readonly #now: () => number;
  readonly #names = new Map<string, string>();
  readonly #groves: string[] = [];
  readonly #links = new Map<string, LinkRecord>();
  #begun = 0;
  #lines: string[] = [];

  /** `now` in milliseconds. */
  constructor(now: () => number) {
    this.#now = now;
  }

  introduce(fingerprint: string, name: string): void {
    this.#names.set(fingerprint, name);
  }

  /** Resets the time to zero. */
  restart(): void {
    this.#begun = this.#now();
  }

  take(): readonly string[] {
    return this.#lines.splice(0);
  }

  note(text: string): void {
    const moment = String(this.#now() - this.#begun).padStart(momentWidth);
    this.#lines.push(`${moment} ${this.readable(text)}`);
  }

  event(name: string, { type, data }: StoredEvent): void {
    const fields = Object.entries(data).map(([field, value]) => ` ${field}=${fieldText(value)}`);
    this.note(`${name}: ${type.replace('grove.', '')}${fields.join('')}`);
  }

  linkOpened(id: string, dialler: string, listener: string): void {
    const number = this.#links.size + 1;
    const between = [dialler, listener].sort().join('-');
    this.#links.set(keyOf(id), { number, between, end: null, endsOpen: 0, underWay: [] });
    this.note(`${dialler}→${listener} link ${number} dialled`);
  }

  /** One end of a link starts reading. */
  endOpened(id: string): void {
    const link = this.#links.get(keyOf(id));
    if (link !== undefined) link.endsOpen += 1;
  }

  sent(id: string, line: SentLine): void {
    this.#links.get(keyOf(id))?.underWay.push(line);
  }

  read(id: string, from: string): void {
    const underWay = this.#links.get(keyOf(id))?.underWay ?? [];
    const index = underWay.findIndex((line) => line.from === from);
    const [line] = index === -1 ? [] : underWay.splice(index, 1);
    if (line !== undefined) this.note(`${from}→${line.to} ${line.text}${this.#which(id)}`);
  }

  /** Both ends report the close. The second report is written only if it differs. */
  endClosed(id: string, text: string): void {
    const link = this.#links.get(keyOf(id));
    if (link === undefined) return;
    if (link.end !== text) this.note(`${link.between} link ${link.number} ${text}`);
    link.end = text;
    link.endsOpen -= 1;
    if (link.endsOpen > 0) return;
    for (const line of link.underWay.splice(0)) {
      this.note(`${line.from}→${line.to} ${line.text} (never read)`);
    }
  }

  /** Names the link when two nodes have more than one. */
  #which(id: string): string {
    const link = this.#links.get(keyOf(id));
    const open = [...this.#links.values()].filter(
      ({ between, end }) => between === link?.between && end === null,
    );
    return link !== undefined && open.length > 1 ? ` (link ${link.number})` : '';
  }

  /** Names the grove of a hello when the conversation has more than one. */
  groveText(groveId: string): string {
    const name = this.readable(groveId);
    return this.#groves.length > 1 ? ` grove=${name}` : '';
  }

  /** Fingerprints become names, hashes their first four digits, groves are numbered as they come up. */
  readable(text: string): string {
    return text
      .replace(hexPattern, (hex) => this.#names.get(hex) ?? hex.slice(0, 4))
      .replace(uuidPattern, (uuid) => this.#groveName(uuid));
  }

  #groveName(uuid: string): string {
    if (!this.#groves.includes(uuid)) this.#groves.push(uuid);
    return `grove-${this.#groves.indexOf(uuid) + 1}`;
  }
}

function keyOf(id: string): string {
  return id.replace(/^(in|out)-/, '');
}

function fieldText(value: Json): string {
  if (Array.isArray(value)) return value.length === 0 ? 'none' : value.map(String).join(',');
  return typeof value === 'string' && value.includes(' ') ? `"${value}"` : String(value);
}

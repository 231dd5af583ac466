/**
 * A connection that only reads, such as that of `seedling-ctl env`. It is in no report, and holds up nothing.
 */
import type { Socket } from 'node:net';
import { KeptConfig } from '../kept-config.ts';
import { heldValues, notGranted, readValues } from '../watch-value.ts';
import type { FollowList } from './follow-list.ts';
import { type GrantedNode, notGrantedWords } from './grant.ts';
import type { Line, Texts } from './json-lines.ts';
import type { Program } from './program.ts';
import { dismiss } from './replica.ts';

/** A set, the reason why the reader gets none, or null while it has to wait. */
export type ReaderResult = Texts | string | null;

export class Reader {
  readonly node: GrantedNode;
  /** The program whose answers count for it. */
  readonly name: string | undefined;
  readonly list: FollowList;
  /** What its last set was made from. Null while it is owed a set. */
  source: { readonly membership: unknown; readonly running: Program['running'] } | null = null;
  readonly #socket: Socket;
  #text: string | null = null;
  #lastId = 0;

  constructor(socket: Socket, node: GrantedNode, name: string | undefined, list: FollowList) {
    this.#socket = socket;
    this.node = node;
    this.name = name;
    this.list = list;
  }

  /**
   * Returns false if the reader is still owed a set. One that has not read the last line gets only the newest
   * set later.
   */
  tell(reading: ReaderResult): boolean {
    if (reading === null || this.#socket.writableLength > 0) return false;
    if (typeof reading === 'string') {
      dismiss(this.#socket, reading);
      return true;
    }
    const text = this.list.textOf(reading);
    if (text !== this.#text) this.#socket.write(`{"id":${++this.#lastId},"values":${text}}\n`);
    this.#text = text;
    return true;
  }

  hear({ bye }: Line): void {
    if (bye === true) this.#socket.destroy();
    else dismiss(this.#socket, 'a program that only reads must send no answers');
  }
}

// g[impl follow.readers]
/** The node's values, except where the program of the reader's name runs others, or has refused them. */
export function readingOf({ node, name, list }: Reader, program: Program | undefined): ReaderResult {
  const { parts, startWait, mayOpen } = node;
  const held = startWait.isOver() ? heldValues(parts) : null;
  if (held === null) return null;
  const textOf = (param: string) => readValues(parts, [param], mayOpen)?.[0];
  const closed = list.named.find((param) => textOf(param) === notGranted);
  if (closed !== undefined) return `${held.nameOf(closed)} is ${notGrantedWords}`;
  const running = program?.running ?? null;
  if (running === 'starting') return null;

  const names = list.params().map(held.nameOf);
  const chosen = new Map(Object.entries(running ?? {}).map(([param, text]) => [held.nameOf(param), text]));
  // A pattern's new match has no value until the program has accepted it.
  if (running !== null)
    for (const one of names) if (!chosen.has(one) && program?.matches(one)) chosen.set(one, undefined);
  if (name !== undefined && (running === null || names.some((one) => !chosen.has(one))))
    for (const [one, text] of new KeptConfig(node, name, []).standIns()) chosen.getOrInsert(one, text);

  const removed = [...chosen.keys()].filter((one) => list.matches(one) && textOf(one) === undefined);
  const entries = [...list.params(), ...removed].map((param) => {
    const own = held.nameOf(param);
    return [param, chosen.has(own) ? chosen.get(own) : textOf(param)] as const;
  });
  // The key of a secret may be late.
  if (entries.some(([, text]) => text === null)) return null;
  return Object.fromEntries(entries.toSorted(([left], [right]) => (left < right ? -1 : 1))) as Texts;
}

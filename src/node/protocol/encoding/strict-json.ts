/**
 * The only parser for JSON from outside the process. It accepts I-JSON (RFC 7493) with whole numbers only,
 * and works in one pass, with time and memory in proportion to the text. It refuses text that parsers could
 * read in different ways, because a payload's signature is verified against the canonical form of the parsed
 * value.
 */
import { integerMax, jsonDepthMax, nonceDigitsMax, type PayloadLimits, payloadLimits } from '../limits.ts';
import type { Json, JsonObject, Result } from '../types.ts';

export type JsonRefusalCode =
  | 'invalid_utf8'
  | 'byte_order_mark'
  | 'syntax'
  | 'duplicate_key'
  | 'forbidden_key'
  | 'lone_surrogate'
  | 'number'
  | 'too_deep'
  | 'too_many_values';

/**
 * Says why a text was refused. `at` is the position in UTF-16 code units, or null if the bytes could not be
 * decoded as text.
 */
interface JsonRefusal {
  readonly code: JsonRefusalCode;
  readonly message: string;
  readonly at: number | null;
}

/**
 * A parsed value, with its numeric top-level field `nonce` split off. The nonce is kept as a string of
 * digits, because it may be too large for a JavaScript number.
 */
interface JsonWithNonce {
  readonly value: Json;
  readonly nonce: string | null;
}

interface Limits extends Pick<PayloadLimits, 'jsonValuesMax'> {
  /**
   * Set this if the object keys are names of params. The keys `constructor` and `prototype` are then allowed,
   * while `__proto__` is always refused.
   */
  readonly hasNamesAsKeys?: boolean;
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

// g[impl read.strict-json] g[impl read.no-throw]
/** Reads one JSON value from UTF-8 bytes. Never throws. */
export function parseStrictJson(
  bytes: Uint8Array,
  limits: Limits = payloadLimits,
): Result<Json, JsonRefusal> {
  const read = parse(bytes, false, limits);
  return read.ok ? { ok: true, value: read.value.value } : read;
}

// g[impl read.nonce]
/**
 * Like `parseStrictJson`, but if the top-level field `nonce` is an integer, it is returned separately as a
 * string of digits. That way a 64-bit number loses no precision. A `nonce` that is not a number stays in the
 * value.
 */
export function parseStrictJsonWithNonce(
  bytes: Uint8Array,
  limits: Limits = payloadLimits,
): Result<JsonWithNonce, JsonRefusal> {
  return parse(bytes, true, limits);
}

function parse(
  bytes: Uint8Array,
  nonceAsDigits: boolean,
  limits: Limits,
): Result<JsonWithNonce, JsonRefusal> {
  const text = decodeStrictly(bytes);
  if (text === null) return refuse('invalid_utf8', 'the bytes are not UTF-8', null);
  if (text.charCodeAt(0) === 0xfeff)
    return refuse('byte_order_mark', 'the text begins with a byte order mark', 0);
  return new Reader(text, nonceAsDigits, limits).read();
}

/** Like `parseStrictJson`, for text that `decodeStrictly` has already decoded. */
export function parseStrictText(text: string, limits: Limits): Result<JsonWithNonce, JsonRefusal> {
  return new Reader(text, false, limits).read();
}

/** Decodes UTF-8. Returns null if the bytes are not valid UTF-8. */
export function decodeStrictly(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

function refuse(
  code: JsonRefusalCode,
  message: string,
  at: number | null,
): { ok: false; reason: JsonRefusal } {
  return { ok: false, reason: { code, message, at } };
}

/** The parser throws this to stop at any depth of nesting. Only `Reader.read` catches it. */
class Refused {
  readonly refusal: JsonRefusal;

  constructor(refusal: JsonRefusal) {
    this.refusal = refusal;
  }
}

const quote = 0x22;
const comma = 0x2c;
const minus = 0x2d;
const digitZero = 0x30;
const digitNine = 0x39;
const colon = 0x3a;
const openBracket = 0x5b;
const backslash = 0x5c;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;

const escapes: { readonly [letter: string]: string } = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};
const forbiddenKeys: ReadonlySet<string> = new Set(['__proto__', 'constructor', 'prototype']);
const forbiddenAmongNames: ReadonlySet<string> = new Set(['__proto__']);
const literals: readonly (readonly [string, Json])[] = [
  ['true', true],
  ['false', false],
  ['null', null],
];

class Reader {
  private readonly text: string;
  private readonly nonceAsDigits: boolean;
  private readonly valuesMax: number;
  private readonly forbiddenKeys: ReadonlySet<string>;
  private position = 0;
  private values = 0;
  private nonce: string | null = null;

  constructor(text: string, nonceAsDigits: boolean, limits: Limits) {
    this.valuesMax = limits.jsonValuesMax;
    this.forbiddenKeys = limits.hasNamesAsKeys === true ? forbiddenAmongNames : forbiddenKeys;
    this.text = text;
    this.nonceAsDigits = nonceAsDigits;
  }

  read(): Result<JsonWithNonce, JsonRefusal> {
    try {
      const value = this.readValue(1);
      this.skipSpace();
      if (this.position < this.text.length) this.fail('syntax', 'text after the value');
      return { ok: true, value: { value, nonce: this.nonce } };
    } catch (error) {
      if (error instanceof Refused) return { ok: false, reason: error.refusal };
      throw error;
    }
  }

  private readValue(depth: number): Json {
    this.skipSpace();
    this.values += 1;
    if (this.values > this.valuesMax) this.fail('too_many_values', `more than ${this.valuesMax} values`);
    const unit = this.text.charCodeAt(this.position);
    if (unit === quote) return this.readString();
    if (unit === minus || (unit >= digitZero && unit <= digitNine)) return this.readNumber();
    if (unit === openBrace || unit === openBracket) {
      if (depth > jsonDepthMax) this.fail('too_deep', `nested more than ${jsonDepthMax} deep`);
      return unit === openBrace ? this.readObject(depth) : this.readArray(depth);
    }
    for (const [word, value] of literals) {
      if (this.text.startsWith(word, this.position)) {
        this.position += word.length;
        return value;
      }
    }
    this.fail('syntax', 'a value was expected');
  }

  private readObject(depth: number): Json {
    const object: { [key: string]: Json } = {};
    this.position += 1;
    if (this.takesClosing(closeBrace)) return object;
    for (;;) {
      this.skipSpace();
      if (this.text.charCodeAt(this.position) !== quote) this.fail('syntax', 'a key was expected');
      const keyAt = this.position;
      const key = this.readString();
      if (this.forbiddenKeys.has(key)) this.fail('forbidden_key', `the key ${key} is not allowed`, keyAt);
      const takesNonce = this.nonceAsDigits && depth === 1 && key === 'nonce';
      if (Object.hasOwn(object, key) || (takesNonce && this.nonce !== null)) {
        this.fail('duplicate_key', 'a key appears twice in one object', keyAt);
      }
      this.skipSpace();
      if (this.text.charCodeAt(this.position) !== colon) this.fail('syntax', 'a colon was expected');
      this.position += 1;
      if (!takesNonce || !this.readNonce()) object[key] = this.readValue(depth + 1);
      if (!this.readSeparator(closeBrace)) return object;
    }
  }

  private readArray(depth: number): Json {
    const list: Json[] = [];
    this.position += 1;
    if (this.takesClosing(closeBracket)) return list;
    for (;;) {
      list.push(this.readValue(depth + 1));
      if (!this.readSeparator(closeBracket)) return list;
    }
  }

  /**
   * Consumes the separator after an entry. Returns true if it is a comma, and false if it is the closing
   * bracket.
   */
  private readSeparator(closing: number): boolean {
    this.skipSpace();
    const unit = this.text.charCodeAt(this.position);
    if (unit !== comma && unit !== closing) this.fail('syntax', 'a comma or a closing bracket was expected');
    this.position += 1;
    return unit === comma;
  }

  private takesClosing(closing: number): boolean {
    this.skipSpace();
    if (this.text.charCodeAt(this.position) !== closing) return false;
    this.position += 1;
    return true;
  }

  /** If the next value is a number, keeps its digits in `nonce` and returns true. */
  private readNonce(): boolean {
    this.skipSpace();
    const unit = this.text.charCodeAt(this.position);
    if (!(unit === minus || (unit >= digitZero && unit <= digitNine))) return false;
    const start = this.position;
    this.values += 1;
    const digits = this.readInteger();
    if (digits.length > nonceDigitsMax || unit === minus)
      this.fail('number', 'the nonce is out of range', start);
    this.nonce = digits;
    return true;
  }

  private readNumber(): number {
    const start = this.position;
    const digits = this.readInteger();
    const value = Number(digits);
    if (digits === '-0') this.fail('number', 'minus zero is not a whole number', start);
    if (value > integerMax || value < -integerMax) this.fail('number', 'a number is out of range', start);
    return value;
  }

  private readInteger(): string {
    const start = this.position;
    if (this.text.charCodeAt(this.position) === minus) this.position += 1;
    const first = this.position;
    while (isDigit(this.text.charCodeAt(this.position))) this.position += 1;
    if (this.position === first) this.fail('syntax', 'a digit was expected');
    if (this.text.charCodeAt(first) === digitZero && this.position > first + 1) {
      this.fail('syntax', 'a number begins with zero', start);
    }
    const next = this.text.charAt(this.position);
    if (next === '.' || next === 'e' || next === 'E') this.fail('number', 'a number is not whole', start);
    return this.text.slice(start, this.position);
  }

  private readString(): string {
    const { text } = this;
    const start = this.position;
    let runStart = start + 1;
    let index = runStart;
    let value = '';
    let escaped = false;
    for (;;) {
      plainRun.lastIndex = index;
      if (plainRun.test(text)) index = plainRun.lastIndex;
      const unit = text.charCodeAt(index);
      if (unit === quote) break;
      if (unit !== backslash)
        this.fail('syntax', 'a string holds a control character or does not end', index);
      this.position = index;
      const character = this.readEscape();
      value += text.slice(runStart, index) + character;
      escaped = true;
      index = this.position;
      runStart = index;
    }
    this.position = index + 1;
    value = escaped ? value + text.slice(runStart, index) : text.slice(runStart, index);
    // The UTF-8 decoder never produces a lone surrogate, so only a string with escapes needs this check.
    if (escaped && !value.isWellFormed()) this.fail('lone_surrogate', 'half a surrogate pair', start);
    return value;
  }

  private readEscape(): string {
    const letter = this.text.charAt(this.position + 1);
    if (letter === 'u') {
      const digits = this.text.slice(this.position + 2, this.position + 6);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) this.fail('syntax', 'an escape needs four hex digits');
      this.position += 6;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const character = Object.hasOwn(escapes, letter) ? escapes[letter] : undefined;
    if (character === undefined) this.fail('syntax', 'an unknown escape');
    this.position += 2;
    return character;
  }

  private skipSpace(): void {
    for (;;) {
      const unit = this.text.charCodeAt(this.position);
      if (unit !== 0x20 && unit !== 0x0a && unit !== 0x0d && unit !== 0x09) return;
      this.position += 1;
    }
  }

  private fail(code: JsonRefusalCode, message: string, at: number = this.position): never {
    throw new Refused({ code, message, at });
  }
}

/**
 * Matches a run of characters that need no escape in a JSON string: everything except control characters, the
 * quote and the backslash.
 */
const plainRun = /[ !#-[\]-\uffff]+/y;

function isDigit(unit: number): boolean {
  return unit >= digitZero && unit <= digitNine;
}

export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Whether a value is an integer that is not negative. */
export function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

/** Whether a value is a valid sequence number. These begin at 1. */
export function isSeq(value: unknown): value is number {
  return isCount(value) && value >= 1;
}

export function isListOf(value: Json | undefined, most: number, isOne: (item: Json) => boolean): boolean {
  return Array.isArray(value) && value.length <= most && value.every(isOne);
}

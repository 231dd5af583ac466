/**
 * Reads and writes the messages between nodes, each of which is one line with a JSON object. Reading never
 * throws, and returns either the message or the reason for refusing it. Writing throws for a message that no
 * peer would accept, because that is a bug in this node.
 */

import { assert } from '../assert.ts';
import { isNamedAddress } from '../dialling/named-address.ts';
import { joinBytes, utf8Bytes } from '../encoding/bytes.ts';
import { canonicalBytes, canonicalText, rememberCanonical } from '../encoding/canonical.ts';
import { isHex } from '../encoding/hex.ts';
import { isFingerprint, isUuid, nilUuid } from '../encoding/ids.ts';
import { printable } from '../encoding/printable.ts';
import {
  isListOf,
  isObject,
  type JsonRefusalCode,
  parseStrictJsonWithNonce,
} from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { readReplaced, readSetAside } from '../leaders/replaced-messages.ts';
import {
  addressBytesMax,
  addressesPerPeerMax,
  limitsOf,
  namesPerPeerMax,
  nonceDigitsMax,
  type PayloadLimits,
  payloadBytesLeaderMax,
  payloadLimits,
  payloadSplicesMax,
  peersEntriesMax,
  peersLineBytesMax,
  peerTextCharactersMax,
  reportRankMax,
  reportsEntriesMax,
  shortLineBytesMax,
  splicesMaxOf,
  versionLineBytesMax,
} from '../limits.ts';
import { readCapacity } from '../payload/capacity.ts';
import { parseTermChain } from '../payload/payload-order.ts';
import { applySplices, patchedPayload, readSplices } from '../payload/payload-patch.ts';
import { type RosterMessage, readRoster } from '../payload/roster.ts';
import { readReport, reportText } from '../reports/report.ts';
import type {
  AbortMessage,
  GroveMessage,
  HelloMessage,
  Json,
  JsonObject,
  PatchMessage,
  PeerEntry,
  PeersMessage,
  ReportsMessage,
  Result,
  Splice,
  VersionMessage,
  Writable,
} from '../types.ts';
import { parseAbortReason } from './abort-reasons.ts';
import { type ChunkMessage, readChunk } from './link-chunks.ts';
import { peekCapacity } from './peek-type.ts';
import { isSideType, type SideMessage, sideMessages } from './side-messages.ts';

/**
 * A message whose type this release does not know. It is counted, and otherwise ignored. `name` is the type,
 * made safe to print.
 */
export interface UnknownMessage {
  readonly type: 'unknown';
  readonly name: string;
}

/**
 * Why a received line is malformed, which closes the link. `detail` is meant for logs, and contains no text
 * that the peer wrote.
 */
export interface MalformedLine {
  readonly code: JsonRefusalCode | 'line_too_long' | 'not_a_message' | 'field';
  readonly detail: string;
}

/**
 * The messages whose `type` stays the same when they are parsed. The two exceptions are not in this union: a
 * patch arrives as `version` and is parsed as `patch`, and any unknown type is parsed as `unknown`.
 */
type LineMessage = GroveMessage | ChunkMessage | SideMessage | RosterMessage;

export type MessageResult = Read<LineMessage | PatchMessage | UnknownMessage>;

type Read<Message> = Result<Message, MalformedLine>;

/**
 * The optional fields of a hello, in the order in which they are written. The flags in `raisedHelloFlags`
 * follow them, and each of those is written only if it is true.
 */
const helloOptions = ['push', 'patches', 'reports', 'line'] as const;
const raisedHelloFlags = ['recovering', 'metered', 'large', 'files', 'packs'] as const;
const helloFlags = ['patches', 'reports', ...raisedHelloFlags] as const;
/** The optional fields of a `reports` message. */
const reportsNumbers = ['batch', 'confirms', 'asks'] as const;

// g[impl read.line-limits]
/** How many bytes a line of this type may have, without its newline. */
export function lineBytesMaxOf(type: string, capacityBytes?: number): number {
  const bound = lineBoundOf(type);
  return bound === 'payload' ? limitsOf(capacityBytes).lineBytesMax : bound;
}

function lineBoundOf(type: string): number | 'payload' {
  if (type === 'version' || type === 'set-aside') return 'payload';
  if (isSideType(type)) return sideMessages[type].lineBytesMax;
  if (type === 'roster') return versionLineBytesMax;
  return type === 'peers' ? peersLineBytesMax : shortLineBytesMax;
}

// g[impl message.one-object-a-line]
/** Parses a message from one line, given without its newline. */
export function parseMessage(line: Uint8Array, base: PayloadLimits = payloadLimits): MessageResult {
  const capacity = peekCapacity(line);
  const limits = limitsOf(capacity, base);
  if (line.length > limits.lineBytesMax) return tooLong(line.length, limits.lineBytesMax);
  const read = parseStrictJsonWithNonce(line, limits);
  if (!read.ok) {
    const { code, message, at } = read.reason;
    return refuse(code, at === null ? message : `${message} (at ${at})`);
  }
  const { value, nonce } = read.value;
  if (!isObject(value) || typeof value.type !== 'string')
    return refuse('not_a_message', 'no object with a type');
  const bound = lineBoundOf(value.type);
  const bytesMax = bound === 'payload' ? limits.lineBytesMax : bound;
  if (line.length > bytesMax) return tooLong(line.length, bytesMax);
  if (isSideType(value.type)) {
    const { read, fields } = sideMessages[value.type];
    return resultOf(value.type, read(value), fields);
  }
  switch (value.type) {
    case 'hello':
      return readHello(value, nonce);
    case 'version':
      return readVersion(value, capacity);
    case 'roster':
      return resultOf('roster', readRoster(value), 'roster, signature or key');
    case 'peers':
      return readPeers(value);
    case 'reports':
      return readReports(value);
    case 'chunk':
      return resultOf('chunk', readChunk(value), 'text');
    case 'abort':
      return readAbort(value);
    case 'replaced':
      return resultOf('replaced', readReplaced(value), 'step, number, hash or signature');
    case 'set-aside':
      return resultOf('set-aside', readSetAside(value), '`payload` or `signature`');
    default:
      // g[impl gossip.unknown-message]
      return { ok: true, value: { type: 'unknown', name: printable(value.type, peerTextCharactersMax) } };
  }
}

/**
 * Wraps the result of one message type's parser in a `MessageResult`. If the message is malformed, the error
 * text quotes `fields`, a list of the fields that could be at fault.
 */
function resultOf(
  type: LineMessage['type'],
  read: LineMessage | 'unknown' | null,
  fields: string | null,
): MessageResult {
  if (read === null) return badField(type, fields);
  return { ok: true, value: read === 'unknown' ? { type: 'unknown', name: type } : read };
}

/** The JSON prefix of a line that carries a whole payload. */
function headOf(type: 'version' | 'set-aside', capacityBytes: number | undefined): string {
  return `{"type":"${type}",${capacityBytes === undefined ? '' : `"capacity":${capacityBytes},`}"payload":`;
}

// g[impl message.patch]
/**
 * Applies a patch to the payload `base`, and returns a `version` message with the resulting payload. Returns
 * null if the patch does not fit `base`, or if the result is not a payload.
 */
export function patchedVersion(
  { splices, signature, capacity }: PatchMessage,
  base: { readonly canonical: Uint8Array; readonly payload: JsonObject },
  defaults: PayloadLimits = payloadLimits,
): VersionMessage | null {
  const limits = limitsOf(capacity, defaults);
  const canonical = applySplices(base.canonical, splices, limits);
  const payload = canonical === null ? null : patchedPayload(base, splices, canonical, limits);
  if (canonical === null || payload === null) return null;
  rememberCanonical(payload, canonical);
  return { type: 'version', payload, signature };
}

/** Encodes a message as one line without its newline, with the fields in the documented order. */
export function encodeMessage(message: GroveMessage): Uint8Array {
  const line = message.type === 'version' ? encodeVersion(message) : utf8Bytes(textOf(message));
  assert(
    line.length <= lineBytesMaxOf(message.type, peekCapacity(line)),
    `a ${message.type} line of ${line.length} bytes is too long`,
  );
  return line;
}

/** Returns the length that a `version` line would have for a payload with the canonical JSON `canonical`. */
export function versionLineBytes(canonical: Uint8Array, hasKey: boolean, capacityBytes?: number): number {
  const signatureBytes = ',"signature":""'.length + 128;
  const keyBytes = hasKey ? ',"leader_key":""'.length + 64 : 0;
  return headOf('version', capacityBytes).length + canonical.length + signatureBytes + keyBytes + '}'.length;
}

/**
 * Builds a `version` line from a payload that is already serialised as canonical JSON. That way a payload is
 * serialised only once, however many peers get it.
 */
export function encodeVersionLine(
  canonical: Uint8Array,
  signature: string,
  leaderKey?: string,
  capacityBytes?: number,
): Uint8Array {
  assert(isHex(signature, 64), 'a signature is 128 hex digits');
  assert(leaderKey === undefined || isHex(leaderKey, 32), 'a leader key is 64 hex digits');
  const key = leaderKey === undefined ? '' : `,"leader_key":"${leaderKey}"`;
  return joinBytes([
    utf8Bytes(headOf('version', capacityBytes)),
    canonical,
    utf8Bytes(`,"signature":"${signature}"${key}}`),
  ]);
}

// g[impl message.patch]
/**
 * Builds a `version` line that carries a patch instead of the whole payload. `base` is the hash of the
 * payload to which the receiver applies the patch.
 */
export function encodePatchLine(
  base: string,
  splices: readonly Splice[],
  signature: string,
  capacityBytes?: number,
): Uint8Array {
  assert(isHex(base, 32), 'a payload hash is 64 hex digits');
  assert(isHex(signature, 64), 'a signature is 128 hex digits');
  const capacity = capacityBytes ?? (splices.length > payloadSplicesMax ? payloadBytesLeaderMax : undefined);
  return utf8Bytes(JSON.stringify({ type: 'version', capacity, base, patch: splices, signature }));
}

// g[impl message.version]
function encodeVersion({ payload, signature, leader_key }: VersionMessage): Uint8Array {
  return encodeVersionLine(canonicalBytes(payload), signature, leader_key, readCapacity(payload)?.bytes);
}

function textOf(message: Exclude<GroveMessage, VersionMessage>): string {
  switch (message.type) {
    case 'hello':
      return helloText(message);
    case 'peers': {
      assert(message.entries.length <= peersEntriesMax, 'too many peer entries');
      const entries = message.entries.map(({ fingerprint, addresses, names, last_seen, ...said }) => {
        assert(addresses.length <= addressesPerPeerMax, 'too many addresses for one peer');
        assert((names?.length ?? 0) <= namesPerPeerMax, 'too many names for one peer');
        const { links, dialled, metered } = said;
        return { fingerprint, addresses, last_seen, names, links, dialled, metered };
      });
      return JSON.stringify({ type: 'peers', entries });
    }
    case 'reports': {
      assert(message.entries.length <= reportsEntriesMax, 'too many reports');
      let text = `{"type":"reports","rank":${message.rank},"entries":[${message.entries.map(reportText).join()}]`;
      for (const name of reportsNumbers)
        if (message[name] !== undefined) text += `,"${name}":${message[name]}`;
      return `${text}}`;
    }
    case 'abort':
      return JSON.stringify({ type: 'abort', reason: message.reason });
    case 'replaced':
      return JSON.stringify(message);
    case 'set-aside': {
      const { payload, signature, leader_key } = message;
      return `${headOf('set-aside', readCapacity(payload)?.bytes)}${canonicalText(payload)},"signature":"${signature}","leader_key":"${leader_key}"}`;
    }
  }
}

// g[impl message.hello-nonce]
/**
 * Serialises a hello. The digits of `nonce` are pasted into the JSON text directly, because a JSON library
 * would round such a large number.
 */
function helloText(message: HelloMessage): string {
  assert(isNonce(message.nonce), 'a nonce is a whole number in decimal digits');
  const fields = JSON.stringify({
    type: 'hello',
    grove_id: message.grove_id,
    our_seq: message.our_seq,
    our_payload_hash: message.our_payload_hash,
    our_role: message.our_role,
    our_fingerprint: message.our_fingerprint,
    protocol_version: message.protocol_version,
  });
  let text = `${fields.slice(0, -1)},"nonce":${message.nonce}`;
  for (const name of helloOptions)
    if (message[name] !== undefined) text += `,"${name}":${JSON.stringify(message[name])}`;
  for (const name of raisedHelloFlags) if (message[name] === true) text += `,"${name}":true`;
  return `${text}}`;
}

function isNonce(digits: string): boolean {
  return digits.length <= nonceDigitsMax && /^(?:0|[1-9][0-9]*)$/.test(digits);
}

// g[impl message.hello]
function readHello(value: JsonObject, nonce: string | null): Read<HelloMessage> {
  const { grove_id, our_seq, our_payload_hash, our_role, our_fingerprint, protocol_version, push } = value;
  if (!isUuid(grove_id)) return badField('hello', 'grove_id');
  if (typeof our_seq !== 'number' || our_seq < 0) return badField('hello', 'our_seq');
  // g[impl message.joining-hello]
  if (!isHex(our_payload_hash, our_seq === 0 ? 0 : 32)) return badField('hello', 'our_payload_hash');
  if (grove_id === nilUuid && our_seq !== 0) return badField('hello', 'our_seq');
  if (our_role !== 'leader' && our_role !== 'follower') return badField('hello', 'our_role');
  if (!isFingerprint(our_fingerprint)) return badField('hello', 'our_fingerprint');
  if (typeof protocol_version !== 'number') return badField('hello', 'protocol_version');
  if (nonce === null) return badField('hello', 'nonce');
  if (push !== undefined && typeof push !== 'string') return badField('hello', 'push');
  // g[impl terms.hello]
  const { line } = value;
  if (line !== undefined && (typeof line !== 'string' || parseTermChain(line) === null))
    return badField('hello', 'line');
  const hello: Writable<HelloMessage> = {
    type: 'hello',
    grove_id,
    our_seq,
    our_payload_hash,
    our_fingerprint,
    our_role,
    protocol_version,
    nonce,
  };
  // g[impl message.push]
  // `push` says whether the peer wants whole payloads or only announcements. An unknown value is treated as
  // absent, which means that the peer is sent whole payloads.
  if (push === 'version' || push === 'hello') hello.push = push;
  if (line !== undefined) hello.line = line;
  for (const flag of helloFlags) if (value[flag] === true) hello[flag] = true;
  return { ok: true, value: hello };
}

function readVersion(value: JsonObject, capacity: number | undefined): Read<VersionMessage | PatchMessage> {
  const { payload, signature, leader_key } = value;
  if (payload === undefined && value.patch !== undefined) return readPatch(value, capacity);
  if (!isObject(payload)) return badField('version', 'payload');
  if (!isHex(signature, 64)) return badField('version', 'signature');
  if (leader_key === undefined) return { ok: true, value: { type: 'version', payload, signature } };
  if (!isHex(leader_key, 32)) return badField('version', 'leader_key');
  return { ok: true, value: { type: 'version', payload, signature, leader_key } };
}

function readPatch({ base, patch, signature }: JsonObject, capacity: number | undefined): Read<PatchMessage> {
  if (!isHex(base, 32)) return badField('version', 'base');
  const splices = readSplices(patch, splicesMaxOf(capacity));
  if (splices === null) return badField('version', 'patch');
  if (!isHex(signature, 64)) return badField('version', 'signature');
  return {
    ok: true,
    value: { type: 'patch', base, splices, signature, ...(capacity !== undefined && { capacity }) },
  };
}

// g[impl message.peers]
function readPeers(value: JsonObject): Read<PeersMessage> {
  const { entries } = value;
  if (!Array.isArray(entries) || entries.length > peersEntriesMax) return badField('peers', 'entries');
  const read = entries.map(readPeerEntry);
  if (!read.every((peer) => peer !== null)) return badField('peers', 'entries');
  return { ok: true, value: { type: 'peers', entries: read } };
}

/**
 * Parses one entry of a `peers` message, and checks only its form. Whether an address may be dialled is
 * decided later, by the code that uses it.
 */
function readPeerEntry(entry: Json): PeerEntry | null {
  if (!isObject(entry)) return null;
  const { fingerprint, addresses, names, last_seen } = entry;
  if (!isFingerprint(fingerprint)) return null;
  if (!Array.isArray(addresses) || addresses.length > addressesPerPeerMax) return null;
  const texts = addresses.filter(
    (address) => typeof address === 'string' && address.length <= addressBytesMax,
  );
  if (texts.length !== addresses.length) return null;
  const isTime = typeof last_seen === 'string' && parseTimestamp(last_seen) !== null;
  if (!isTime && last_seen !== null) return null;
  const plain: Writable<PeerEntry> = { fingerprint, addresses: texts, last_seen };
  if (typeof entry.links === 'number' && entry.links >= 0) plain.links = entry.links;
  if (entry.dialled === true) plain.dialled = true;
  if (entry.metered === true) plain.metered = true;
  if (names === undefined) return plain;
  const isName = (name: Json) => typeof name === 'string' && isNamedAddress(name);
  return isListOf(names, namesPerPeerMax, isName) ? { ...plain, names: names as string[] } : null;
}

// g[impl message.reports]
function readReports(value: JsonObject): Read<ReportsMessage> {
  const { rank, entries } = value;
  if (typeof rank !== 'number' || rank < 0 || rank > reportRankMax) return badField('reports', 'rank');
  if (!Array.isArray(entries) || entries.length > reportsEntriesMax) return badField('reports', 'entries');
  const read = entries.map(readReport);
  if (!read.every((report) => report !== null)) return badField('reports', 'entries');
  const message: Writable<ReportsMessage> = { type: 'reports', rank, entries: read };
  for (const name of reportsNumbers) {
    const count = value[name];
    if (count === undefined) continue;
    if (typeof count !== 'number' || count < 0) return badField('reports', name);
    message[name] = count;
  }
  return { ok: true, value: message };
}

function readAbort(value: JsonObject): Read<AbortMessage> {
  const reason = parseAbortReason(value.reason);
  return reason === null ? badField('abort', 'reason') : { ok: true, value: { type: 'abort', reason } };
}

function badField(type: LineMessage['type'], field: string | null): { ok: false; reason: MalformedLine } {
  if (field === null) return refuse('field', `the ${type} message is not as it must be`);
  return refuse('field', `the ${type} message's ${field} is missing or not as it must be`);
}

function tooLong(bytes: number, bytesMax: number): { ok: false; reason: MalformedLine } {
  return refuse('line_too_long', `a line of ${bytes} bytes, at most ${bytesMax} are allowed`);
}

function refuse(code: MalformedLine['code'], detail: string): { ok: false; reason: MalformedLine } {
  return { ok: false, reason: { code, detail } };
}

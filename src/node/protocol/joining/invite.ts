/** The string an operator copies to the node that is to join: `grove1:` + base64url(JSON with a checksum). */

import { sha256Hex } from '../crypto/hash.ts';
import { fingerprintOfKey, publicKeyRefusal, shortFingerprint } from '../crypto/keys.ts';
import { parseAddress } from '../dialling/address.ts';
import { normalisePeerAddress, parseNamedAddress, peerAddressProblem } from '../dialling/named-address.ts';
import type { PeerTarget } from '../dialling/plan-round.ts';
import { decodeBase64url, encodeBase64url } from '../encoding/base64.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import { isFingerprint, isUuid } from '../encoding/ids.ts';
import { printable } from '../encoding/printable.ts';
import { isObject, parseStrictJson } from '../encoding/strict-json.ts';
import { inviteCharactersMax, inviteInvitersMax, inviteNamesMax, pastedCharactersMax } from '../limits.ts';
import type { Json, JsonObject, Result } from '../types.ts';

export interface Invite {
  /**
   * The IP addresses to dial, at most 16 and best first. Each comes with the fingerprint that is expected
   * there.
   */
  readonly inviters: readonly PeerTarget[];
  /**
   * Like `inviters`, but with host names instead of IP addresses, and at most 4. Absent when there are none.
   */
  readonly names?: readonly PeerTarget[];
  readonly leader_fp: string;
  /** The leader's public key, as 64 hex digits. Null if the invite was typed as ADDR INVITER_FP LEADER_FP. */
  readonly leader_key: string | null;
  /** The grove's id, or null if it is not known yet. */
  readonly grove_id: string | null;
  /**
   * The public half of the grove's recovery key, as 64 hex digits. If the leader's key is ever stolen, the
   * new member needs it to verify a takeover that is signed with the recovery key.
   */
  readonly recovery_key?: string;
  /**
   * Set if the leader will dial the invited node, which then accepts the leader's link while it joins. The
   * invite inside a token never has this field.
   */
  readonly leader_dials?: true;
}

/** Why an invite is refused. `message` tells the operator what to do. */
interface InviteRefusal {
  readonly code:
    | 'not_an_invite'
    | 'other_version'
    | 'too_long'
    | 'damaged'
    | 'bad_address'
    | 'bad_fingerprint'
    | 'contradictory'
    | 'ambiguous';
  readonly message: string;
}

type InviteResult = Result<Invite, InviteRefusal>;

export const invitePrefix = 'grove1:';
const checksumDigits = 8;

// g[impl payload.invite-names]
/**
 * Writes an invite as one line of ASCII without spaces. Throws on an invite that `decodeInvite` would refuse,
 * because that is a programming error.
 */
export function encodeInvite(invite: Invite): string {
  const checked = checkWritten(invite);
  if (!checked.ok) throw new Error(`an invite cannot be written: ${checked.reason.message}`);
  const body = toJson(checked.value);
  return invitePrefix + encodeBase64url(canonicalBytes({ ...body, checksum: checksumOf(body) }));
}

// g[impl payload.invite] g[impl payload.invite-found]
/**
 * Finds the invite in a text that an operator pasted, such as a mail, a chat message or the whole line that
 * `grove invite` printed.
 */
export function decodeInvite(text: string): InviteResult {
  if (text.length > pastedCharactersMax)
    return refuse('too_long', 'this is too long to look for an invite in: copy only the invite');
  const compact = compactPaste(text);
  const found: InviteResult[] = [];
  for (const { index, 0: start } of compact.matchAll(/grove1(?::|%3a)/gi)) {
    if (found.length >= pastedMax) break;
    found.push(readInvite(compact.slice(index + start.length)));
  }
  const [first, ...others] = found.filter(({ ok }) => ok);
  if (first?.ok !== true) return found[0] ?? withoutInvite(compact);
  const other = others.find((one) => one.ok && encodeInvite(one.value) !== encodeInvite(first.value));
  return other?.ok === true ? refuseTwo(first.value, other.value) : first;
}

/** The marks with which mail programs and shells continue a long line on the next one. */
const lineBreaks = /[=\\]\r?\n[\s>|]*/g;
/** The marks that mail programs put before a quoted line. */
const quoteMarks = /^[\s>|]+/gm;
/** Matches white space and zero-width characters, which programs insert where a long line may be broken. */
const blanks = /[\s\u{ad}\u{200b}-\u{200d}\u{2060}\u{feff}]+/gu;
/** The most invites or tokens that are examined in one pasted text. */
export const pastedMax = 16;

/**
 * Removes the line breaks, quote marks and blanks that mail programs, chats and shells put into a long word.
 */
export function compactPaste(text: string): string {
  return text.replace(lineBreaks, '').replace(quoteMarks, '').replace(blanks, '');
}

function withoutInvite(compact: string): InviteResult {
  if (/grovetoken\d+:/i.test(compact))
    return refuse(
      'not_an_invite',
      'this is a token, not an invite: a node of the same release takes it with `seedling-ctl join TOKEN` or `seedlingd --join TOKEN`',
    );
  return /grove\d+:/i.test(compact)
    ? refuse('other_version', 'the invite was made by another release of Grove: upgrade this node')
    : refuse(
        'not_an_invite',
        `no invite is in this text. Copy what \`invite\` printed: it holds ${invitePrefix} and many letters`,
      );
}

/**
 * Reads the invite at the beginning of `text`. The invite ends where its encoded JSON object ends, so any
 * pasted text after it is ignored.
 */
function readInvite(text: string): InviteResult {
  const [body = ''] = /^[A-Za-z0-9_-]*/.exec(text.slice(0, inviteCharactersMax)) ?? [];
  const characters = lengthOfObject(body);
  if (characters === null)
    return body.length + invitePrefix.length > inviteCharactersMax
      ? refuse('too_long', 'the invite is too long: copy only the one string')
      : damaged();
  const bytes = decodeBase64url(body.slice(0, characters));
  const json = bytes === null ? null : parseStrictJson(bytes);
  if (json === null || !json.ok || !isObject(json.value)) return damaged();
  const { checksum, ...content } = json.value;
  if (checksum !== checksumOf(content)) return damaged();
  const invite = fromJson(content);
  return invite === null ? damaged() : checkWritten(invite);
}

/**
 * The number of base64url characters of the JSON object at the beginning of `text`; null when the object is
 * cut off.
 */
function lengthOfObject(text: string): number | null {
  // Base64url is decoded in groups of four characters, so pad the last group.
  const bytes = decodeBase64url(text.padEnd(Math.ceil(text.length / 4) * 4, 'A')) ?? new Uint8Array();
  let depth = 0;
  let isText = false;
  for (const [index, byte] of bytes.entries()) {
    const character = String.fromCharCode(byte);
    // Every quote begins or ends a string. There are no escaped quotes to handle, because an invite's
    // addresses, fingerprints and ids contain none.
    if (character === '"') isText = !isText;
    else if (!isText && character === '{') depth += 1;
    else if (!isText && character === '}') depth -= 1;
    if (depth === 0) return index === 0 ? null : Math.ceil(((index + 1) * 4) / 3);
  }
  return null;
}

function refuseTwo(first: Invite, second: Invite): InviteResult {
  const [one, other] = [first, second].map(
    (invite) => `${invite.inviters[0]?.address} (leader ${shortFingerprint(invite.leader_fp)}…)`,
  );
  return refuse('ambiguous', `there are two invites in this, to ${one} and to ${other}: copy one of them`);
}

/**
 * Returns the addresses that an invite says to dial. Host names come first, because they outlast IP
 * addresses, and a name that does not resolve costs only a moment.
 */
export function invitersOf({ inviters, names = [] }: Invite): readonly PeerTarget[] {
  return [...names, ...inviters];
}

/** Builds an invite from the three arguments of `grove join ADDR INVITER_FP LEADER_FP`. */
export function inviteFromParts(
  address: string,
  inviterFingerprint: string,
  leaderFingerprint: string,
): InviteResult {
  const problem = peerAddressProblem(address);
  if (problem !== null) return refuse('bad_address', `${printable(address, 64)} ${problem}`);
  const inviter = [{ address: normalisePeerAddress(address) ?? address, fingerprint: inviterFingerprint }];
  const where =
    parseNamedAddress(address) === null ? { inviters: inviter } : { inviters: [], names: inviter };
  return check({ ...where, leader_fp: leaderFingerprint, leader_key: null, grove_id: null });
}

function toJson(invite: Invite): JsonObject {
  const { inviters, names = [], leader_fp, leader_key, grove_id, recovery_key } = invite;
  const plain = (some: readonly PeerTarget[]) =>
    some.map(({ address, fingerprint }) => ({ address, fingerprint }));
  return {
    inviters: plain(inviters),
    ...(names.length === 0 ? {} : { names: plain(names) }),
    leader_fp,
    leader_key,
    grove_id,
    ...(recovery_key === undefined ? {} : { recovery_key }),
    ...(invite.leader_dials ? { leader_dials: true } : {}),
  };
}

/** Checks only the types of the fields. `check` examines their values. */
function fromJson(json: JsonObject): Invite | null {
  const { inviters, names, leader_fp, leader_key, grove_id, recovery_key, leader_dials } = json;
  const where = invitersFromJson(inviters);
  const named = names === undefined ? [] : invitersFromJson(names);
  if (where === null || named === null || typeof leader_fp !== 'string') return null;
  if (typeof leader_key !== 'string' && leader_key !== null) return null;
  if (typeof grove_id !== 'string' && grove_id !== null) return null;
  if (recovery_key !== undefined && typeof recovery_key !== 'string') return null;
  return {
    inviters: where,
    ...(named.length === 0 ? {} : { names: named }),
    leader_fp,
    leader_key,
    grove_id,
    ...(recovery_key === undefined ? {} : { recovery_key }),
    ...(leader_dials === true ? { leader_dials } : {}),
  };
}

function invitersFromJson(list: Json | undefined): readonly PeerTarget[] | null {
  if (!Array.isArray(list)) return null;
  const read: PeerTarget[] = [];
  for (const inviter of list) {
    if (!isObject(inviter)) return null;
    const { address, fingerprint } = inviter;
    if (typeof address !== 'string' || typeof fingerprint !== 'string') return null;
    read.push({ address, fingerprint });
  }
  return read;
}

/**
 * Checks an invite in its text form. It must have at least one IP address, so that older releases, which do
 * not support host names, can use it too.
 */
function checkWritten(invite: Invite): InviteResult {
  if (invite.inviters.length > 0) return check(invite);
  return refuse('bad_address', 'an invite has at least one IP address, beside any names');
}

/** Checks that apply to every invite, pasted or built here. */
function check(invite: Invite): InviteResult {
  const { inviters, names = [], leader_fp, leader_key, grove_id, recovery_key } = invite;
  if (inviters.length + names.length === 0 || inviters.length > inviteInvitersMax) {
    return refuse('bad_address', `an invite has 1 to ${inviteInvitersMax} addresses`);
  }
  if (names.length > inviteNamesMax) {
    return refuse('bad_address', `an invite has at most ${inviteNamesMax} names`);
  }
  if (!inviters.every(({ address }) => parseAddress(address) !== null)) {
    return refuse(
      'bad_address',
      'an address is an IP address and a port: 192.0.2.7:7891 or [2001:db8::7]:7891',
    );
  }
  if (!names.every(({ address }) => parseNamedAddress(address) !== null)) {
    return refuse('bad_address', 'a name is a host name and a port: clinic-7.example.org:7891');
  }
  if (
    !isFingerprint(leader_fp) ||
    !invitersOf(invite).every(({ fingerprint }) => isFingerprint(fingerprint))
  ) {
    return refuse('bad_fingerprint', 'a fingerprint is 64 lowercase hex digits, as `fingerprint` prints it');
  }
  if (grove_id !== null && !isUuid(grove_id)) return damaged();
  if (recovery_key !== undefined && publicKeyRefusal(recovery_key) !== null) return damaged();
  if (
    leader_key !== null &&
    (publicKeyRefusal(leader_key) !== null || fingerprintOfKey(leader_key) !== leader_fp)
  ) {
    return refuse('contradictory', "the invite's leader key is not the leader's: ask for a new invite");
  }
  return { ok: true, value: invite };
}

function checksumOf(body: JsonObject): string {
  return sha256Hex(canonicalBytes(body)).slice(0, checksumDigits);
}

function damaged(): { ok: false; reason: InviteRefusal } {
  return refuse('damaged', 'the invite is incomplete or was changed on the way: copy it again, whole');
}

function refuse(code: InviteRefusal['code'], message: string): { ok: false; reason: InviteRefusal } {
  return { ok: false, reason: { code, message } };
}

/**
 * The report that each member sends about itself: its version, the state of its apps, its problems, and the
 * members to which it has lost its links. The author signs the report, so any member may forward it. Every
 * member can also read it, so it never contains a param's value. `report-details.ts` describes its optional
 * fields.
 */

import { isPublicKey } from '../crypto/keys.ts';
import { type PayloadSigner, signatureDomains, signBytes, signedBytes } from '../crypto/signing.ts';
import { utf8Length } from '../encoding/bytes.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import { isHex } from '../encoding/hex.ts';
import { isFingerprint, isUuid } from '../encoding/ids.ts';
import { isCount, isListOf, isObject } from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { reportBytesMax, reportLostMax, reportProblemsMax } from '../limits.ts';
import { memoized } from '../memoized.ts';
import type { Json, JsonObject, Report, ReportFacts } from '../types.ts';
import { chunksOf, withChunks } from './report-attachments.ts';
import type { OwnDetails } from './report-details.ts';
import { detailFields } from './report-layout.ts';

// g[impl report.signed]
export function signReport(
  facts: ReportFacts,
  about: { readonly groveId: string; readonly at: string; readonly count: number },
  signer: PayloadSigner,
  details?: OwnDetails,
): Report {
  const { seq, hash, lost, problems } = facts;
  const { failing, followed, waiting } = facts.apps;
  const { groveId: grove_id, at, count } = about;
  // The fields are written in canonical (alphabetical) order, because such an object is quicker to sign and
  // to verify.
  const apps = { failing, followed, waiting };
  const required = { apps, at, count, grove_id, hash, key: signer.publicKey, lost, problems, seq };
  const said = details === undefined ? required : withDetails(required, details);
  const signature = signBytes(signatureDomains.report, canonicalBytes(said as unknown as Json), signer);
  return Object.assign(said, { signature });
}

const signatureBytes = ',"signature":""'.length + 128;

/** Adds as many optional fields as fit into the report, and keeps all fields in canonical order. */
function withDetails<Required extends object>(required: Required, details: OwnDetails): Required {
  const room = reportBytesMax - signatureBytes - utf8Length(JSON.stringify(required));
  const added = detailFields(details, room);
  const fields = Object.entries({ ...required, ...added }).sort(([left], [right]) => (left < right ? -1 : 1));
  return withChunks(Object.fromEntries(fields) as Required, chunksOf(added));
}

/**
 * Returns the bytes that the signature covers: the canonical JSON of all fields except the signature itself.
 */
export function reportSignedBytes(report: Report): Uint8Array {
  const { signature: _signature, ...said } = report;
  return signedBytes(signatureDomains.report, canonicalBytes(said as unknown as Json));
}

// g[impl report.form]
/**
 * Checks the required fields and the size of a received report, and returns null if it is malformed. The
 * signature is not verified here.
 */
export function readReport(value: Json): Report | null {
  if (!isObject(value)) return null;
  const { grove_id, key, seq, hash, at, count, lost, apps, problems, signature } = value;
  if (!isUuid(grove_id) || !isPublicKey(key) || !isHex(signature, 64)) return null;
  if (!isCount(seq) || !isCount(count) || !isHex(hash, 32)) return null;
  if (typeof at !== 'string' || parseTimestamp(at) === null) return null;
  if (!isListOf(lost, reportLostMax, isLostMember) || !isListOf(problems, reportProblemsMax, isCode))
    return null;
  if (!isObject(apps) || ![apps.followed, apps.waiting, apps.failing].every(isCount)) return null;
  // The size limit applies to the canonical JSON. Plain JSON has the same length, because it differs only in
  // the order of the fields.
  const report = value as unknown as Report;
  return utf8Length(reportText(report)) <= reportBytesMax ? report : null;
}

/**
 * Returns the report as JSON. The text is cached, because it is needed to measure, to forward and to store
 * the report.
 */
export const reportText = memoized((report: Report) => JSON.stringify(report));

function isCode(value: Json): boolean {
  return typeof value === 'string' && /^[a-z][a-z0-9-]{0,31}$/.test(value);
}

function isLostMember(value: Json): boolean {
  if (!isObject(value)) return false;
  const { fp, since }: JsonObject = value;
  return isFingerprint(fp) && typeof since === 'string' && parseTimestamp(since) !== null;
}

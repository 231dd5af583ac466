/**
 * Attachments hold the data that is too long for a report, and are sent separately from it.
 *
 * A report has at most 1,920 bytes, and is sent again after every publish. On a site with many apps, the
 * lists of apps and params are longer than that. But they rarely change, and are the same on most sites. So
 * such a list becomes an attachment: a JSON object whose text is cut into chunks. The report names the chunks
 * by their digests, and each chunk is sent only once over a link (`wire/link-chunks.ts`).
 *
 * What must always hold:
 * - A chunk is looked up only by its digest, so the report's signature also protects the attachments.
 * - A report is still correct when its attachments are missing, because its own fields say which lists are
 *   incomplete.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { encodeBase64url } from '../encoding/base64.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { isObject, parseStrictJson } from '../encoding/strict-json.ts';
import { chunkCharactersMax, reportChunksMax } from '../limits.ts';
import type { Json, JsonObject } from '../types.ts';

export type ReportFields = JsonObject;
/** The texts of chunks, keyed by their digests. */
export type Chunks = { readonly [digest: string]: string };

/**
 * The size limit of one attachment. A report can name at most `reportChunksMax` chunks. The attachments
 * `states` and `params` may each use half of them, and the attachment `status` gets what is left.
 */
export const attachmentBytesMax = (reportChunksMax / 2) * chunkCharactersMax;
const digestBytes = 12;
const digestCharacters = (digestBytes / 3) * 4;

/**
 * The key under which a report object holds its chunks in memory. It is a symbol, so that the chunks stay out
 * of the report's JSON, and so that a peer cannot set the property.
 */
const chunksKey = Symbol('chunks');

// g[impl report.attachments]
/**
 * Cuts these attachments into chunks. Returns the chunks, and the report's field `attached` that names them.
 * The attachments' texts must be ASCII.
 */
export function attach(attachments: { readonly [name: string]: ReportFields }) {
  const attached: { [name: string]: string } = {};
  const chunks: { [digest: string]: string } = {};
  for (const [name, attachment] of Object.entries(attachments)) {
    const texts = slicesOf(JSON.stringify(attachment), chunkCharactersMax);
    const entries = texts.map((text) => [chunkDigest(text), text] as const);
    attached[name] = entries.map(([digest]) => digest).join('');
    Object.assign(chunks, Object.fromEntries(entries));
  }
  return { attached, chunks };
}

export function chunkDigest(text: string): string {
  return encodeBase64url(sha256(utf8Bytes(text)).subarray(0, digestBytes));
}

/** Returns the report's chunks, as far as this node has them. */
export function chunksOf(report: object): Chunks {
  return Reflect.get(report, chunksKey) ?? {};
}

/**
 * Returns the report with any chunks that it lacks filled in from `available`. The given report is not
 * changed.
 */
export function withChunks<Said extends object>(report: Said, available: Chunks): Said {
  const held = chunksOf(report);
  const found = [...namedChunks(report), ...(derivedField(report)?.slice(0, 1) ?? [])].filter(
    (one) => Object.hasOwn(available, one) && !Object.hasOwn(held, one),
  );
  if (found.length === 0) return report;
  const added = Object.fromEntries(found.map((digest) => [digest, available[digest]]));
  return { ...report, [chunksKey]: { ...held, ...added } };
}

/**
 * Returns the digests of all chunks that a report names, including those of attachments that only a newer
 * release can read.
 */
export function namedChunks(report: object): readonly string[] {
  return Object.values(attachedIn(report)).flatMap(digestsIn).slice(0, reportChunksMax);
}

/**
 * Reads the report's field `derived`, which has two parts. The first is the digest of a chunk that is never
 * sent, because the leader computes it from the apps' definitions. The second is a bit mask of the apps that
 * this chunk leaves out. See `report-derived.ts`.
 */
export function derivedField(report: object): readonly [digest: string, mask: string] | null {
  const field: unknown = Reflect.get(report, 'derived');
  const [, digest, mask] =
    /^([\w-]{16}):([0-9a-f]{1,256})$/.exec(typeof field === 'string' ? field : '') ?? [];
  return digest === undefined || mask === undefined ? null : [digest, mask];
}

/**
 * Returns the chunks to send with this report, each with its digest. One chunk is never sent: the list of
 * params that the leader computes itself from the apps' definitions (see `derivedField`). That chunk may be
 * too long for one message. It is left out even if an attachment happens to contain the same text.
 */
export function carriedChunks(report: object): readonly (readonly [string, string])[] {
  const [derived] = derivedField(report) ?? [];
  return Object.entries(chunksOf(report)).filter(
    ([digest, text]) => digest !== derived && text.length <= chunkCharactersMax,
  );
}

/**
 * How many parsed attachments each reader caches. A small cache is enough, because most sites of a fleet send
 * identical attachments.
 */
const cachedMax = 64;

/**
 * Makes a function that reads one attachment of a report. The function returns null if the attachment is
 * absent, incomplete or malformed.
 */
export function attachmentReader<Content>(
  name: string,
  read: (attachment: ReportFields) => Content | null,
): (report: object) => Content | null {
  return chunksReader((report) => digestsIn(attachedIn(report)[name]), read);
}

export function chunksReader<Content>(
  digestsOf: (report: object) => readonly string[],
  read: (attachment: ReportFields) => Content | null,
): (report: object) => Content | null {
  const cache = new Map<string, Content | null>();
  return (report) => {
    const [digests, chunks] = [digestsOf(report), chunksOf(report)];
    if (digests.length === 0 || !digests.every((digest) => Object.hasOwn(chunks, digest))) return null;
    const key = digests.join();
    if (!cache.has(key)) {
      const parsed = parseStrictJson(utf8Bytes(digests.map((digest) => chunks[digest]).join('')));
      if (cache.size >= cachedMax) cache.clear();
      cache.set(key, parsed.ok && isObject(parsed.value) ? read(parsed.value) : null);
    }
    return cache.get(key) ?? null;
  };
}

function attachedIn(report: object): ReportFields {
  const attached: Json | undefined = Reflect.get(report, 'attached');
  return isObject(attached) ? attached : {};
}

function digestsIn(value: Json | undefined): readonly string[] {
  return typeof value === 'string' ? slicesOf(value, digestCharacters).slice(0, reportChunksMax) : [];
}

export function slicesOf(text: string, length: number): readonly string[] {
  return Array.from({ length: Math.ceil(text.length / length) }, (_, index) =>
    text.slice(index * length, (index + 1) * length),
  );
}

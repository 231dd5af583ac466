/** `/grove/sources/…`: the upload of the files that signed apps carry. */

import * as z from 'zod';
import { namingTheLeader } from '../../../node/operator/change.ts';
import {
  type Empty,
  ledVersion,
  result,
  uploadPiecesMax,
  wantedVersion,
} from '../../../node/operator/index.ts';
import { sha256Schema } from '../../../node/operator/params.ts';
import { passTurn } from '../../../node/operator/turns.ts';
import type { UploadPage } from '../../files/ports/source-uploads.ts';
import { method } from '../../method.ts';
import {
  basesMax,
  batchPartsMax,
  manifestBytesMax,
  namedSources,
  readManifest,
  topDirectories,
} from '../../rules.ts';

const sourceParams = () =>
  z.strictObject({
    source: z.strictObject({ sha256: sha256Schema(), size: z.int().min(1).max(manifestBytesMax) }),
  });

const packedSchema = () =>
  z.strictObject({ size: z.int().min(1), tag: z.int().min(0), bases: z.array(sha256Schema()).max(basesMax) });

const piecesParams = () =>
  sourceParams().extend({
    pieces: z
      .array(
        z.strictObject({
          sha256: sha256Schema(),
          offset: z.int().min(0),
          base64: z.string(),
          packed: packedSchema().optional(),
          parts: z.int().min(2).max(batchPartsMax).optional(),
        }),
      )
      .max(uploadPiecesMax),
  });

export const filesMethods = {
  /** Whether this node has all of a source, which is named by the hash and the size of its manifest. */
  '/grove/sources/show': method({
    role: 'read',
    params: () => sourceParams().extend({ directories: z.boolean().optional() }),
    result: result<{
      /** On request: the directories at the top of the source. */
      readonly directories?: readonly string[];
      readonly is_whole: boolean;
      readonly is_leader: boolean;
    }>(),
    run: (call, { source, directories }) => {
      const is_whole = call.node.system.uploads.holds(source);
      const bytes = directories && is_whole ? call.node.system.uploads.read?.(source) : null;
      const manifest = bytes && readManifest(bytes);
      const listed = manifest?.ok && topDirectories(manifest.value.files.map(({ path }) => path));
      return {
        ok: true,
        value: {
          is_whole,
          is_leader: ledVersion(call.node).ok,
          ...(listed && { directories: [...listed] }),
        },
      };
    },
  }),
  /**
   * Begins or resumes the upload of a source: verifies a page of its objects, and lists those that the leader
   * lacks.
   */
  '/grove/sources/begin': method({
    role: 'publish',
    storesNothing: true,
    params: () =>
      sourceParams().extend({ from: z.int().min(0).default(0), is_later_round: z.boolean().optional() }),
    result: result<
      UploadPage & { readonly packing: { readonly grove_id: string; readonly batches?: true } }
    >(),
    run: async (call, { source, from, is_later_round }) => {
      const led = namingTheLeader(call, ledVersion(call.node));
      if (!led.ok) return led;
      const begun = await call.node.system.uploads.begin(source, from, is_later_round);
      const current = wantedVersion(call.node);
      if (!current.ok) return current;
      if (begun.ok)
        return {
          ok: true,
          value: { ...begun.value, packing: { grove_id: current.value.grove_id, batches: true as const } },
        };
      if (begun.reason.details?.missing_bytes === undefined) return begun;
      const is_named = namedSources(current.value).some(({ sha256 }) => sha256 === source.sha256);
      return { ok: false, reason: { ...begun.reason, details: { ...begun.reason.details, is_named } } };
    },
  }),
  /**
   * Takes pieces of lacking objects, those of one object in order. With `parts`, the piece belongs to a batch
   * that begins with its object.
   */
  '/grove/sources/put': method({
    role: 'publish',
    storesNothing: true,
    params: piecesParams,
    result: result<Empty>(),
    run: async (call, { source, pieces }) => {
      const led = namingTheLeader(call, ledVersion(call.node));
      if (!led.ok) return led;
      for (const { base64, ...place } of pieces) {
        const piece = { ...place, bytes: Buffer.from(base64, 'base64') };
        const put = await call.node.system.uploads.put(source, piece, passTurn);
        if (!put.ok) return put;
        // A short request can hold the deltas of many blocks, or many batches.
        if (place.packed !== undefined || place.parts !== undefined) await passTurn();
      }
      return { ok: true, value: {} };
    },
  }),
};

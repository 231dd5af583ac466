/** The parameters of the methods that publish params, and of those that can try a change first. */
import * as z from 'zod';
import { applyChangesMax, secretReadersMax } from '../../../node/operator/limits.ts';
import { changeOptions, sha256Schema } from '../../../node/operator/params.ts';
import {
  countSchema,
  hashSchema,
  labelSchema,
  nameSchema,
  paramNameSchema,
  seqSchema,
} from '../../../node/operator/schemas.ts';
import { bakeSecondsMax, groveParamKinds } from '../../../node/protocol/index.ts';
import { wavesMax } from '../../rules.ts';

const waveSchema = z.union(
  [
    z.array(nameSchema).min(1).max(applyChangesMax),
    countSchema(1, applyChangesMax),
    z.strictObject({ percent: countSchema(1, 100) }),
  ],
  { error: 'must be a list of members and groups, how many more members, or {percent} from 1 to 100' },
);

export type WaveRequest = z.infer<typeof waveSchema>;

/** Tries the change on some members first. */
const tryOptions = {
  try_on: z
    .union([z.array(nameSchema).min(1).max(applyChangesMax), countSchema(1, applyChangesMax)], {
      error: 'must be a list of members and groups, or how many members',
    })
    .optional(),
  bake_secs: countSchema(0, bakeSecondsMax).optional(),
  promote: z.boolean().optional(),
  waves: z.array(waveSchema).max(wavesMax).optional(),
};

const previewOptions = { dry_run: z.boolean().optional(), ...changeOptions };

export const settingsOptions = { dry_run: z.boolean().optional(), ...tryOptions, ...changeOptions };

const placeShape = () => ({ name: paramNameSchema, on: nameSchema.optional() });

const valueShape = () => ({
  ...placeShape(),
  kind: z.enum(groveParamKinds, { error: `must be one of ${groveParamKinds.join(', ')}` }).optional(),
  value: z.string(),
  for: z.array(nameSchema).min(1).max(secretReadersMax).optional(),
  for_all: z.boolean().optional(),
  secret: z.boolean().optional(),
});

const listOf = <Entry extends z.ZodType>(entry: Entry) => z.array(entry).max(applyChangesMax);

/** The sources that a dry run takes as uploaded. */
const uploadShape = () => ({ will_upload: listOf(sha256Schema()).optional() });

export const setParams = () => z.strictObject({ ...valueShape(), ...uploadShape(), ...settingsOptions });

export const unsetParams = () => z.strictObject({ ...placeShape(), ...settingsOptions });

export const applyParams = () =>
  z.strictObject({
    set: listOf(z.strictObject(valueShape())).optional(),
    unset: listOf(
      z.union([paramNameSchema, z.strictObject(placeShape())], {
        error: 'must be the name of a param, or {name, on}',
      }),
    ).optional(),
    groups: listOf(z.strictObject({ name: labelSchema, members: listOf(nameSchema) })).optional(),
    prune: z.boolean().optional(),
    named: z.strictObject({ members: listOf(nameSchema), groups: listOf(labelSchema) }).optional(),
    ...uploadShape(),
    ...settingsOptions,
  });

export type SetRequest = z.infer<ReturnType<typeof setParams>>;

export type UnsetRequest = z.infer<ReturnType<typeof unsetParams>>;

export type SettingsRequest = z.infer<ReturnType<typeof applyParams>>;

export const groupParams = () =>
  z.strictObject({ group: labelSchema, members: listOf(nameSchema).optional(), ...previewOptions });

export type GroupRequest = z.infer<ReturnType<typeof groupParams>>;

export const moveParams = () =>
  z.strictObject({
    from: labelSchema,
    to: labelSchema,
    members: z.array(nameSchema).min(1).max(applyChangesMax),
    ...previewOptions,
  });

export const renameGroupParams = () =>
  z.strictObject({ group: labelSchema, name: labelSchema, ...previewOptions });

export const revertParams = () =>
  z.strictObject({
    seq: seqSchema.optional(),
    hash: hashSchema.optional(),
    names: z.array(paramNameSchema).min(1).max(applyChangesMax).optional(),
    on: z.array(nameSchema).min(1).max(applyChangesMax).optional(),
    on_all: z.boolean().optional(),
    secrets: z.boolean().optional(),
    groups: z.boolean().optional(),
    ...settingsOptions,
  });

export type RevertRequest = z.infer<ReturnType<typeof revertParams>>;

export const undoParams = () =>
  z.strictObject({ seq: seqSchema.optional(), failed_on: nameSchema.optional(), ...settingsOptions });

export const rollbackParams = () =>
  z.strictObject({
    app: paramNameSchema,
    to: z.union([seqSchema, hashSchema]).optional(),
    on: nameSchema.optional(),
    on_all: z.boolean().optional(),
    ...settingsOptions,
  });

export const stepParams = () => z.strictObject({ id: seqSchema.optional(), ...changeOptions });

export const resumeParams = () =>
  z.strictObject({ ...stepParams().shape, bake_secs: countSchema(0, bakeSecondsMax).optional() });

export const widenParams = () => z.strictObject({ ...resumeParams().shape, wave: waveSchema.optional() });

export type WidenRequest = z.infer<ReturnType<typeof widenParams>>;

export type TrialStepRequest = z.infer<ReturnType<typeof stepParams>>;

export type ResumeRequest = z.infer<ReturnType<typeof resumeParams>>;

export const progressParams = () =>
  z.strictObject({ seq: seqSchema, values: listOf(z.strictObject(placeShape())).optional() });

/**
 * The least that the released nodes answer. The command line checks an answer against it before it prints anything, so that the
 * answer of a foreign or much newer program is an error and not a crash.
 *
 * These schemas record earlier releases, and do not grow with the contract: a new field or method needs no line here, and no command
 * takes a type from them. Each is built on first use, because building all of them would double the start time.
 */

import * as z from 'zod';
import { CtlError, exitCodes } from '../cli/exit.ts';
import type { MethodName } from '../operator/index.ts';
import type { Json } from '../protocol/types.ts';

const nullableText = z.string().nullable();
const namedMember = () => z.object({ fingerprint: z.string(), label: z.string() });

/** The level of a value. Without `group` and `member` it is the grove. */
export const sourceAnswer = () =>
  z.object({
    source: z.string().optional(),
    group: z.string().optional(),
    member: namedMember().optional(),
    tried: z.boolean().optional(),
  });

export const seqAnswer = () => z.object({ seq: z.number() });
export const countedAnswer = () => z.object({ seq: z.number(), members_count: z.number() });
export const inviteAnswer = () =>
  z.object({
    seq: z.number(),
    members_count: z.number(),
    invite: nullableText,
    already_member: z.boolean().default(false),
  });
export const joinedAnswer = () =>
  z.object({
    grove_id: z.string(),
    seq: z.number(),
    leader_fp: z.string(),
    /** The node was in this grove before, and learnt where its members are. */
    already_member: z.boolean().optional(),
    /** Members of the new grove that were removed from the one that the node left. */
    members_back: z.array(z.object({ label: z.string() })).default([]),
  });
export const peerAddressAnswer = () => z.object({ fingerprint: z.string(), address: z.string() });

const problemsAnswer = () => z.array(z.object({ code: z.string(), message: z.string() }));
export const groveStatusAnswer = () =>
  z.discriminatedUnion('is_member', [
    z.object({
      is_member: z.literal(false),
      state: z.string().default('outside'),
      problems: problemsAnswer().default([]),
    }),
    z.object({
      is_member: z.literal(true),
      state: z.string(),
      role: z.string(),
      grove_id: z.string(),
      leader_fp: z.string(),
      own_fp: z.string(),
      current_seq: z.number(),
      payload_hash: z.string(),
      created_at: z.string(),
      members_count: z.number(),
      params_count: z.number(),
      connected_peers: z.number(),
      was_dialled: z.boolean().optional(),
      problems: problemsAnswer(),
      advice: problemsAnswer().default([]),
      room: z.object({ bytes_left: z.number(), bytes_max: z.number(), members_left: z.number() }).optional(),
    }),
  ]);

export const serverStatusAnswer = () =>
  z.object({
    version: z.string(),
    hostname: z.string(),
    uptime_secs: z.number(),
    spki_fingerprint: z.string(),
    listen: z.array(z.string()),
    /** These three are absent from earlier versions. */
    addresses: z.array(z.string()).optional(),
    carriers: z.object({ quic: nullableText, tcp: nullableText }).optional(),
    leader_clock_ahead_secs: z.number().nullable().optional(),
    connections: z.number(),
    grove: groveStatusAnswer(),
  });

export const auditAnswer = () =>
  z.array(
    z.object({
      at: z.string(),
      actor: z.object({ kind: z.string(), id: z.string(), display: z.string() }),
      user: nullableText.default(null),
      method: z.string(),
      summary: z.string(),
    }),
  );

export const reloadAnswer = () =>
  z.object({
    applied: z.array(z.string()),
    after_restart: z.array(z.string()),
    apps: z.array(z.string()),
    refused: z.array(z.string()),
    warnings: z.array(z.string()),
  });

export const debugAnswer = () =>
  z.looseObject({
    now: z.number(),
    actors: z.array(z.unknown()),
    records: z.array(z.unknown()),
  });

export const keysAnswer = () =>
  z.array(
    z.object({
      fingerprint: z.string(),
      label: z.string(),
      role: z.string().default('admin'),
      source: z.string(),
    }),
  );
/** How a member stands towards the newest version. Nodes of earlier versions do not say. */
const standing = { last_seq: z.number().nullable().optional(), text: z.string().optional() };
export const membersAnswer = () =>
  z.array(
    z.object({
      fingerprint: z.string(),
      label: z.string(),
      ...standing,
      program: nullableText.optional(),
      is_older: z.boolean().optional(),
      groups: z.array(z.string()).optional(),
    }),
  );
export const rolloutAnswer = () =>
  z.object({
    is_member: z.boolean(),
    sentences: z.array(z.object({ text: z.string(), next: nullableText, mood: z.string() })),
    seq: z.number().nullable(),
    is_through: z.boolean(),
    is_complete: z.boolean(),
    members: z.array(
      z.object({
        label: z.string(),
        is_leader: z.boolean(),
        state: z.string(),
        text: z.string(),
        seq: z.number().nullable(),
        apps: z.object({ followed: z.number(), waiting: z.number(), failing: z.number() }).nullable(),
        problems: z.array(z.string()).optional(),
        lost_after: z.number().nullable().optional(),
        takes_seconds: z.number().optional(),
      }),
    ),
  });
export const readersAnswer = () =>
  z.object({
    /** Fingerprints, for a secret. */
    readers: z.array(z.string()).optional(),
    for_all: z.boolean().optional(),
    reader_labels: z.array(z.string()).optional(),
  });
export const paramsAnswer = () =>
  z.array(
    readersAnswer().extend({
      name: z.string(),
      kind: z.string(),
      value: z.string(),
      version_seq: z.number().nullable(),
      ...sourceAnswer().shape,
      followers: z.number().optional(),
      followers_unknown: z.number().optional(),
    }),
  );

export const valuesAnswer = () =>
  z.array(
    readersAnswer().extend({
      name: z.string(),
      kind: z.string(),
      value: z.string(),
      ...sourceAnswer().shape,
      secret: z.boolean().optional(),
      unset: z.boolean().optional(),
      members_count: z.number().optional(),
    }),
  );

export const peersAnswer = () =>
  z.array(
    z.object({
      fingerprint: z.string(),
      label: nullableText,
      connected: z.boolean(),
      direction: nullableText,
      carrier: nullableText.optional(),
      seq: z.number().nullable(),
      addresses: z.array(z.string()),
      last_connected_at: nullableText,
      last_seen_at: nullableText,
      last_error: nullableText,
      protocol_version: z.number().nullable().optional(),
      ...standing,
    }),
  );

export const changesAnswer = () =>
  z.array(
    sourceAnswer().extend({
      change: z.string(),
      fingerprint: z.string().optional(),
      label: z.string().optional(),
      name: z.string().optional(),
      kind: z.string().optional(),
      old_value: nullableText.optional(),
      new_value: nullableText.optional(),
      trial: z.number().optional(),
      members: z.array(namedMember()).optional(),
    }),
  );

/** A released node answers with `seq` only. */
export const publishedAnswer = () =>
  z.object({
    seq: z.number(),
    changes: changesAnswer().default([]),
    /** The trial that this version begins. */
    trial: z.number().optional(),
    notes: z.array(z.string()).default([]),
  });

export const trialAnswer = () =>
  z.object({
    trial: z
      .object({
        id: z.number(),
        state: z.string(),
        text: z.string(),
        reason: nullableText,
        next: nullableText,
        bake_secs: z.number(),
        bake_left_secs: z.number().nullable(),
        promotes: z.boolean(),
        ended_seq: z.number().nullable(),
        changes: changesAnswer(),
        members: z.array(z.object({ label: z.string(), state: z.string(), text: z.string() })),
        failing_otherwise: z.array(z.string()).optional(),
      })
      .nullable(),
  });

export const historyAnswer = () =>
  z.array(
    z.object({
      seq: z.number(),
      created_at: z.string(),
      received_at: z.string(),
      actor: z.object({ display: z.string() }).nullable().default(null),
      user: nullableText.default(null),
      set_aside_by: z.number().optional(),
      hash: z.string().optional(),
      leader: namedMember().optional(),
      standbys: z.array(namedMember()).optional(),
      next_leader: namedMember().optional(),
      names_recovery_key: z.literal(true).optional(),
      is_first_stored: z.literal(true).optional(),
      message: z.string().optional(),
      changes: changesAnswer(),
    }),
  );

const kindAndValue = { name: z.string(), kind: z.string(), value: z.string() };
const places = () => z.array(sourceAnswer().extend({ name: z.string() })).default([]);
export const revertAnswer = () =>
  z.object({
    seq: z.number(),
    set: z.array(z.object(kindAndValue)),
    unset: z.array(z.string()),
    changes: changesAnswer().optional(),
    secrets_changed: places(),
    secrets_restored: places(),
    secrets_unreadable: places(),
  });
/** The params of a payload, among its other fields. */
export const paramsOfPayload = () => z.object({ params: z.array(z.object(kindAndValue)) });

export const payloadAnswer = () =>
  z.object({
    payload: z.unknown(),
    signature: z.string(),
    leader_key: z.string().nullable(),
  });

export const warningsAnswer = () => z.object({ warnings: z.array(z.string()).default([]) });
export const generationAnswer = () => z.object({ generation: z.number(), ...warningsAnswer().shape });
export const scheduleAnswer = () => z.object({ schedule: z.string(), generation: z.number() });
export const mapAnswer = () =>
  z.object({ applied: z.boolean(), seq: z.number().nullable().default(0), schedule: z.string().default('') });
export const mappingsAnswer = () =>
  z.array(
    z.object({
      app: z.string(),
      app_param: z.string(),
      grove_param: z.string(),
      ...sourceAnswer().shape,
      state: z.string(),
      applied_seq: z.number().nullable(),
      last_error: nullableText,
    }),
  );
export const appsAnswer = () =>
  z.array(
    z.object({
      app: z.string(),
      state: z.string(),
      generation: z.number(),
      params_count: z.number(),
      bound_count: z.number(),
      last_error: nullableText,
    }),
  );
export const appAnswer = () =>
  z.object({
    app: z.string(),
    state: z.string(),
    generation: z.number(),
    created_at: z.string(),
    last_error: nullableText,
    params: z.array(
      z.object({
        name: z.string(),
        kind: z.string(),
        required: z.boolean(),
        secret: z.boolean(),
        value: nullableText,
        is_set: z.boolean(),
        grove_param: nullableText,
        ...sourceAnswer().shape,
      }),
    ),
    difference: nullableText.default(null),
    operations: z.array(
      z.object({
        output: nullableText.default(null),
        kind: z.string(),
        reason: z.string(),
        state: z.string(),
        started_at: z.string(),
        changes: z.array(z.object({ name: z.string() })),
        detail: nullableText,
      }),
    ),
  });

const mappedParams = z.array(z.object({ app_param: z.string(), grove_param: z.string() }));
export const appDifferenceAnswer = () =>
  z.object({
    files: z.array(
      z.object({ target: z.string(), state: z.string(), detail: nullableText, diff: nullableText }),
    ),
    unit: nullableText.default(null),
    runs: z.array(z.string()),
  });
export const appPreviewAnswer = () =>
  appDifferenceAnswer()
    .omit({ unit: true })
    .extend({
      app: z.string(),
      created: z.boolean(),
      changed: z.array(z.string()),
      dropped: z.array(z.string()),
      mapped: mappedParams,
      unmapped: mappedParams,
    });
export const appliedAppAnswer = () =>
  z.object({
    app: z.string(),
    created: z.boolean(),
    changed: z.array(z.string()),
    schedule: z.string(),
    generation: z.number(),
  });
export const overwrittenAnswer = () =>
  z.array(z.object({ name: z.string(), at: z.string(), target: nullableText, bytes: z.number() }));
export const overwrittenTextAnswer = () => z.object({ text: z.string() });

export const groupsAnswer = () =>
  z.array(
    z.object({
      name: z.string(),
      members: z.array(z.object({ label: z.string() })),
      params: z.array(z.string()),
    }),
  );
export const successionAnswer = () =>
  z.object({
    leader: z.object({ fingerprint: z.string(), label: nullableText }),
    standbys: z.array(z.object({ rank: z.number(), fingerprint: z.string(), label: nullableText })),
    recovery_key: nullableText,
    next_recovery: z.number(),
  });
const tokenAnswer = () =>
  z.object({
    id: z.string(),
    state: z.string(),
    uses: z.number(),
    used: z.number(),
    label_prefix: z.string().nullable(),
    expires_at: z.string(),
    groups: z.array(z.string()).default([]),
    withdrawn_because: z.string().nullish(),
    members: z.array(
      z.object({
        fingerprint: z.string(),
        label: z.string(),
        host: z.string(),
        enrolled_at: z.string(),
        groups_left_out: z.array(z.string()).default([]),
      }),
    ),
  });

const schemas: ReadonlyMap<string, () => z.ZodType> = new Map(
  Object.entries({
    '/server/status': serverStatusAnswer,
    '/server/audit': auditAnswer,
    '/server/reload': reloadAnswer,
    '/server/debug': debugAnswer,
    '/keys/list': keysAnswer,
    '/grove/init': joinedAnswer,
    '/grove/join': joinedAnswer,
    '/grove/take-over': joinedAnswer,
    '/grove/found-again': countedAnswer,
    '/grove/status': groveStatusAnswer,
    '/grove/rollout': rolloutAnswer,
    '/grove/history': historyAnswer,
    '/grove/payload': payloadAnswer,
    '/grove/accept-jump': seqAnswer,
    '/grove/members': membersAnswer,
    '/grove/peers': peersAnswer,
    '/grove/peers/add': peerAddressAnswer,
    '/grove/invite': inviteAnswer,
    '/grove/rename': countedAnswer,
    '/grove/revoke': countedAnswer,
    '/grove/token/create': tokenAnswer,
    '/grove/params': paramsAnswer,
    '/grove/values': valuesAnswer,
    '/grove/params/set': publishedAnswer,
    '/grove/params/unset': publishedAnswer,
    '/grove/params/apply': publishedAnswer,
    '/grove/revert': revertAnswer,
    '/grove/groups': groupsAnswer,
    '/grove/groups/add': publishedAnswer,
    '/grove/groups/remove': publishedAnswer,
    '/grove/trial': trialAnswer,
    '/grove/trial/promote': publishedAnswer,
    '/grove/trial/abort': publishedAnswer,
    '/grove/trial/resume': publishedAnswer,
    '/grove/standby/list': successionAnswer,
    '/grove/standby/add': seqAnswer,
    '/grove/standby/remove': seqAnswer,
    '/grove/hand-over': seqAnswer,
    '/grove/undone/dismiss': seqAnswer,
    '/grove/map': mapAnswer,
    '/grove/mappings': mappingsAnswer,
    '/apps/list': appsAnswer,
    '/apps/show': appAnswer,
    '/apps/create': generationAnswer,
    '/apps/diff': appDifferenceAnswer,
    '/apps/overwritten': overwrittenAnswer,
    '/apps/overwritten/text': overwrittenTextAnswer,
    '/apps/run': scheduleAnswer,
    '/apps/retry': scheduleAnswer,
    '/apps/hold': scheduleAnswer,
    '/apps/resume': scheduleAnswer,
    '/apps/params/set': scheduleAnswer,
    '/apps/params/unset': scheduleAnswer,
    '/apps/apply': () => z.union([appliedAppAnswer(), appPreviewAnswer()]),
    '/grove/token/list': () => z.array(tokenAnswer()),
    '/grove/undone': () => z.array(seqAnswer()),
  } satisfies { readonly [Name in MethodName]?: () => z.ZodType }),
);

/** Throws `CtlError` for an answer that no released node would give. */
export function checkAnswer(method: string, answer: Json): void {
  const schema = schemas.get(method);
  if (schema !== undefined) read(schema, answer);
}

/** Reads an answer; a node that answers in another shape is probably of another version. */
export function read<Schema extends z.ZodType>(schema: () => Schema, answer: Json): z.infer<Schema> {
  const parsed = schema().safeParse(answer);
  if (parsed.success) return parsed.data;
  const field = parsed.error.issues[0]?.path.map(String).join('.') ?? '';
  throw new CtlError(
    exitCodes.unreachable,
    'bad_answer',
    `the node's answer is not understood (${field}): does it run another release of Grove? --json shows the answer as it is`,
  );
}

// The types that 0.2.0 exported from `answers.js`. Commands use those of `answer-types.ts`.
export type SourceAnswer = z.infer<ReturnType<typeof sourceAnswer>>;
export type GroveStatusAnswer = z.infer<ReturnType<typeof groveStatusAnswer>>;
export type RolloutAnswer = z.infer<ReturnType<typeof rolloutAnswer>>;
export type ParamAnswer = z.infer<ReturnType<typeof paramsAnswer>>[number];
export type ValueAnswer = z.infer<ReturnType<typeof valuesAnswer>>[number];
export type ChangeAnswer = z.infer<ReturnType<typeof changesAnswer>>[number];
export type TrialAnswer = NonNullable<z.infer<ReturnType<typeof trialAnswer>>['trial']>;

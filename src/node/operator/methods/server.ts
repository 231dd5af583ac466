/** The methods `/server/…` and `/events/subscribe`, which concern the node itself rather than its grove. */

import * as z from 'zod';
import { refusalOf, refuse } from '../../protocol/index.ts';
import type { Refusal, Result } from '../../protocol/types.ts';
import { auditLinesDefault, auditLinesMax, debugSecondsMax } from '../limits.ts';
import { method, result } from '../method.ts';
import type { AskedBy, AuditLine, DebugReport, Empty, Reloaded, ServerStatus } from '../results.ts';
import { type OperatorRole, refuseBelow } from '../roles.ts';
import { countSchema } from '../schemas.ts';
import { auditSummaryFor, recordAudit, whoAsked } from '../who-asked.ts';

export const serverMethods = {
  // i[impl server.ping]
  /** Checks that the node answers. */
  '/server/ping': method({
    role: 'read',
    result: result<Empty>(),
    run: () => ({ ok: true, value: {} }),
  }),
  // i[impl server.status]
  /** The node's release, its addresses, and its grove's state. */
  '/server/status': method({
    role: 'read',
    result: result<ServerStatus>(),
    run: (call) => ({
      ok: true,
      value: {
        version: call.version,
        hostname: call.hostname,
        uptime_secs: call.uptimeSeconds(),
        spki_fingerprint: call.endpoint.fingerprint,
        listen: [...call.endpoint.listening],
        addresses: [...call.dialableAddresses()],
        ...call.surroundings(),
        connections: call.endpoint.stats().connections,
        grove: call.node.status(),
      },
    }),
  }),
  // i[impl server.caller]
  /** The caller's name in the history, its role, and the methods that the role allows. */
  '/server/caller': method({
    role: 'read',
    result: result<AskedBy & { readonly role: OperatorRole; readonly methods: readonly string[] }>(),
    run: ({ actor, role, methods }) => {
      const allowed = [...methods].filter(([name, entry]) => refuseBelow(entry.role, role, name) === null);
      return { ok: true, value: { ...whoAsked(actor), role, methods: allowed.map(([name]) => name) } };
    },
  }),
  /** Opens a bidirectional stream of live updates for `seedling-ctl page`, one JSON object per line. */
  '/server/feed': method({
    role: 'read',
    result: result<Empty>(),
    run: async (call) => {
      if (call.openFeed === undefined) return refuse('requirements_invalid', 'no feed can be opened here');
      const opened = await call.openFeed();
      return opened.ok ? { ok: true, value: {} } : opened;
    },
  }),
  // i[impl server.audit]
  /** The audit log, newest first. For the next page, give the last line's `id` as `before`. */
  '/server/audit': method({
    role: 'read',
    params: () =>
      z.strictObject({
        limit: countSchema(1, auditLinesMax).optional(),
        before: countSchema(0, Number.MAX_SAFE_INTEGER).optional(),
      }),
    result: result<readonly AuditLine[]>(),
    run: (call, { limit = auditLinesDefault, before }) => ({
      ok: true,
      value: call.node.store.audit(limit, before).map((entry) => {
        const { id, at, actor, method } = entry;
        return { id, at, ...whoAsked(actor), method, summary: auditSummaryFor(call.role, entry) };
      }),
    }),
  }),
  // i[impl server.debug]
  /**
   * The node's internal state for a bug report, with its configuration and the waiting requests of other
   * operators.
   */
  '/server/debug': method({
    role: 'admin',
    storesNothing: true,
    params: () => z.strictObject({ seconds: countSchema(0, debugSecondsMax).default(2) }),
    result: result<DebugReport>(),
    run: async (call, { seconds }) => ({
      ok: true,
      value: (await call.debug(seconds)) as DebugReport,
    }),
  }),
  // i[impl server.reload]
  /** Reads the config file and the apps directory again. */
  '/server/reload': method({
    role: 'admin',
    storesNothing: true,
    result: result<Reloaded>(),
    run: async (call) => {
      const outcome = await call.reload();
      if (outcome.ok) recordAudit(call, '/server/reload', 'read the configuration again');
      return outcome as Result<Reloaded, Refusal>;
    },
  }),
  // i[impl events.subscribe] i[impl events.position]
  /** Opens a stream of the events after the id `since`. An empty id asks for all stored events. */
  '/events/subscribe': method({
    role: 'read',
    params: () =>
      z.strictObject({
        /** The id after which the events begin. An empty id asks for all stored events. */
        since: z
          .string()
          .regex(/^[0-9A-Za-z_-]{0,64}$/, 'must be the id of an event')
          .optional(),
        /** When false, the stream ends after the stored events. */
        follow: z.boolean().optional(),
      }),
    result: result<{ readonly since: string }>(),
    run: (call, { since, follow }) => {
      const start = since ?? call.node.system.events.newest;
      return call.streamEvents({ since: start, follow: follow !== false })
        ? { ok: true, value: { since: start } }
        : refusalOf('follows-events');
    },
  }),
};

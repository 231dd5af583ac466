/**
 * The protocol `bes.enrol/1`, for machines that are no members yet: one connection, one request, one answer. While a token opens the
 * gate any key may connect, and the secret of a token decides.
 */
import * as z from 'zod';
import {
  closeCodes,
  encodeInvite,
  isHex,
  parseStrictJson,
  printable,
  shortFingerprint,
} from '../../protocol/index.ts';
import type { Json, Refusal, Verdict } from '../../protocol/types.ts';
import type { Connection, Endpoint, Registration, Stream } from '../../transport/types.ts';
import { openBody } from '../body.ts';
import { refuse } from '../errors.ts';
import type { Timers } from '../timers.ts';
import type { Admission, EnrolmentDesk } from './desk.ts';
import { enrolmentLimits } from './limits.ts';

export const enrolmentAlpn = 'bes.enrol/1';
export const enrolMethod = '/enrol';
export const machineIdBytes = 16;

const shut = { code: closeCodes.unauthorised, reason: 'this node has no valid enrolment token' };

export interface EnrolmentServerOptions {
  readonly endpoint: Endpoint;
  readonly desk: EnrolmentDesk;
  readonly timers: Timers;
  reportFault(method: string, error: unknown): void;
}

export interface EnrolmentServer {
  /** Called after the operator created or withdrew a token. Closes the connections of strangers when the gate has shut. */
  open(): void;
  close(): void;
}

const requestSchema = z.object({
  method: z.literal(enrolMethod),
  params: z.object({
    secret: z.string().refine((text) => isHex(text, 32)),
    host: z.string(),
    machine: z
      .string()
      .refine((text) => isHex(text, machineIdBytes))
      .optional(),
  }),
});

// g[impl enrolment.protocol] g[impl enrolment.guesses]
export function serveEnrolment(options: EnrolmentServerOptions): EnrolmentServer {
  const { endpoint, desk } = options;
  let registration: Registration | null = null;
  const server: EnrolmentServer = {
    open: () => {
      registration ??= endpoint.register({
        alpn: enrolmentAlpn,
        trust: (fingerprint) => (desk.admits(fingerprint) ? null : shut),
        accept: (connection) => serveMachine(options, connection),
        connectionsMax: enrolmentLimits.connectionsMax,
        connectionsPerFingerprintMax: enrolmentLimits.connectionsPerKeyMax,
        streamsPerConnectionMax: 1,
      });
      registration.recheck();
    },
    close: () => {
      desk.close();
      registration?.unregister();
      registration = null;
    },
  };
  if (desk.hasTokens) server.open();
  return server;
}

function serveMachine(options: EnrolmentServerOptions, connection: Connection): void {
  const { timers, reportFault } = options;
  const { requestDeadlineMs, connectionMsMax } = enrolmentLimits;
  const silent = timers.setTimeout(
    () => connection.close(closeCodes.protocolError, 'no request came'),
    requestDeadlineMs,
  );
  const overdue = timers.setTimeout(
    () => connection.close(closeCodes.ok, 'the time is over'),
    connectionMsMax,
  );
  let isServed = false;
  connection.onClosed(() => {
    timers.clearTimeout(silent);
    timers.clearTimeout(overdue);
  });
  connection.onStream((stream) => {
    timers.clearTimeout(silent);
    // One guess for each handshake.
    if (isServed || stream.kind !== 'bidirectional') {
      connection.close(closeCodes.protocolError, 'one request a connection');
      return;
    }
    isServed = true;
    serveRequest(options, connection.fingerprint, stream).catch((error: unknown) => {
      reportFault(enrolMethod, error);
      connection.close(closeCodes.aborted, 'the leader could not do this: its log says why');
    });
  });
}

async function serveRequest(
  { desk, timers }: EnrolmentServerOptions,
  fingerprint: string,
  stream: Stream,
): Promise<void> {
  const { requestBytesMax: bytesMax, requestDeadlineMs: deadlineMs, answerDeadlineMs } = enrolmentLimits;
  const body = openBody(stream, { bytesMax, deadlineMs, timers });
  const received = await body.received;
  if (!received.ok && received.reason === 'aborted') return;
  const outcome = received.ok ? await answerTo(desk, received.value, fingerprint) : malformed;
  const text = JSON.stringify(outcome.ok ? { result: outcome.value } : { error: outcome.reason });
  await body.send(new TextEncoder().encode(text), answerDeadlineMs);
}

async function answerTo(
  desk: EnrolmentDesk,
  bytes: Uint8Array,
  fingerprint: string,
): Promise<Verdict<Json, Refusal>> {
  const json = parseStrictJson(bytes);
  const request = json.ok ? requestSchema.safeParse(json.value) : null;
  if (request?.success !== true) return malformed;
  const { secret, host, machine } = request.data.params;
  const name = printable(host, enrolmentLimits.hostCharactersMax) || shortFingerprint(fingerprint);
  const admitted = await new Promise<Verdict<Admission, Refusal>>((answer) =>
    desk.enrol(secret, { fingerprint, host: name, machineId: machine }, answer),
  );
  if (!admitted.ok) return admitted;
  const { label, invite } = admitted.value;
  return { ok: true, value: { label, invite: encodeInvite(invite) } };
}

const malformed = refuse('invalid_request', 'this is no request for enrolment');

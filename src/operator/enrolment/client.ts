/** The new machine's side of enrolment: shows the secret to the leader that the token names, and gets an invite. */
import * as z from 'zod';
import { decodeInvite, type EnrolmentToken, type Invite, invitersOf } from '../../protocol/index.ts';
import type { Refusal, Verdict } from '../../protocol/types.ts';
import { protocolNotOffered } from '../../transport/index.ts';
import type { Endpoint } from '../../transport/types.ts';
import { connectOver } from '../client.ts';
import { OperatorError } from '../operator-error.ts';
import { enrolMethod, enrolmentAlpn } from './server.ts';

export interface Enrolled {
  readonly label: string;
  readonly invite: Invite;
}

export type EnrolmentFailure =
  /** The leader's answer: asking again changes nothing. */
  | { readonly kind: 'refused'; readonly message: string }
  /** The trust gate refused this machine: the leader has no valid token. */
  | { readonly kind: 'shut'; readonly message: string }
  /** No address answered, or the leader cannot enrol machines now. */
  | { readonly kind: 'later'; readonly message: string };

export interface AskOptions {
  readonly endpoint: Endpoint;
  readonly token: EnrolmentToken;
  /** What this machine calls itself. */
  readonly host: string;
  /** The id that tells this machine from a copy of it, 32 hex digits. Called only when a request is about to leave. */
  readonly machineId?: () => string;
}

const answerSchema = z.object({ label: z.string(), invite: z.string() });

const gateIsShut = {
  ok: false,
  reason: {
    kind: 'shut',
    message:
      'the leader has no valid token: this one was withdrawn or has ended. Run `seedling-ctl grove token create` on the leader, and start this node with the new token',
  },
} as const;

// g[impl enrolment.pinned]
/** Tries the leader's addresses one after the other. Rejects only when `machineId` throws. */
export async function askToEnrol(options: AskOptions): Promise<Verdict<Enrolled, EnrolmentFailure>> {
  const { invite } = options.token;
  const failures: string[] = [];
  for (const { address, fingerprint } of invitersOf(invite)) {
    if (fingerprint !== invite.leader_fp) continue;
    try {
      const answer = await askAt(address, options);
      if (answer.ok) return answer;
      const { code, message } = answer.reason;
      return { ok: false, reason: { kind: code === 'unauthorized' ? 'refused' : 'later', message } };
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      if (error.failure === 'unauthorized') return gateIsShut;
      if (error.message.includes(protocolNotOffered) && (await isLeaderAt(address, options)))
        return gateIsShut;
      failures.push(error.message);
    }
  }
  return { ok: false, reason: { kind: 'later', message: failures.join('; ') } };
}

/** A node without tokens ends the handshake before it proves its key, and another node may have taken the leader's address. */
async function isLeaderAt(address: string, { endpoint, token }: AskOptions): Promise<boolean> {
  try {
    (await connectOver({ endpoint, address, fingerprint: token.invite.leader_fp })).close();
    return true;
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    return error.failure === 'unauthorized';
  }
}

/** Throws `OperatorError` when there is no answer. The secret is sent only after the leader proved its key. */
async function askAt(
  address: string,
  { endpoint, token, host, machineId }: AskOptions,
): Promise<Verdict<Enrolled, Refusal>> {
  const { leader_fp: fingerprint, grove_id } = token.invite;
  const client = await connectOver({ endpoint, address, fingerprint, alpn: enrolmentAlpn });
  try {
    const machine = machineId === undefined ? {} : { machine: machineId() };
    const answer = await client.request(enrolMethod, { secret: token.secret, host, ...machine });
    if (!answer.ok) return answer;
    const read = answerSchema.safeParse(answer.value);
    const invite = read.success ? decodeInvite(read.data.invite) : null;
    if (!read.success || invite?.ok !== true || invite.value.grove_id !== grove_id)
      throw new OperatorError('bad_answer', `${address} answered with no invite to the token's grove`);
    return { ok: true, value: { label: read.data.label, invite: invite.value } };
  } finally {
    client.close();
  }
}

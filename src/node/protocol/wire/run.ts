/**
 * The messages of `seedling-ctl run`, which runs a command on a member. Each is either a request from the
 * leader or the member's answer, and travels along a route that the leader chooses. A request and its answer
 * make up one turn. The real endpoints are `seedling-ctl` and the helper program that runs as root on the
 * member. The nodes only forward the messages.
 */
import { fingerprintOfKey, isPublicKey } from '../crypto/keys.ts';
import {
  type PayloadSigner,
  type PayloadVerifier,
  signatureDomains,
  signedBytes,
} from '../crypto/signing.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { isHex } from '../encoding/hex.ts';
import { isUuid } from '../encoding/ids.ts';
import { isCount } from '../encoding/strict-json.ts';
import type { JsonObject } from '../types.ts';
import { isRoute } from './diagnosis.ts';

/** A node waits this long for the answer to a request of `seedling-ctl run`, and then forgets the request. */
export const runAnswerMsMax = 60_000;
/**
 * The size limit of a message's body. It holds 64 KiB of data, plus a header and the overhead of encryption,
 * in base64.
 */
export const runBodyCharactersMax = 88_064;
export const runLineBytesMax = runBodyCharactersMax + 2_048;
/**
 * The exchange for one `seedling-ctl run` consists of numbered turns, and a turn is one request and its
 * answer. These turns have a fixed meaning:
 * - `route` tests whether the member answers.
 * - `challenge` fetches a one-time key from the member.
 * - `order` carries the command. The turns after it carry the command's input and output.
 * - `stop` stops the command.
 */
export const runTurns = { route: 0, challenge: 1, order: 2, stop: 0xff_ff_ff_ff } as const;

export interface RunMessage {
  readonly type: 'run';
  readonly step: 'ask' | 'answer' | 'refusal';
  readonly id: string;
  readonly turn: number;
  /** The fingerprints of the nodes on the route, from the leader to the member. */
  readonly route: readonly string[];
  readonly body: string;
  /** The public key of the signer: the first or last node of the route. */
  readonly key: string;
  readonly signature: string;
}
export type RunTurn = Pick<RunMessage, 'id' | 'turn' | 'route'>;

// g[impl message.run]
/**
 * Parses a `run` message. Returns null if a field is invalid, and `unknown` if its `step` is one that only a
 * later release knows.
 */
export function readRun(value: JsonObject): RunMessage | 'unknown' | null {
  const { step, id, turn, route, body, key, signature } = value;
  if (step !== 'ask' && step !== 'answer' && step !== 'refusal') return 'unknown';
  if (!isUuid(id) || !isCount(turn) || !isRoute(route)) return null;
  if (typeof body !== 'string' || !isPublicKey(key) || !isHex(signature, 64)) return null;
  return { type: 'run', step, id, turn, route, body, key, signature };
}

/** Returns the route in the direction in which this message travels, beginning with its author. */
export function pathOfRun({ step, route }: RunMessage): readonly string[] {
  return step === 'ask' ? route : route.toReversed();
}

export function keyOfTurn({ id, turn, route }: RunTurn): string {
  return `${id} ${turn} ${route.join()}`;
}

export function signRun(
  { id, turn, route }: RunTurn,
  step: RunMessage['step'],
  body: string,
  signer: PayloadSigner,
): RunMessage {
  const unsigned = { type: 'run', step, id, turn, route, body } as const;
  return { ...unsigned, key: signer.publicKey, signature: signer.sign(bytesOf(unsigned)) };
}

export function isRunByAuthor(message: RunMessage, verifier: Pick<PayloadVerifier, 'verify'>): boolean {
  const { key, signature } = message;
  return fingerprintOfKey(key) === pathOfRun(message)[0] && verifier.verify(signature, bytesOf(message), key);
}

/**
 * Returns the HPKE context with which the command of `seedling-ctl run` (the order) is encrypted. The leader
 * encrypts the command for the member, so that no hub on the route can read it.
 */
export function orderContext(turn: RunTurn) {
  return { info: utf8Bytes(`grove run 1 ${keyOfTurn(turn)}`) };
}

function bytesOf(message: Omit<RunMessage, 'key' | 'signature'>): Uint8Array {
  return signedBytes(
    signatureDomains.run,
    utf8Bytes(`${keyOfTurn(message)} ${message.step} ${message.body}`),
  );
}

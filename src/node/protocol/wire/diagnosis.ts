/**
 * The messages by which the leader gets the output of an app's `diagnose` command from one member.
 *
 * The messages may pass through hubs, which must not be able to read the output, forge it, or trigger the
 * command. So four signed messages travel along a route that the leader chooses. The leader sends `open`, the
 * member replies with a `challenge`, the leader sends `run` with that challenge, and the member returns the
 * encrypted `answer`. The challenge prevents replay without a clock or stored state. It also shows quickly
 * whether the member can be reached.
 */

import { openSealed, type Recipient, type Sealing, sealFor } from '../crypto/hpke.ts';
import { fingerprintOfKey, isPublicKey } from '../crypto/keys.ts';
import {
  type PayloadSigner,
  type PayloadVerifier,
  signatureDomains,
  signedBytes,
} from '../crypto/signing.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { isHex } from '../encoding/hex.ts';
import { isFingerprint, isUuid } from '../encoding/ids.ts';
import { printable } from '../encoding/printable.ts';
import { isCount, isObject, parseStrictJson } from '../encoding/strict-json.ts';
import { isName } from '../payload/names.ts';
import { shortOutput } from '../reports/short-output.ts';
import type { Json, JsonObject, Result } from '../types.ts';

export const diagnosisBytesMax = 16_384;
/**
 * The size limit of a `diagnosis` message. It has room for the encrypted output in base64, an error text, and
 * the longest route.
 */
export const diagnosisLineBytesMax = 32_768;
export const diagnosisRouteMax = 16;
const failureCharactersMax = 512;
const challengeCharactersMax = 64;
/**
 * The upper limit for the time-out of an app's `diagnose` command. A longer time-out is cut to this, because
 * an operator is waiting for the output.
 */
export const diagnoseTimeoutMsMax = 60_000;

/**
 * A diagnosis request with this name instead of an app's name asks about the node itself. The name has the
 * form of an app's name, because the message's parser would refuse anything else.
 */
export const nodeItself = 'grove-diagnosis-of-the-node-itself';

/**
 * A diagnosis request with this name instead of an app's name is a ping, and runs no command. The member only
 * replies with a signed `challenge` message. That reply proves that the member is running, and accepts this
 * node as its leader.
 */
export const signOfLife = 'grove-sign-of-life-of-the-node';

export const diagnosisSteps = ['open', 'challenge', 'run', 'answer'] as const;

/** The fields that are the same in all four messages of one diagnosis. */
export interface DiagnosisSubject {
  readonly id: string;
  readonly app: string;
  /** The fingerprints of the nodes on the route, from the leader to the member. */
  readonly route: readonly string[];
}

export interface DiagnosisMessage extends DiagnosisSubject {
  readonly type: 'diagnosis';
  readonly step: (typeof diagnosisSteps)[number];
  /**
   * The content depends on the step. It is empty in `open`. In `challenge` and `run` it is the member's
   * random challenge, and in `answer` it is the encrypted result.
   */
  readonly body: string;
  /** The public key of the signer: the first or last node of the route. */
  readonly key: string;
  readonly signature: string;
}

export type Diagnosis = {
  /** Standard output and error, with secrets hidden. It may contain control characters. */
  readonly output: string;
  /** The output was truncated to its last 16 KiB. */
  readonly is_cut: boolean;
  /** Null for a command that did not start, or was killed. */
  readonly exit_code: number | null;
  /** How the command failed, such as `diagnose exited with 3`, or null after exit code 0. */
  readonly failure: string | null;
};

const refusals = ['no-app', 'no-command', 'running', 'too-often', 'unreadable'] as const;
/** The reasons for which a member refuses to run a diagnosis. */
export type DiagnosisRefusal = (typeof refusals)[number];
export type DiagnosisResult = Result<Diagnosis, DiagnosisRefusal>;
/**
 * How a diagnosis ends for the leader. `silent` means that the member did not reply to the leader's first
 * message. `lost` means that the member replied, but no readable result followed. `busy` means that the
 * leader has too many diagnoses running, or is stopping.
 */
export type DiagnosisOutcome = Result<Diagnosis, DiagnosisRefusal | 'silent' | 'lost' | 'busy'>;

// g[impl message.diagnosis]
/**
 * Parses a `diagnosis` message. Returns null if a field is invalid, and `unknown` if its `step` is one that
 * only a later release knows.
 */
export function readDiagnosis(value: JsonObject): DiagnosisMessage | 'unknown' | null {
  const { id, app, route, body, key, signature } = value;
  const step = diagnosisSteps.find((known) => known === value.step);
  if (step === undefined) return 'unknown';
  if (!isUuid(id) || !isName(app) || !isRoute(route)) return null;
  if (typeof body !== 'string' || (step !== 'answer' && body.length > challengeCharactersMax)) return null;
  if (!isPublicKey(key) || !isHex(signature, 64)) return null;
  return { type: 'diagnosis', step, id, app, route, body, key, signature };
}

export function isRoute(route: Json | undefined): route is string[] {
  if (!Array.isArray(route) || route.length > diagnosisRouteMax) return false;
  return route.every(isFingerprint) && new Set(route).size === route.length;
}

/** Returns the route in the direction in which this message travels, beginning with its author. */
export function pathOfStep({ step, route }: DiagnosisMessage): readonly string[] {
  return step === 'open' || step === 'run' ? route : route.toReversed();
}

export function signDiagnosis(
  { id, app, route }: DiagnosisSubject,
  step: DiagnosisMessage['step'],
  body: string,
  signer: PayloadSigner,
): DiagnosisMessage {
  const unsigned = { type: 'diagnosis', step, id, app, route, body } as const;
  return { ...unsigned, key: signer.publicKey, signature: signer.sign(bytesOf(unsigned)) };
}

export function isSignedByAuthor(message: DiagnosisMessage, verifier: PayloadVerifier): boolean {
  const { key, signature } = message;
  return (
    fingerprintOfKey(key) === pathOfStep(message)[0] && verifier.verify(signature, bytesOf(message), key)
  );
}

/** Returns a string that identifies one diagnosis. It is the same for all four of its messages. */
export function exchangeKey({ id, app, route }: DiagnosisSubject): string {
  return `${id} ${app} ${route.join()}`;
}

function bytesOf(message: Omit<DiagnosisMessage, 'key' | 'signature'>): Uint8Array {
  return signedBytes(
    signatureDomains.diagnosis,
    utf8Bytes(`${exchangeKey(message)} ${message.step} ${message.body}`),
  );
}

export const failedRunTitle = '== the failed run';

// g[impl diagnose.failed-run]
/**
 * Appends `output`, the output of the command that made an app fail, to the text of the app's diagnosis. Does
 * nothing if the diagnosis already contains that output.
 */
export function withFailedRun(diagnosis: string, output: string): string {
  const printed = output.trim();
  return diagnosis.includes(printed)
    ? diagnosis
    : `${diagnosis.trimEnd()}\n${failedRunTitle}\n${printed}\n`.trimStart();
}

/**
 * Truncates the output and the error text to their limits. The caller must hide secrets first, because a
 * secret that is cut in half would no longer be recognised.
 */
export function boundedDiagnosis({ output, is_cut, exit_code, failure }: Diagnosis): Diagnosis {
  return {
    output: shortOutput(output, diagnosisBytesMax),
    is_cut: is_cut || utf8Bytes(output).length > diagnosisBytesMax,
    exit_code,
    failure: failure && printable(failure, failureCharactersMax),
  };
}

// g[impl diagnose.sealed]
/**
 * Encrypts a diagnosis result for the leader. The plain text is one line of JSON, followed by the command's
 * raw output. The output is kept out of the JSON because escaped control characters would take six times the
 * room.
 */
export function sealDiagnosis(
  result: DiagnosisResult,
  run: DiagnosisMessage,
  sealing: Sealing | Uint8Array,
): string {
  const { output, ...head } = result.ok ? result.value : { output: '', refusal: result.reason };
  const sealed = sealFor(run.key, utf8Bytes(`${JSON.stringify(head)}\n${output}`), contextOf(run), sealing);
  if (sealed === null) throw new Error("the leader's key is of small order");
  return sealed;
}

/** Decrypts and parses a member's answer to a diagnosis. Returns null if either step fails. */
export function openDiagnosis(answer: DiagnosisMessage, own: Recipient): DiagnosisResult | null {
  const plain = openSealed(answer.body, contextOf(answer), own);
  if (plain === null) return null;
  const headBytes = plain.indexOf(0x0a) + 1;
  const head = parseStrictJson(plain.subarray(0, headBytes));
  if (!head.ok || !isObject(head.value)) return null;
  const { refusal, is_cut, exit_code, failure } = head.value;
  const reason = refusals.find((known) => known === refusal);
  if (reason !== undefined) return { ok: false, reason };
  if (typeof is_cut !== 'boolean' || (exit_code !== null && !isCount(exit_code))) return null;
  if (failure !== null && typeof failure !== 'string') return null;
  const output = new TextDecoder().decode(plain.subarray(headBytes));
  return { ok: true, value: boundedDiagnosis({ output, is_cut, exit_code, failure }) };
}

function contextOf(subject: DiagnosisSubject) {
  return { info: utf8Bytes(`grove diagnosis 1 ${exchangeKey(subject)}`) };
}

/** Signs and verifies definitions with `ssh-keygen -Y`, so that agents and hardware tokens work as they do for git. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { isCode } from '../files/index.ts';
import {
  printable,
  readSignedApp,
  type SignedApp,
  type SignerKey,
  signedAppNamespace,
  type Verdict,
} from '../protocol/index.ts';
import { type Environment, scrubEnvironment } from './scrubbed-environment.ts';

const verifyTimeoutMs = 30_000;
/** A person may have to type a passphrase or touch a token. */
const signTimeoutMs = 300_000;
const complaintCharactersMax = 600;

export interface SignatureRefusal {
  /** `cannot-verify` is a fault of this machine, and says nothing about the signature. */
  readonly code: 'no-signers' | 'untrusted-key' | 'bad-signature' | 'cannot-verify';
  /** Ends a sentence that begins with the name of the param or file. */
  readonly message: string;
}

/**
 * Checks that one of `signers` signed the value. With `any`, it checks only that the text is unchanged since it was
 * signed, for a laptop or a leader, which do not know whom the members trust. Never throws.
 */
export async function verifySignedApp(
  value: string,
  signers: readonly SignerKey[] | 'any',
  environment: Environment,
): Promise<Verdict<SignedApp, SignatureRefusal>> {
  if (signers !== 'any' && signers.length === 0)
    return refuse('no-signers', 'cannot run: this machine trusts no signer');
  const read = readSignedApp(value);
  if (!read.ok) return refuse('bad-signature', read.reason);
  const { signer } = read.value;
  const trusted = signers === 'any' ? null : signers.find(({ fingerprint }) => fingerprint === signer);
  if (trusted === undefined)
    return refuse('untrusted-key', `is signed by ${signer}, which this machine does not trust`);
  try {
    const { ok, complaint } = await checkSignature(read.value, trusted, environment);
    return ok ? read : refuse('bad-signature', `does not match its signature (ssh-keygen: ${complaint})`);
  } catch (error) {
    return refuse('cannot-verify', `cannot be verified: ${(error as Error).message}`);
  }
}

/**
 * Returns `text`, which ends with a line end, followed by its signature. `keyFile` is a private key, or the public key
 * of one in the agent. Throws an `Error` that says what went wrong.
 */
export async function signAppText(text: string, keyFile: string, environment: Environment): Promise<string> {
  const whole = { ...environment, ...scrubEnvironment(environment) };
  const { ok, output, complaint } = await sshKeygen(['sign', '-f', keyFile], text, whole, signTimeoutMs);
  if (!ok) throw new Error(`ssh-keygen cannot sign with ${keyFile}: ${complaint}`);
  return text + output.replaceAll('\r\n', '\n');
}

/** `ssh-keygen` gets a list of its own, so a line with options in root's file can never count. */
async function checkSignature(
  { text, signature }: SignedApp,
  trusted: SignerKey | null,
  environment: Environment,
) {
  const directory = await mkdtemp(join(tmpdir(), 'seedling-signature-'));
  try {
    const [signatureFile, signersFile] = [join(directory, 'signature'), join(directory, 'signers')];
    await writeFile(signatureFile, signature);
    if (trusted !== null) await writeFile(signersFile, `signer ${trusted.key}\n`);
    const check = trusted === null ? ['check-novalidate'] : ['verify', '-f', signersFile, '-I', 'signer'];
    return await sshKeygen(
      [...check, '-s', signatureFile],
      text,
      scrubEnvironment(environment),
      verifyTimeoutMs,
    );
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function sshKeygen(words: readonly string[], input: string, env: Environment, timeout: number) {
  const child = spawn('ssh-keygen', ['-Y', ...words, '-n', signedAppNamespace, '-q'], {
    env,
    signal: AbortSignal.timeout(timeout),
  });
  // A program that fails early does not read its input. Its exit code and complaint report that failure.
  child.stdin.on('error', () => {}).end(input);
  try {
    const [[code, signal], output, errors] = await Promise.all([
      once(child, 'close'),
      readAll(child.stdout),
      readAll(child.stderr),
    ]);
    if (code === null) throw new Error(`it was ended by ${signal}`);
    const complaint = printable(errors.replace(/@{2,}|\s+/g, ' ').trim(), complaintCharactersMax);
    return { ok: code === 0, output, complaint };
  } catch (cause) {
    if (isCode(cause, 'ENOENT'))
      throw new Error('ssh-keygen is missing: install the package openssh-client', { cause });
    throw new Error(`ssh-keygen did not finish: ${(cause as Error).message}`, { cause });
  }
}

function refuse(code: SignatureRefusal['code'], message: string): Verdict<never, SignatureRefusal> {
  return { ok: false, reason: { code, message } };
}

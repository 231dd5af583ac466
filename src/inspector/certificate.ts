/**
 * Reads the certificate of the page and its key, and tries a TLS handshake with them before anybody needs it.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect, createSecureContext, type SecureContext, TLSSocket } from 'node:tls';
import { orElse, readTextFile } from '../support/files/index.ts';
import { InspectorError } from './inspector-error.ts';

const pemBytesMax = 1_048_576;

/** PEM. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** Two paths. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

/** Throws `InspectorError` for files that no browser could be served with. */
export async function readCertificate({ certificate, key }: CertificateFiles): Promise<Certificate> {
  const pem = { cert: readPem(certificate), key: readPem(key) };
  try {
    // OpenSSL takes a certificate and a key of different kinds, and refuses them at the first handshake.
    await shakeHands(createSecureContext(pem));
  } catch (cause) {
    const problem = certificateProblem({ path: certificate, text: pem.cert }, { path: key, text: pem.key });
    const message = problem ?? `${certificate} and ${key} cannot be used: ${reasonOf(cause)}`;
    throw new InspectorError(`the inspector's TLS: ${message}`, { cause });
  }
  return pem;
}

/**
 * When the first certificate of a file is over; null while it is valid. Browsers warn, and a person may go
 * on.
 */
export function expiredAt({ cert }: Certificate, nowMs: number): string | null {
  const { validTo } = new X509Certificate(cert);
  return Date.parse(validTo) < nowMs ? validTo : null;
}

/** Server and client of this TLS handshake run in this process without a socket. */
async function shakeHands(secureContext: SecureContext): Promise<void> {
  const [near, far] = duplexPair();
  const server = new TLSSocket(near, { isServer: true, secureContext });
  // What the server shows is not judged here: it may be for any name, and signed by anybody.
  const client = connect({ socket: far, rejectUnauthorized: false });
  try {
    await new Promise<void>((resolve, reject) => {
      client.once('secureConnect', resolve);
      // The server's error contains the reason; the client's error does not.
      client.on('error', () => {});
      server.on('error', reject);
    });
  } finally {
    client.destroy();
    server.destroy();
  }
}

/** OpenSSL's own words are the last part of its message. */
function reasonOf(cause: unknown): string {
  const { reason, message } = cause as Error & { readonly reason?: string };
  return reason ?? message;
}

function readPem(path: string): string {
  let text: string;
  try {
    text = readTextFile(path, pemBytesMax);
  } catch (cause) {
    throw new InspectorError(`the inspector's TLS needs a file in PEM: ${(cause as Error).message}`, {
      cause,
    });
  }
  if (text.includes('-----BEGIN ')) return text;
  throw new InspectorError(
    `the inspector's TLS needs a file in PEM, and ${path} has no line -----BEGIN …-----`,
  );
}

interface PemFile {
  readonly path: string;
  readonly text: string;
}

/**
 * Why a certificate and a key cannot be used together, in words for whoever chose the files.
 * Null when the two go together. Texts in PEM.
 */
export function certificateProblem(certificate: PemFile, key: PemFile): string | null {
  const isExchanged = !holdsKey(key.text) && holdsKey(certificate.text);
  if (isExchanged) return `${certificate.path} holds a key and ${key.path} none: exchange the two`;
  if (!holdsKey(key.text)) return `${key.path} holds no private key: ${nameKey}`;
  if (/ENCRYPTED/.test(key.text))
    return `the key in ${key.path} is locked with a passphrase: unlock it with \`openssl pkey -in FILE -out NEW\``;
  // The errors of OpenSSL name its own functions, which helps nobody.
  const privateKey = orElse(() => createPrivateKey(key.text), null);
  if (privateKey === null) return `the key in ${key.path} ${damaged}`;
  if (!/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/.test(certificate.text))
    return `${certificate.path} holds no certificate: name its file with --inspect-tls-cert`;
  const leaf = orElse(() => new X509Certificate(certificate.text), null);
  if (leaf === null) return `the certificate in ${certificate.path} ${damaged}`;
  return orElse(() => leaf.checkPrivateKey(privateKey), false)
    ? null
    : `the key in ${key.path} belongs to another certificate than ${certificate.path}: ${nameKey}`;
}

const nameKey = "name the certificate's own key with --inspect-tls-key";

const damaged =
  'is cut off or was changed: its lines have to be as they were made, from -----BEGIN to END-----, without blanks before them';

function holdsKey(text: string): boolean {
  return /-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text);
}

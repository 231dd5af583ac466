/** Creates foreign keys and certificates with the openssl program. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export function opensslCredentials(...keyOptions: string[]): { key: string; certificate: string } {
  const directory = mkdtempSync(join(tmpdir(), 'grove-tls-'));
  const [key, certificate] = [join(directory, 'key.pem'), join(directory, 'certificate.pem')];
  const request = ['req', '-x509', '-nodes', '-subj', '/CN=x', '-days', '1', '-keyout', key];
  execFileSync('openssl', [...request, '-out', certificate, ...keyOptions], { stdio: 'ignore' });
  const credentials = { key: readFileSync(key, 'utf8'), certificate: readFileSync(certificate, 'utf8') };
  rmSync(directory, { recursive: true });
  return credentials;
}

/**
 * The reference fleet, by which capacity is measured: ten signed recipes and five shared secrets, and for
 * each site three own values and one own secret. Benchmarks, tests and scenarios publish these changes, so
 * that their figures are about the same grove.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../node/operator/index.ts';
import type { Signer } from '../node/ports/index.ts';
import { type Param, paramOfApp, type SettingsChange, signedAppNamespace } from '../node/protocol/index.ts';

/** A change with the values of its secrets, as a node's `execute` and `request` take them. */
export interface FleetChange {
  readonly change: SettingsChange;
  readonly secretValues: readonly string[];
}

type AppSigner = Pick<Signer, 'publicKey' | 'sign'>;

/**
 * The files in docs/recipes, by the names of their apps. None has a source, so the figures are those of a
 * grove without files.
 */
const recipes = {
  backup: 'backup',
  chrony: 'chrony',
  firewall: 'nftables',
  nginx: 'nginx',
  postgresql: 'postgresql',
  reporter: 'environment-file',
  'ssh-keys': 'ssh-keys',
  'static-address': 'static-address',
  users: 'users',
  wireguard: 'wireguard',
};

export const referenceApps: readonly string[] = Object.keys(recipes);

const sharedSecrets = ['backup-password', 'database-password', 'mail-password', 'report-token', 'wifi-key'];

/** What all sites share. No machine runs the recipes unless it trusts `signer`. */
export function sharedSettings(signer: AppSigner): FleetChange {
  const set = Object.entries(recipes).map(([app, file]): Param => {
    const text = readFileSync(join(packageRoot(), 'docs/recipes', `${file}.yaml`), 'utf8');
    return { name: paramOfApp(app), kind: 'app', value: text + sshSignature(text, signer) };
  });
  const secrets = sharedSecrets.map((name) => ({ name, kind: 'password' as const, for: null }));
  return { change: { kind: 'settings', set, secrets }, secretValues: sharedSecrets.map(secretOf) };
}

/**
 * The own values and secrets of the members with these fingerprints, which are the sites `firstNumber` and
 * onwards.
 */
export function siteSettings(fingerprints: readonly string[], firstNumber: number): FleetChange {
  const set = fingerprints.flatMap((on, index) => {
    const number = firstNumber + index;
    const subnet = `${Math.floor(number / 250)}.${(number % 250) + 1}`;
    const values = {
      'lan-address': `10.${subnet}.2/24`,
      'site-name': `site-${number}.example.org`,
      'vpn-address': `10.200.${subnet}/16`,
    };
    return Object.entries(values).map(([name, value]) => ({ name, kind: 'text' as const, value, on }));
  });
  const secrets = fingerprints.map((on) => ({ name: 'vpn-key', kind: 'password' as const, on }));
  return { change: { kind: 'settings', set, secrets }, secretValues: fingerprints.map(secretOf) };
}

/**
 * The value of a shared secret by its name, or of a site's own by its fingerprint. It has the form of a
 * WireGuard key.
 */
export function secretOf(owner: string): string {
  return createHash('sha256').update(owner).digest('base64');
}

/** What `ssh-keygen -Y sign` writes for an Ed25519 key. */
function sshSignature(text: string, signer: AppSigner): string {
  const magic = Buffer.from('SSHSIG');
  const scope = sshEncoded(signedAppNamespace, '', 'sha512');
  const digest = sshEncoded(createHash('sha512').update(text).digest());
  const typed = (hex: string) => sshEncoded(sshEncoded('ssh-ed25519', Buffer.from(hex, 'hex')));
  const signature = signer.sign(Buffer.concat([magic, scope, digest]));
  const blob = Buffer.concat([magic, uint32(1), typed(signer.publicKey), scope, typed(signature)]);
  const lines = blob.toString('base64').replace(/.{1,70}/g, '$&\n');
  return `-----BEGIN SSH SIGNATURE-----\n${lines}-----END SSH SIGNATURE-----\n`;
}

function sshEncoded(...strings: readonly (string | Buffer)[]): Buffer {
  return Buffer.concat(strings.flatMap((part) => [uint32(Buffer.byteLength(part)), Buffer.from(part)]));
}

function uint32(number: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(number);
  return bytes;
}

/**
 * The libraries that a node may sign with. Nodes of one grove use different ones, so tests hold both to the
 * same results.
 */
import { loadLibsodium } from '../../../src/node/keys/index.ts';
import { openssl } from '../../../src/node/keys/openssl.ts';

const libsodium = loadLibsodium();

/** libsodium is optional. `test/processes/signatures.test.ts` fails on a machine that cannot load it. */
export const ed25519Libraries = [
  { name: 'OpenSSL', library: openssl },
  ...(libsodium.ok ? [{ name: 'libsodium', library: libsodium.value }] : []),
];

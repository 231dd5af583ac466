/** Signing and verifying with native libraries. */
export { loadLibsodium } from './libsodium.ts';
export { createNodeSigner, createVerifier, type KeyPair } from './node-signer.ts';

/** Signing and verifying with native libraries. */
export { loadLibsodium } from './libsodium.ts';
export { createNodeSigner, createVerifier } from './node-signer.ts';

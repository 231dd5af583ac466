/** Connects nodes: the node's identity, the shared endpoint, and gossip links. */

export { createNodeSigner, createVerifier, loadLibsodium } from '../keys/index.ts';
export { ByteQueue } from './byte-queue.ts';
export { dialableAddresses } from './dialable-addresses.ts';
export { createEndpoint, type EndpointOptions, listenMax } from './endpoint.ts';
export {
  createGroveLinks,
  type GroveLinks,
  type GroveLinksOptions,
  groveAlpn,
} from './grove-links.ts';
export {
  createEphemeralIdentity,
  DamagedKeyError,
  fingerprintFileName,
  hasIdentity,
  type Identity,
  IdentityError,
  identityOfKey,
  keyFileName,
  loadIdentity,
  loadIdentityFile,
} from './identity.ts';
export { type TransportLimits, transportLimits } from './limits.ts';
export { silentLog } from './log.ts';
export { commandTimeouts } from './named-dial.ts';
export { LinePacker } from './packed-lines.ts';
export { learnFingerprint } from './probe.ts';
export { dropsLongPackets } from './tcp/probe-path.ts';
export { decodePercent, parseProxy, proxyRule } from './tcp/proxy-tunnel.ts';
export { systemTimers, type TransportTimers } from './timers.ts';
export type * from './types.ts';

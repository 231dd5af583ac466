/**
 * The configuration of quiche: mutual TLS that checks only the signature, finite flow-control windows, and no
 * connection migration.
 */
import type { Identity } from '../identity.ts';
import type { TransportLimits } from '../limits.ts';
import { type NativeConfig, quiche } from './native.ts';

/** The largest payload a UDP datagram can carry. */
const datagramBytesAcceptedMax = 65_527;

/**
 * The configuration for accepted connections. Protocols and their stream limits are filled in as they
 * register.
 */
export function serverConfig(identity: Identity, limits: TransportLimits): NativeConfig {
  const config = commonConfig(identity, limits);
  config.setInitialMaxStreamsUni(limits.clientUnidirectionalStreamsMax);
  return config;
}

/** The configuration for dials that offer one protocol. */
export function clientConfig(identity: Identity, limits: TransportLimits, alpn: string): NativeConfig {
  const config = commonConfig(identity, limits);
  config.setApplicationProtos([alpn]);
  config.setInitialMaxStreamsBidi(limits.serverStreamsMax);
  config.setInitialMaxStreamsUni(limits.serverStreamsMax);
  return config;
}

// t[impl tls.mutual]
function commonConfig(identity: Identity, limits: TransportLimits): NativeConfig {
  const key = Buffer.from(identity.privateKey.export({ format: 'pem', type: 'pkcs8' }));
  const certificate = Buffer.from(identity.certificate);
  // Both sides must show a certificate, but its chain, name and dates are not checked. The fingerprint of its
  // key is judged after the handshake. Only Ed25519 signatures are accepted.
  const config = quiche.Config.withBoringSslCtx(true, true, null, [key], [certificate], 'ed25519');
  // t[impl idle.timeout]
  config.setMaxIdleTimeout(limits.idleTimeoutMs);
  config.setInitialMaxData(limits.connectionWindowBytes);
  config.setInitialMaxStreamDataBidiLocal(limits.streamWindowBytes);
  config.setInitialMaxStreamDataBidiRemote(limits.streamWindowBytes);
  config.setInitialMaxStreamDataUni(limits.streamWindowBytes);
  config.setMaxConnectionWindow(limits.connectionWindowBytesMax);
  config.setMaxStreamWindow(limits.streamWindowBytesMax);
  // t[impl flow.datagrams]
  config.setMaxSendUdpPayloadSize(limits.datagramBytesMax);
  config.setMaxRecvUdpPayloadSize(datagramBytesAcceptedMax);
  config.setDisableActiveMigration(true);
  // t[impl flow.congestion]
  // Use BBR for congestion control. It reacts to the measured delivery rate and not to loss, and random loss
  // on a mobile line is no sign of congestion.
  config.setCcAlgorithmName('bbr');
  // Datagrams leave when they are made: there is no timer fine enough to pace them.
  config.enablePacing(false);
  return config;
}

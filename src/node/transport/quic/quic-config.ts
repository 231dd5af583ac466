/**
 * Configures quiche, the QUIC library. Both sides prove their keys with TLS, flow-control windows are finite,
 * and connection migration is off.
 */
import type { Identity } from '../identity.ts';
import type { TransportLimits } from '../limits.ts';
import { type NativeConfig, quiche } from './native.ts';

/** The largest payload a UDP datagram can carry. */
const datagramBytesAcceptedMax = 65_527;

/**
 * The configuration for inbound connections. The caller adds the names and the stream limit of the registered
 * protocols.
 */
export function serverConfig(identity: Identity, limits: TransportLimits): NativeConfig {
  const config = commonConfig(identity, limits);
  config.setInitialMaxStreamsUni(limits.clientUnidirectionalStreamsMax);
  return config;
}

/** The configuration for outbound connections that use the protocol `alpn`. */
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
  // Use BBR for congestion control, because it reacts to the measured delivery rate and not to packet loss.
  // On a mobile network, packets are often lost without any congestion.
  config.setCcAlgorithmName('bbr');
  // Send each datagram as soon as it is made, because Node's timers are too coarse for pacing.
  config.enablePacing(false);
  return config;
}

/**
 * The only file that imports the native binding of quiche, the QUIC library. All other code imports quiche
 * from here.
 */
import { quiche } from '@matrixai/quic/native/index.js';
import type { Config, Connection, Header, Host, RecvInfo } from '@matrixai/quic/native/types.js';

export { quiche };
export type NativeConnection = Connection;
export type NativeConfig = Config;
export type NativeHeader = Header;
export type NativeHost = Host;
export type NativeReceiveInfo = RecvInfo;

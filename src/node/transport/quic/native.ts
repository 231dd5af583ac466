/** The only file that imports the quiche binding. All other code uses the names that it exports. */
import { quiche } from '@matrixai/quic/native/index.js';
import type { Config, Connection, Header, Host, RecvInfo } from '@matrixai/quic/native/types.js';

export { quiche };
export type NativeConnection = Connection;
export type NativeConfig = Config;
export type NativeHeader = Header;
export type NativeHost = Host;
export type NativeReceiveInfo = RecvInfo;

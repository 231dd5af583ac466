/**
 * Creates TCP sockets whose packets are short enough for every path, in both directions. It calls the C
 * library, because Node has no function to set the size of segments.
 */
import { closeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import { orElse } from '../../../support/files/index.ts';

/**
 * The TCP segment size that fits into a packet of 576 bytes, which every IPv4 path carries (RFC 791). The
 * size is announced in TCP's handshake, so it also limits the segments that the peer sends.
 */
const segmentBytes = 536;

/** The values of Linux's constants for `socket` and `setsockopt`. */
const families = { 4: 2, 6: 10 };
const stream = 1;
const closeOnExec = 0x80000;
const levelTcp = 6;
const optionSegmentMax = 2;

/** Returns the descriptor of a new socket, or -1. */
type OpenSocket = (family: 4 | 6) => number;

let open: OpenSocket | null | undefined;

// t[impl carrier.short-segments]
/**
 * Returns an unconnected TCP socket with a small segment size. Returns null if the system cannot create one,
 * and the dial then uses an ordinary socket. That hides no error: if the system cannot create any socket at
 * all, the ordinary socket fails too, and the dial reports that failure.
 */
export function socketWithShortSegments(family: 4 | 6): Socket | null {
  if (open === undefined) open = load();
  const fd = open?.(family) ?? -1;
  return fd < 0 ? null : new Socket({ fd });
}

function load(): OpenSocket | null {
  if (process.platform !== 'linux') return null;
  // Return null if koffi, the package that calls the C library, has no build for this platform.
  return orElse(() => bind(createRequire(import.meta.url)('koffi') as typeof import('koffi')), null);
}

function bind(koffi: typeof import('koffi')): OpenSocket {
  const library = koffi.load(null);
  const socket = library.func('int socket(int family, int type, int protocol)');
  const setOption = library.func(
    'int setsockopt(int socket, int level, int name, const void *value, uint32_t size)',
  );
  const value = Int32Array.of(segmentBytes);
  return (family) => {
    const fd: number = socket(families[family], stream | closeOnExec, 0);
    if (fd < 0 || setOption(fd, levelTcp, optionSegmentMax, value, value.byteLength) === 0) return fd;
    closeSync(fd);
    return -1;
  };
}

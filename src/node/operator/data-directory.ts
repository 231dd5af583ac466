/** Finds the data directory of the local node and reads the files that a command line needs from it. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  fileReason,
  homeDirectory,
  inDataDirectory,
  ownInterfaces,
  readBytes,
} from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import { isFingerprint, parseAddress } from '../protocol/index.ts';
import { fingerprintFileName } from '../transport/index.ts';
import { OperatorError } from './operator-error.ts';
import { isService, startService, serviceDirectory as systemDirectory } from './service.ts';

/**
 * The size limit for reading the node's small text files, such as its address file. The node writes only a
 * few lines into each.
 */
const nodeFileBytesMax = 65_536;

export const addressFileName = 'oi.address';
/**
 * If this file exists and the option `listen` is not set, the node listens on all interfaces. The file is
 * created, for example, when the node is told to join another machine.
 */
export const listenEverywhereFileName = 'listen-everywhere';
export const localKeyFileName = 'local.key';
/** This file holds the address of the inspector's page with its token, while the node serves the page. */
export const inspectorUrlFileName = 'inspector.url';

// i[impl local.directory]
/**
 * Returns `$SEEDLING_DATA_DIR` if it is set. Otherwise returns `/var/lib/seedling` for root, and a directory
 * below the home directory for other users.
 */
export function defaultDataDirectory(environment: Environment, userId: number | undefined): string {
  // Strip the carriage return that is left on each value when a file of variables was saved on Windows.
  const named = environment.SEEDLING_DATA_DIR?.replace(/\r$/, '');
  if (named !== undefined && named !== '') return named;
  if (userId === 0) return systemDirectory;
  return join(
    userStateDirectory(environment, 'for the data of a node: give --data-dir DIR, or set SEEDLING_DATA_DIR'),
    'node',
  );
}

/**
 * Returns `$XDG_STATE_HOME/seedling`, the directory with the user's own key and known hosts. If that variable
 * is not set and the user has no home directory, throws an `OperatorError` whose message ends with `remedy`.
 */
export function userStateDirectory(
  environment: Environment,
  remedy = 'for its key and known hosts: set XDG_STATE_HOME or HOME to a directory that it can write',
): string {
  const state = environment.XDG_STATE_HOME;
  if (state?.startsWith('/')) return join(state, 'seedling');
  const home = homeDirectory(environment);
  // i[impl local.no-home]
  if (home === null) throw new OperatorError('local_files', `this user has no home directory ${remedy}`);
  return join(home, '.local', 'state', 'seedling');
}

/**
 * Reads the fingerprint of the node in a data directory. Throws `OperatorError` if no node has ever run
 * there, or if the file holds no fingerprint.
 */
export function readNodeFingerprint(directory: string): string {
  const fingerprint = readNodeFile(directory, fingerprintFileName).trim();
  if (isFingerprint(fingerprint)) return fingerprint;
  throw holdsNo('fingerprint', join(directory, fingerprintFileName));
}

/**
 * Reads the addresses on which the local node listens, in a form that this machine can dial. Throws like
 * `readNodeFingerprint`.
 */
export function readNodeAddresses(directory: string): readonly string[] {
  const lines = readNodeFile(directory, addressFileName).split('\n').slice(0, 64);
  const addresses = lines.flatMap((line) => dialableHere(line.trim()) ?? []);
  if (addresses.length > 0) return addresses;
  throw holdsNo('address', join(directory, addressFileName));
}

function holdsNo(what: 'fingerprint' | 'address', path: string): OperatorError {
  return new OperatorError('local_files', `${path} holds no ${what}: restart the node`);
}

/**
 * Reads the URL of a running node's inspector page, including its token. Throws `OperatorError` if the node
 * serves no page.
 */
export function readInspectorUrl(directory: string): string {
  readNodeAddresses(directory);
  const path = join(directory, inspectorUrlFileName);
  try {
    return readText(directory, inspectorUrlFileName).trim();
  } catch (cause) {
    const missing = (cause as NodeJS.ErrnoException).code === 'ENOENT';
    const how = isService(directory)
      ? 'write `inspect: true` into /etc/seedling/seedling.yaml, and run `systemctl restart seedlingd`'
      : 'start it with seedlingd --inspect';
    const message = missing
      ? `the node of ${directory} serves no page: ${how}`
      : unreadable(path, directory, cause);
    throw new OperatorError('local_files', message, { cause });
  }
}

/**
 * Converts a listening address to one that this machine can dial. A wildcard cannot be dialled, so it becomes
 * the loopback address.
 */
function dialableHere(text: string): string | null {
  const address = parseAddress(text);
  if (address === null) return null;
  if (address.kind !== 'unspecified') return text;
  return address.family === 6 && hasIpv6() ? `[::1]:${address.port}` : `127.0.0.1:${address.port}`;
}

/**
 * Whether the machine has the IPv6 loopback address `::1`. With IPv6 switched off, a node can still listen on
 * `[::]`, but is then reachable only over IPv4.
 */
export function hasIpv6(): boolean {
  return Object.values(ownInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));
}

function readNodeFile(directory: string, name: string): string {
  const path = join(directory, name);
  try {
    return readText(directory, name);
  } catch (cause) {
    throw new OperatorError('local_files', unreadable(path, directory, cause), { cause });
  }
}

function readText(directory: string, name: string): string {
  return inDataDirectory(directory, [name], () =>
    readBytes(join(directory, name), nodeFileBytesMax),
  ).toString();
}

/**
 * Builds the error message for a file in the data directory that cannot be read, including advice on what to
 * do.
 */
export function unreadable(
  path: string,
  directory: string,
  cause: unknown,
  serviceDirectory = systemDirectory,
): string {
  const code = (cause as NodeJS.ErrnoException).code;
  if (code === 'ENOENT') {
    if (isService(directory)) return `no node is running in ${directory}: ${startService}`;
    // The user may have meant the node that runs as the system service. Only root gets that node's data
    // directory by default.
    if (!existsSync(directory) && existsSync(serviceDirectory))
      return `no node is running in ${directory}. The node of this machine has its data in ${serviceDirectory}: for that one, run this with sudo and without --data-dir`;
    return (
      `no node is running in ${directory} (there is no ${path}): start one with seedlingd --data-dir ${directory}, ` +
      'or name the right one with --data-dir DIR or --host ADDR:PORT'
    );
  }
  if (code === 'EACCES' || code === 'EPERM') {
    return `${path} is not yours to read: run this as the user that runs seedlingd, for instance with sudo`;
  }
  return `${path} cannot be read: ${fileReason(cause)}`;
}

/**
 * `seedlingd --check`: finds the mistakes in well-formed options that would end a start. It runs beside the
 * node whose next options it tests, so it takes none of their ports and does not open the database.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { checkDoor, InspectorError } from '../../inspector/index.ts';
import { type Address, formatAddress, parseAddress } from '../../node/protocol/index.ts';
import { isCode } from '../../support/files/index.ts';
import type { Configuration } from './configuration.ts';

interface Listener {
  readonly setting: string;
  readonly address: Address;
}

/** Words for the operator; null when nothing is wrong. */
export async function startProblem(configuration: Configuration): Promise<string | null> {
  const { listen, tcp, inspector, metrics } = configuration;
  const links = listen.flatMap((text) => listenerAt('listen', text));
  const servers = [...listenerAt('inspect', inspector?.address), ...listenerAt('metrics', metrics)];
  for (const { setting, address } of [...links, ...servers]) {
    if (!(await isOwn(address)))
      return `${setting} names ${formatAddress(address)}, and this machine has no such address`;
  }
  const twice = tcp ? sharedPort([...links, ...servers]) : (sharedPort(links) ?? sharedPort(servers));
  if (twice !== null) return twice;
  try {
    if (inspector !== undefined) await checkDoor(inspector);
    return null;
  } catch (error) {
    if (error instanceof InspectorError) return error.message;
    throw error;
  }
}

function listenerAt(setting: string, text = ''): readonly Listener[] {
  const address = parseAddress(text, 0);
  return address === null ? [] : [{ setting, address }];
}

/**
 * The system is asked by binding a free port: the list of interfaces lacks addresses that can be bound, such
 * as 127.0.0.2.
 */
async function isOwn({ family, ip }: Address): Promise<boolean> {
  await using socket = createSocket(family === 4 ? 'udp4' : 'udp6');
  try {
    await once(socket.bind(0, ip), 'listening');
    return true;
  } catch (error) {
    if (isCode(error, 'EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EINVAL')) return false;
    throw error;
  }
}

function sharedPort(listeners: readonly Listener[]): string | null {
  const name = ({ setting, address }: Listener) => `${setting} ${formatAddress(address)}`;
  for (const one of listeners) {
    const covered = listeners.find((other) => other !== one && covers(one.address, other.address));
    if (covered !== undefined)
      return `${name(one)} and ${name(covered)} need the same port: change or remove one`;
  }
  return null;
}

/** `[::]` takes IPv4 as well. */
function covers(one: Address, other: Address): boolean {
  if (one.port === 0 || one.port !== other.port) return false;
  return one.ip === other.ip || (one.kind === 'unspecified' && (one.family === 6 || other.family === 4));
}

/**
 * Where a node listens when no setting says so. It begins on loopback, so that trying Grove opens no port to the network. Dials leave
 * from the listening socket, so such a node cannot reach another machine either. When it is told to join one, it moves to all addresses
 * of its machine. A file records that before the join, because a member that came back on loopback after a restart would be cut off.
 */
import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { replaceFileDurably } from '../files/index.ts';
import { listenEverywhereFileName } from '../operator/index.ts';
import { type Invite, invitersOf, parseAddress } from '../protocol/index.ts';
import type { Endpoint } from '../transport/index.ts';

const explanation =
  'This node was told to join another machine. While this file exists and `listen` is not set, it listens on all addresses.\n';

// i[impl daemon.listen-default]
export class DefaultListening {
  readonly #path: string;
  readonly #endpoint: Endpoint;
  #moved: Promise<void> | null = null;

  constructor(dataDir: string, endpoint: Endpoint) {
    this.#path = join(dataDir, listenEverywhereFileName);
    this.#endpoint = endpoint;
  }

  /** Listens where the node did before it stopped. Throws `ListenError`. */
  async resume(): Promise<void> {
    if (existsSync(this.#path)) await this.#move();
  }

  /** Listens where the members of the invite can be reached. Throws when the port is taken there, or the disk is full. */
  async reach(invite: Invite): Promise<void> {
    if (invitersOf(invite).every(({ address }) => isLoopback(address))) return;
    await this.#move();
    replaceFileDurably(this.#path, Buffer.from(explanation), 0o644);
  }

  async #move(): Promise<void> {
    this.#moved ??= this.#endpoint.moveTo?.(hasIpv6() ? '[::]' : '0.0.0.0') ?? null;
    try {
      await this.#moved;
    } catch (error) {
      this.#moved = null;
      throw error;
    }
  }
}

function isLoopback(address: string): boolean {
  return parseAddress(address)?.kind === 'loopback' || address.startsWith('localhost:');
}

/** Commands on this machine reach a node on `[::]` at `::1`, which is missing where IPv6 is switched off. */
function hasIpv6(): boolean {
  return Object.values(networkInterfaces()).some((entries) =>
    entries?.some(({ address }) => address === '::1'),
  );
}

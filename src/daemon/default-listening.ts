/**
 * Where a node listens when no option says so. It begins on loopback, so that trying Grove opens no port to
 * the network. Dials leave from the listening socket, so such a node cannot reach another machine either.
 * When it is told to join one, it moves to all addresses of its machine. A file records that before the join,
 * because a member that came back on loopback after a restart would be cut off. When the join fails, the node
 * moves back and deletes the file.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { hasIpv6, listenEverywhereFileName } from '../node/operator/index.ts';
import { type NodeLog, rejoinRouteNote } from '../node/ports/index.ts';
import { type Invite, invitersOf, parseAddress } from '../node/protocol/index.ts';
import type { HealingStore, RecoveryFile } from '../node/store/index.ts';
import type { Endpoint } from '../node/transport/index.ts';
import { replaceFileDurably } from '../support/files/index.ts';

const explanation =
  'This node was told to join another machine. While this file exists and `listen` is not set, it listens on all addresses.\n';

export class DefaultListening {
  readonly #path: string;
  readonly #endpoint: Pick<Endpoint, 'moveTo'>;
  #isEverywhere = false;
  /** The file is from a join that has not succeeded yet. */
  #isProvisional = false;
  /** The option `join` makes the node ask again after a failure. */
  #keepsAsking = false;
  #lastStep: Promise<unknown> = Promise.resolve();

  constructor(dataDir: string, endpoint: Endpoint) {
    this.#path = join(dataDir, listenEverywhereFileName);
    this.#endpoint = endpoint;
  }

  /**
   * Listens where the node did before it stopped. `isRecorded`: see `restoreListening`. Throws `ListenError`.
   */
  async resume(isRecorded = false): Promise<void> {
    if (isRecorded || existsSync(this.#path)) await this.#move();
  }

  /**
   * For the token of the option `join`. Writes no file, because the option is read at each start. Throws
   * `ListenError`.
   */
  async keepReaching(invite: Invite): Promise<void> {
    this.#keepsAsking = !isOnLoopback(invite);
    if (this.#keepsAsking) await this.#move();
  }

  /**
   * Listens where the members of the invite can be reached. Throws when the port is taken there, or the disk
   * is full.
   */
  reach(invite: Invite): Promise<void> {
    return this.#inTurn(async () => {
      if (isOnLoopback(invite) && !this.#keepsAsking) return;
      this.#isProvisional ||= !existsSync(this.#path);
      await this.#move();
      replaceFileDurably(this.#path, Buffer.from(explanation), 0o644);
    });
  }

  /** Called when no join is under way any more. Takes `reach` back, unless a join has succeeded. */
  settle(hasJoined: () => boolean): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.#isProvisional) return;
      this.#isProvisional = false;
      if (hasJoined()) return;
      rmSync(this.#path, { force: true });
      if (!this.#isEverywhere || this.#keepsAsking) return;
      await this.#endpoint.moveTo('127.0.0.1');
      this.#isEverywhere = false;
    });
  }

  async #move(): Promise<void> {
    if (!this.#isEverywhere) await this.#endpoint.moveTo(hasIpv6() ? '[::]' : '0.0.0.0');
    this.#isEverywhere = true;
  }

  /** The endpoint makes one move at a time. */
  #inTurn(step: () => Promise<void>): Promise<void> {
    const done = this.#lastStep.then(step, step);
    this.#lastStep = done;
    return done;
  }
}

/**
 * A member that lost the file together with its database would heal on loopback and be cut off, so the file
 * is written again from its recovery file. Beside a sound database, a missing file is an operator's wish.
 * Returns whether the recovery file applies, also if the disk takes no file.
 */
export function restoreListening(
  dataDir: string,
  recoveryFile: RecoveryFile | null,
  keeping: HealingStore,
  log: NodeLog,
): boolean {
  if (recoveryFile?.node.is !== 'member' || !recoveryFile.machine.listensEverywhere) return false;
  const { healed, unwritable } = keeping.condition();
  // A copy in memory does not count as healed, but has its rejoin route.
  const heals = unwritable === null ? healed !== null : keeping.store.note(rejoinRouteNote) != null;
  if (!heals) return false;
  const path = join(dataDir, listenEverywhereFileName);
  try {
    if (!existsSync(path)) replaceFileDurably(path, Buffer.from(explanation), 0o644);
  } catch (error) {
    log.warn(
      { path, err: error },
      'the file that keeps this node on all addresses could not be written again',
    );
  }
  return true;
}

function isOnLoopback(invite: Invite): boolean {
  return invitersOf(invite).every(
    ({ address }) => parseAddress(address)?.kind === 'loopback' || address.startsWith('localhost:'),
  );
}

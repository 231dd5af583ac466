/**
 * The connection of `seedling-ctl page` to its node. A lost connection is made again when a browser next
 * needs it, and an open page asks every few seconds, so the page outlasts a restart of the node. A request is
 * never repeated: it may have changed something.
 */
import { type OperatorClient, OperatorError, operatorLimits } from '../node/operator/index.ts';
import type { CommandContext } from './context.ts';
import { CtlError, exitCodes } from './exit.ts';
import { safe } from './output.ts';

export class PageConnection {
  /** The message of the failure that has ended the page. */
  endedBy: string | null = null;
  readonly #context: CommandContext;
  readonly #refused: (error: Error) => void;
  #client: Promise<OperatorClient> | null = null;
  #isLost = false;
  #isClosed = false;

  /**
   * `refused` is called with a failure that waiting does not fix: a revoked key, or another node at the
   * address.
   */
  constructor(context: CommandContext, refused: (error: Error) => void) {
    this.#context = context;
    this.#refused = (error) => {
      this.endedBy ??= error.message;
      this.close();
      refused(error);
    };
  }

  /** Throws `OperatorError` or `CtlError`. */
  client(): Promise<OperatorClient> {
    if (this.#isClosed) return Promise.reject(new OperatorError('lost', 'seedling-ctl page has ended'));
    this.#client ??= this.#connect().catch((error: Error) => {
      this.#client = null;
      if (isLasting(error)) this.#refused(error);
      throw error;
    });
    return this.#client;
  }

  /** Makes no further connection. The program closes the present one. */
  close(): void {
    this.#isClosed = true;
  }

  async #connect(): Promise<OperatorClient> {
    const client = await this.#context.reconnect();
    // The node records its actors only while a feed is open. This idle feed lets a later browser see the last
    // publish.
    const feed = await client.openFeed();
    if (!feed.ok) throw new CtlError(exitCodes.refused, feed.reason.code, feed.reason.message);
    feed.value.open({ lineBytesMax: operatorLimits.answerBytesMax, line: () => true, closed: () => {} });
    if (this.#isLost) this.#context.output.note('The node answers again.');
    this.#isLost = false;
    void client.closed.then((error) => this.#lose(error));
    return client;
  }

  #lose(error: OperatorError): void {
    const { io, output } = this.#context;
    this.#client = null;
    this.#isLost = true;
    if (this.#isClosed || io.signal?.aborted === true) return;
    if (isLasting(error)) this.#refused(error);
    else output.note(`${safe(error.message)}\nThe page goes on when the node is back.`);
  }
}

function isLasting(error: Error): boolean {
  if (error instanceof OperatorError)
    return ['unauthorized', 'wrong_fingerprint', 'node_too_old'].includes(error.failure);
  return !(error instanceof CtlError);
}

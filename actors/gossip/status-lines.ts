/**
 * Encrypts the status lines of this node's apps for its reports. On the leader, it also decrypts the status
 * lines of other members.
 *
 * A status line may change with every health check, and sites on metered connections pay for every byte. So a
 * change of the status lines triggers at most one report an hour. Further changes wait for the next report
 * that is sent for another reason, such as the regular hourly report.
 */
import {
  hideSecrets,
  membersMax,
  openStatus,
  type StatusLine,
  sealedStatusOf,
  sealStatus,
  statusText,
} from '../../src/node/protocol/index.ts';
import type { Report } from '../../src/node/protocol/types.ts';
import type { ReportPart } from '../extension.ts';
import type { GrovePorts } from '../grove-ports.ts';
import { whenStoreFails } from '../store-failure.ts';

const restMs = 60 * 60_000;
const noLines = '[]';

export class StatusLines {
  readonly #ports: Pick<GrovePorts, 'clock' | 'signer' | 'random'>;
  readonly #part: () => ReportPart;
  /**
   * This node's status lines. `printed` is the JSON of what the apps printed, and `lines` is the same text
   * with all secrets masked, ready to be sent to the leader.
   */
  #own = { printed: noLines, lines: [] as readonly StatusLine[] };
  /**
   * The status lines in the last report, and their ciphertext. The ciphertext is reused while the lines stay
   * the same. Encrypting them again would give different bytes, which would have to be sent over every link
   * again.
   */
  #reported = { printed: noLines, leaderKey: null as string | null, sealed: null as string | null };
  /** When a change of the status lines last triggered a report, by the monotonic clock. */
  #causedMs = Number.NEGATIVE_INFINITY;
  /** A cache of each member's decrypted status lines, because decrypting them takes about a millisecond. */
  readonly #opened = new Map<string, { readonly sealed: string; readonly lines: readonly StatusLine[] }>();

  constructor(ports: Pick<GrovePorts, 'clock' | 'signer' | 'random'>, part: () => ReportPart) {
    this.#ports = ports;
    this.#part = part;
  }

  get mayCauseReport(): boolean {
    return this.#ports.clock.monotonicMs() - this.#causedMs >= restMs;
  }

  // g[impl report.status-paced]
  /**
   * Whether a report should be made now just because the status lines have changed. After it has returned
   * true, it returns false for an hour.
   */
  claimReport(): boolean {
    const isDue = this.mayCauseReport && this.#present().printed !== this.#reported.printed;
    if (isDue) this.#causedMs = this.#ports.clock.monotonicMs();
    return isDue;
  }

  /**
   * Encrypts the current status lines for the report that is being made. Returns null if there are no lines,
   * or if the leader's key is unknown.
   */
  sealFor(leaderKey: string | null): string | null {
    const { signer, random } = this.#ports;
    const { printed, lines } = this.#present();
    if (printed !== this.#reported.printed || leaderKey !== this.#reported.leaderKey) {
      const sealed =
        lines.length === 0 || leaderKey === null
          ? null
          : sealStatus(lines, signer.fingerprint, leaderKey, signer.sealing ?? random.bytes(32));
      this.#reported = { printed, leaderKey, sealed };
    }
    return this.#reported.sealed;
  }

  /** The status lines in a member's report. For this node itself, it returns the current lines. */
  of(author: string, report: Report): readonly StatusLine[] {
    const { signer } = this.#ports;
    if (author === signer.fingerprint) return this.#present().lines;
    const sealed = sealedStatusOf(report);
    if (sealed === null) return [];
    const known = this.#opened.get(author);
    if (known?.sealed === sealed) return known.lines;
    const lines = openStatus(sealed, author, signer);
    if (known === undefined && this.#opened.size >= membersMax) this.#opened.clear();
    this.#opened.set(author, { sealed, lines });
    return lines;
  }

  // g[impl report.status]
  /**
   * This node's current status lines, with secrets masked. If the store fails, the node cannot read the
   * secrets that it has to mask, so it returns no lines.
   */
  #present() {
    return whenStoreFails(
      () => {
        const lines = this.#part().statusLines();
        const printed = JSON.stringify(lines);
        if (printed === this.#own.printed) return this.#own;
        // Mask the secrets of all apps. Each app's own secrets are already masked, but its health check may
        // have printed a file that contains another app's secrets.
        const secrets = this.#part().secrets();
        const shown = lines.map((line) => ({ ...line, text: statusText(hideSecrets(line.text, secrets)) }));
        this.#own = { printed, lines: shown };
        return this.#own;
      },
      () => ({ printed: noLines, lines: [] }),
    );
  }
}

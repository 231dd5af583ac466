/**
 * On a member of a trial: the apps that were healthy when the trial reached it. A tried port can suit the database and break the shop
 * beside it, so these apps have to stay healthy. The list is stored, because no verdict outlives a restart of the node.
 */
import type { GroveNotes } from '../../src/ports/index.ts';
import type { HealthReader } from '../apps/health-records.ts';
import type { GroveLog, NodePorts } from '../grove-ports.ts';
import { whenStoreFails } from '../store-failure.ts';

interface BystanderParts {
  readonly ports: Pick<NodePorts, 'store'>;
  readonly log: GroveLog;
}

// g[impl trial.bystanders]
export class Bystanders {
  readonly #parts: BystanderParts;
  readonly #records: HealthReader;
  #known: GroveNotes['healthyBeforeTrial'];

  constructor(parts: BystanderParts, records: HealthReader) {
    this.#parts = parts;
    this.#records = records;
  }

  /** The first call for a trial makes the list, so it has to come when the trial arrives. */
  of(trial: number): readonly string[] {
    const { ports, log } = this.#parts;
    if (this.#known?.trial !== trial) this.#known = ports.store.notes().healthyBeforeTrial;
    if (this.#known?.trial === trial) return this.#known.apps;
    const apps = [...this.#records.all().keys()].filter((app) => this.#records.healthOf(app) === 'healthy');
    const healthyBeforeTrial = { trial, apps };
    this.#known = healthyBeforeTrial;
    if (apps.length > 0)
      whenStoreFails(
        () => ports.store.keepNotes({ healthyBeforeTrial }),
        (detail) => log.warn('the apps that were healthy before a trial could not be stored', { detail }),
      );
    return apps;
  }
}

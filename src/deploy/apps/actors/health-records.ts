/**
 * Where the health actor of each app posts its record. A record holds a command's output, so it travels in no
 * event.
 */

import type { AppHealth } from '../../../node/protocol/index.ts';
import type { FailedCheck, HealthRecord } from '../rules/index.ts';

export type HealthReader = Pick<HealthRecords, 'recordOf' | 'all' | 'healthOf' | 'unhealthy'>;

export class HealthRecords {
  readonly #records = new Map<string, HealthRecord>();

  /** Null for an app without a health check. */
  recordOf(app: string): HealthRecord | null {
    return this.#records.get(app) ?? null;
  }

  all(): ReadonlyMap<string, HealthRecord> {
    return this.#records;
  }

  healthOf(app: string): AppHealth {
    const record = this.recordOf(app);
    return record?.isWatched === true ? record.verdict : 'unwatched';
  }

  unhealthy(): readonly (FailedCheck & { readonly app: string })[] {
    return [...this.#records].flatMap(([app, { failure }]) =>
      failure !== null && this.healthOf(app) === 'unhealthy' ? [{ app, ...failure }] : [],
    );
  }

  post(app: string, record: HealthRecord | null): void {
    if (record === null) this.#records.delete(app);
    else this.#records.set(app, record);
  }
}

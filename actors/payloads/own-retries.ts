/** Finds the leader's requests to retry that are new to this node. The commit of their payload stores their effect too. */
import { hasSomethingToRetry } from '../../src/apps/rules/index.ts';
import type { AppRow, AppStore, GroveNotes } from '../../src/ports/index.ts';
import { askedBy, paramOfApp, retriesMax, retryId } from '../../src/protocol/index.ts';
import type { Payload, Retry } from '../../src/protocol/types.ts';
import type { NodePorts } from '../grove-ports.ts';

export interface OwnRetries {
  readonly retries: readonly Retry[];
  /** The apps that have to be tried again. */
  readonly apps: readonly string[];
  readonly notes: GroveNotes;
}

const rememberedMax = 4 * retriesMax;

// g[impl retry.once]
/** Null without a new request for this node. Requests from before a node joined are not for it. */
export function ownRetries(
  { store, signer: { fingerprint } }: Pick<NodePorts, 'store' | 'signer'>,
  previous: Payload | null,
  next: Payload,
): OwnRetries | null {
  if (next.retries === undefined || previous === null || next.retries === previous.retries) return null;
  const held = new Set(previous.retries?.map(retryId));
  const arrived = next.retries.filter((retry) => !held.has(retryId(retry)));
  if (arrived.length === 0 || !next.members.some(({ fp }) => fp === fingerprint)) return null;
  // A restored leader, or a standby that was behind, brings back requests that a later one had replaced.
  const taken = store.notes().retriesTaken ?? [];
  const retries = arrived.filter(
    (retry) => !taken.includes(retryId(retry)) && askedBy(retry, next)(fingerprint),
  );
  if (retries.length === 0) return null;
  const apps = store.apps
    .apps()
    .filter((row) => hasSomethingToRetry(row) && retries.some((retry) => names(retry, row, store.apps)))
    .map(({ definition }) => definition.name);
  return {
    retries,
    apps,
    notes: { retriesTaken: [...taken, ...retries.map(retryId)].slice(-rememberedMax) },
  };
}

// g[impl retry.scope]
/** A request for a param names the app whose signed definition it is, or the apps that follow it and lack its value. */
function names(
  { app, param }: Retry,
  { definition: { name }, toldGeneration }: AppRow,
  apps: AppStore,
): boolean {
  if (param === undefined) return app === undefined || app === name;
  if (param === paramOfApp(name)) return true;
  const undelivered = apps.values(name).filter(({ generation }) => generation > toldGeneration);
  return apps
    .mappingsOf(name)
    .some(
      ({ appParam, groveParam }) =>
        groveParam === param && undelivered.some((value) => value.name === appParam),
    );
}

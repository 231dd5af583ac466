/** The store of a node that deploys. */
import type { GroveStore, VersionHead } from '../../node/ports/index.ts';
import type { VersionScope } from '../../node/protocol/index.ts';
import type { AppStore } from '../apps/ports/app-store.ts';
import type { ReleaseStore } from '../releases/ports/release-store.ts';

export interface StoredScope extends VersionScope {
  /** The base version against which the scope was computed. */
  readonly previous: Pick<VersionHead, 'seq' | 'signature'>;
}

export interface DeployTables {
  readonly apps: AppStore;
  readonly releases: ReleaseStore;
  /** Null for a version that was committed without a scope, with a very large one, or long ago. */
  scopeAt(seq: number, signature: string): StoredScope | null;
}

export interface DeployStore extends GroveStore, DeployTables {}

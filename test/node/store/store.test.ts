/** The store port's contract, on a file and in memory. */

import { openDeployStore } from '../../../src/deploy/store/index.ts';
import { emptyDatabase } from '../../../src/simulation/world/genesis.ts';
import { storeContract } from '../../contract/store-contract.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { temporaryDirectory } from './temporary-directory.ts';

storeContract('SQLite file', () => {
  const directory = temporaryDirectory();
  const store = openDeployStore({ directory: withDatabase(directory.path) });
  return {
    store,
    dispose: () => {
      store.close();
      directory.remove();
    },
  };
});

storeContract('SQLite in memory', () => {
  const store = openDeployStore({ directory: ':memory:', image: emptyDatabase() });
  return { store, dispose: () => store.close() };
});

/** Stand-ins for the members that the operator interface's calls and stores have gained since their release. */
import { refuse } from '../operator/errors.ts';
import type { Making } from '../ports/key-makings.ts';
import { completed } from './completed.ts';

export function completeCall<Call extends object>(call: Call) {
  return completed(call, {
    openFeed: async () => refuse('requirements_invalid', 'no feed can be opened here'),
  });
}

/** An older store is never restored, so it has no unconfirmed keys. Nor does it record which key authorised another. */
export function completeKeyStore<Store extends object>(store: Store) {
  return completed(store, {
    unconfirmed: (): readonly string[] => [],
    setUnconfirmed: () => {},
    makings: (): readonly Making[] => [],
    setMakings: () => {},
  });
}

/** A store that was written for an earlier release keeps no groups with its tokens, and such a control shows no payload. */
export function completeDeskOptions<Options extends { store: object; control: object }>(options: Options) {
  const version = () => refuse('unknown_method', 'this node does not show its version');
  const store = completed(options.store, { renameGroup: () => {} });
  return completed(options, {}, { store, control: completed(options.control, { version }) });
}

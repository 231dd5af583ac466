/** Stand-ins for the members that the operator interface's calls and stores have gained since their release. */
import type { DeskControl, EnrolmentDeskOptions } from '../operator/enrolment/desk.ts';
import { refuse } from '../operator/errors.ts';
import type { OperatorKeyStore } from '../operator/keys.ts';
import type { CompleteCall, MethodCall } from '../operator/method.ts';
import type { EnrolmentStore } from '../ports/index.ts';
import { completed } from './completed.ts';

export function completeCall(call: MethodCall): CompleteCall {
  return completed(call, {
    openFeed: async () => refuse('requirements_invalid', 'no feed can be opened here'),
  });
}

/** An older store is never restored, so it has no unconfirmed keys. */
export function completeKeyStore(store: OperatorKeyStore): Required<OperatorKeyStore> {
  return completed(store, { unconfirmed: (): readonly string[] => [], setUnconfirmed: () => {} });
}

export type CompleteDeskOptions = EnrolmentDeskOptions & {
  readonly store: Required<Pick<EnrolmentStore, 'renameGroup'>>;
  readonly control: Required<Pick<DeskControl, 'version'>>;
};

/** A store that was written for an earlier release keeps no groups with its tokens, and such a control shows no payload. */
export function completeDeskOptions(options: EnrolmentDeskOptions): CompleteDeskOptions {
  const version = () => refuse('unknown_method', 'this node does not show its version');
  const store = completed(options.store, { renameGroup: () => {} });
  return completed(options, {}, { store, control: completed(options.control, { version }) });
}

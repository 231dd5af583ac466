/** Warns when an operator hands out or publishes a list of signers that is not the newest. */

import { wantedVersion } from '../../../node/operator/grove-view.ts';
import { comparedListNotes, readSignedApp, type SignerList, usesApps } from '../../../node/protocol/index.ts';
import type { Change } from '../../../node/protocol/types.ts';
import { listWrittenBy, mayWriteList, parseDefinitionFile } from '../../apps/index.ts';
import type { DeployNode, DeployView } from '../../method.ts';
import { groveSigners } from '../fleet/grove-signers.ts';

export function hasSignedApps(node: DeployNode): boolean {
  const current = wantedVersion(node);
  return current.ok && usesApps(current.value);
}

export function olderListNotes(node: DeployView, list: SignerList): readonly string[] {
  const known = groveSigners(node);
  return comparedListNotes(known.ok ? known.value.newest : null, list);
}

export function publishedListNotes(node: DeployView, wanted: Change): readonly string[] {
  return (wanted.kind === 'settings' ? (wanted.set ?? []) : []).flatMap(({ kind, value }) => {
    const read = kind === 'app' && mayWriteList(value, {}) ? readSignedApp(value) : null;
    const parsed = read?.ok === true ? parseDefinitionFile(read.value.text, 'signed') : null;
    const list = parsed?.ok === true ? listWrittenBy(parsed.definition, {}) : null;
    return list === null ? [] : olderListNotes(node, list);
  });
}

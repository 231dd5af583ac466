/** Warns when an operator hands out or publishes a list of signers that is not the newest. */

import type { NodeControl } from '../../../operator/served-node.ts';
import { comparedListNotes, readSignedApp, type SignerList, usesApps } from '../../../protocol/index.ts';
import type { Change } from '../../../protocol/types.ts';
import { listWrittenBy, mayWriteList, parseDefinitionFile } from '../index.ts';
import type { SignersControl } from './signers-results.ts';

export function hasSignedApps(control: NodeControl): boolean {
  const held = control.version();
  return held.ok && usesApps(held.value);
}

// i[impl signers.older-list]
export function olderListNotes(control: SignersControl, list: SignerList): readonly string[] {
  const known = control.signers();
  return comparedListNotes(known.ok ? known.value.newest : null, list);
}

// i[impl signers.older-list]
export function publishedListNotes(control: SignersControl, wanted: Change): readonly string[] {
  return (wanted.kind === 'settings' ? (wanted.set ?? []) : []).flatMap(({ kind, value }) => {
    const read = kind === 'app' && mayWriteList(value, {}) ? readSignedApp(value) : null;
    const parsed = read?.ok === true ? parseDefinitionFile(read.value.text, 'signed') : null;
    const list = parsed?.ok === true ? listWrittenBy(parsed.definition, {}) : null;
    if (parsed?.ok !== true || list === null) return [];
    return olderListNotes(control, list);
  });
}

/**
 * The apps of a params file whose signer is missing from the file's list of signers. Machines that run them
 * go on, and new ones refuse them.
 */
import { assignedDefinition, listWrittenBy } from '../../deploy/apps/index.ts';
import type { Finding } from '../../deploy/apps/rules/index.ts';
import { appOfParam, appValues, listsKey, type Payload, readSignedApp } from '../../node/protocol/index.ts';
import type { CtlIo } from '../context.ts';

/** `signers`: by value, for the definitions that were read without their signatures. */
export function removedSigners(
  payload: Payload,
  signers: ReadonlyMap<string, string>,
  env: CtlIo['env'],
): readonly Finding[] {
  const apps = appValues(payload);
  const lists = apps.flatMap(({ value }) => {
    const file = assignedDefinition(value);
    const list = file.ok ? listWrittenBy(file.definition, env) : null;
    return list?.keys.length ? list : [];
  });
  // Groups may have lists of their own with one serial number.
  const serial = Math.max(...lists.map((list) => list.serial));
  const newest = lists.filter((list) => list.serial === serial);
  const findings = apps.flatMap(({ name, value }): Finding[] => {
    const read = readSignedApp(value);
    const signer = read.ok ? read.value.signer : signers.get(value);
    if (signer === undefined || newest.length === 0 || newest.some((list) => listsKey(list, signer)))
      return [];
    const app = appOfParam(name) ?? name;
    const message = `${app} is signed by ${signer}, which the list of signers lacks, so a new or restored machine refuses it: sign it again with a present key`;
    return [{ code: 'definition', app, name, message }];
  });
  return [...new Map(findings.map((finding) => [finding.message, finding])).values()];
}

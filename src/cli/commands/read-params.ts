/** `params` and `get`, and the lookups of values that other commands share. */

import { findNamed, sourceOf } from '../../node/operator/index.ts';
import { isSealed, type Json, listedValue, type Payload, valuesOf } from '../../node/protocol/index.ts';
import { plainLabel } from '../../support/text/index.ts';
import type { ValueAnswer } from '../answer-types.ts';
import { isOfGrove, sourceText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, refusal } from '../exit.ts';
import { count, labelList, shownAsJson, showTable, terminalText } from '../output.ts';
import { readVersion, type VersionName } from '../version-name.ts';

export interface LevelOption {
  readonly on?: string;
}

export async function listParams(
  context: CommandContext,
  { on, all }: LevelOption & { readonly all?: true },
): Promise<void> {
  const { request, output } = context;
  if (all === true) return listValues(context);
  const known = await request('/grove/params', { on });
  if (shownAsJson(output, known)) return;
  const others = on === undefined ? ((await requestAllValues(request)) ?? known).length - known.length : 0;
  const ifCounted = (cell: string) => (known.some(({ followers }) => followers !== undefined) ? [cell] : []);
  const ifLevels = (cell: string) =>
    on !== undefined || others > 0 || !known.every(isOfGrove) ? [cell] : [];
  const rows = known.map((param) => {
    const { name, kind, version_seq, followers = 0, followers_unknown: unknown = 0 } = param;
    return [
      name,
      kind,
      String(version_seq ?? '-'),
      ...ifCounted(unknown === 0 ? String(followers) : `${followers} to ${followers + unknown}`),
      ...ifLevels(sourceText(param, '')),
      valueCell(param),
    ];
  });
  showTable(output, ['NAME', 'KIND', 'SINCE', ...ifCounted('FOLLOWERS'), ...ifLevels('FROM'), 'VALUE'], rows);
  if (others > 0)
    output.note(
      `the grove has ${count(others, 'more value')} that this node does not get: see seedling-ctl params --all`,
    );
}

async function listValues({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/grove/values');
  if (shownAsJson(output, answer)) return;
  const rows = answer.map((value) => [
    value.name,
    value.kind,
    sourceText(value, ''),
    String(value.members_count ?? '-'),
    value.unset === true ? '(unset)' : valueCell(value),
  ]);
  showTable(output, ['NAME', 'KIND', 'FROM', 'MEMBERS', 'VALUE'], rows);
}

/** The values of all levels. Null for a name that the node refuses, and outside a grove. */
export function requestAllValues(
  request: CommandContext['request'],
  name?: string,
): Promise<readonly ValueAnswer[] | null> {
  return unlessRefused(request('/grove/values', { name }));
}

/**
 * Values that show the kind of a param. Those of all levels may be thousands, so the level `on` is asked
 * first.
 */
export async function someValues(
  request: CommandContext['request'],
  name: string,
  on: string | undefined,
): Promise<readonly ValueAnswer[]> {
  // Without `name` the answer lists the readers of every secret.
  const ofLevel = await unlessRefused(request('/grove/params', { on, name }));
  const value = ofLevel?.find((param) => param.name === name);
  if (on !== undefined && value !== undefined) return [value];
  const listed = on === undefined && ofLevel !== null ? ofLevel : await request('/grove/params');
  const own = listed.filter((param) => param.name === name);
  return [...own, ...((await requestAllValues(request, name)) ?? [])];
}

export async function unlessRefused<Answer>(asked: Promise<Answer>): Promise<Answer | null> {
  try {
    return await asked;
  } catch (error) {
    // The request that follows reports a bad name in the words of a change.
    if (error instanceof CtlError && ['invalid_request', 'not_found'].includes(error.code)) return null;
    throw error;
  }
}

function valueCell(param: ValueAnswer): string {
  const { readers } = param;
  if (readers === undefined) return listedValue(param);
  if (readers.length === 0) return 'secret that no member can read';
  const { for_all, reader_labels } = param;
  const named = reader_labels === undefined ? '' : `: ${labelList(reader_labels)}`;
  return `secret, for ${count(readers.length, 'member')}${for_all === true ? ', open to all' : named}`;
}

export async function getParam(
  { request, output, io }: CommandContext,
  name: string,
  { seq, on }: LevelOption & { readonly seq?: VersionName },
): Promise<void> {
  const param = (await valuesAt(request, seq, on)).find((known) => known.name === name);
  if (param === undefined) {
    const when = seq === undefined ? '' : ` at version ${seq}`;
    const isOnOthers = seq === undefined && ((await requestAllValues(request, name)) ?? []).length > 0;
    const message =
      on === undefined && !isOnOthers
        ? `the grove has no param ${name}${when}: see seedling-ctl params`
        : `${on ?? 'this node'} has no value for ${name}${when}: see seedling-ctl params --all`;
    throw new CtlError(exitCodes.refused, 'not_found', message, { details: { name } });
  }
  const { readers, ...shown } = param;
  if (readers !== undefined) {
    const message = `${name} is a secret: its value goes to apps that follow it, and is not shown`;
    throw refusal(message, { details: { name } });
  }
  if (shownAsJson(output, shown as Json)) return;
  const { kind, value } = param;
  // Of a value of one line the line end is no part; a multiline value has to come back byte for byte from a
  // file.
  const end = value.endsWith('\n') || (kind === 'multiline' && io.stdout.isTTY !== true) ? '' : '\n';
  io.stdout.write(io.stdout.isTTY === true ? `${terminalText(value)}${end}` : `${value}${end}`);
  // Standard output is the value alone, for scripts.
  if (on !== undefined || !isOfGrove(param)) output.note(`from ${sourceText(param)}`);
}

/** The values of a member or a group, by default of this node. */
async function valuesAt(
  request: CommandContext['request'],
  seq: VersionName | undefined,
  on: string | undefined,
): Promise<readonly ValueAnswer[]> {
  if (seq === undefined) return request('/grove/params', { on });
  const payload = await readVersion(request, seq);
  const status = on === undefined ? await request('/grove/status') : null;
  const own = status?.is_member ? status.own_fp : '';
  // g[impl levels.removal]
  if (status?.state === 'revoked' && !payload.members.some(({ fp }) => fp === own)) {
    const kept = await request('/grove/params');
    // A version from before the node's admission does not list it either, and is older than the values that
    // it took then.
    if (kept.every(({ version_seq }) => (version_seq ?? 0) < payload.seq)) return kept;
  }
  const level = on === undefined ? own : levelNamed(payload, on);
  return valuesOf(payload, level).map((value) => {
    const content = isSealed(value) ? { value: '', readers: [] } : { value: value.value };
    return { name: value.name, kind: value.kind, ...content, ...sourceOf(payload, value) };
  });
}

/** A group's name or a member's fingerprint, by the names of that version. */
function levelNamed({ groups = [], members }: Payload, text: string): string {
  const group = groups.find(({ name }) => name.toLowerCase() === plainLabel(text).toLowerCase());
  if (group !== undefined) return group.name;
  const known = members.map(({ fp, label }) => ({ fingerprint: fp, label }));
  const found = findNamed(text, known, '`history`');
  if (found.ok) return found.value.fingerprint;
  throw new CtlError(exitCodes.refused, found.reason.code, found.reason.message);
}

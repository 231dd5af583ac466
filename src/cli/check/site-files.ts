/** `check --on`: the files of one member or group, as its apps would write them. */
import { type ResolvedApp, renderTemplate } from '../../deploy/apps/index.ts';
import { groupsOf, type Member, type Payload, secretMark } from '../../node/protocol/index.ts';
import { didYouMeanInstead, plainLabel, secretIn } from '../../support/text/index.ts';
import { usageError } from '../exit.ts';
import { labelsOf, safe } from '../output.ts';
import { checkGrove } from './file-findings.ts';
import { type FileGrove, memberCalled, withGroupJoined } from './file-grove.ts';

export type SiteFile = {
  readonly app: string;
  readonly target: string;
  readonly mode: string | null;
  /** Null when the site would not write the file, or it is binary or a source: `detail` says which. */
  readonly text: string | null;
  readonly detail: string | null;
};

export function filesOfSite(
  grove: FileGrove,
  typed: string,
): { readonly files: readonly SiteFile[]; readonly notes: readonly string[] } {
  const { payload, member, notes } = findSite(grove, plainLabel(typed));
  const standIns = new Set([...grove.standIns, groupMember.fp]);
  const apps = checkGrove({ ...grove, standIns }, payload, [member]).resolved.flatMap((some) => some.apps);
  const files = apps.flatMap(filesOf).sort((left, right) => (left.target < right.target ? -1 : 1));
  return { files, notes: files.length === 0 ? [...notes, `no app writes a file on ${typed}`] : notes };
}

const groupMember = memberCalled('a member of the group');

function findSite(
  grove: FileGrove,
  name: string,
): { payload: Payload; member: Member; notes: readonly string[] } {
  const { payload, standIns, tokenGroups } = grove;
  const groups = (payload.groups ?? []).map((group) => group.name);
  const group = groups.find((known) => known.toLowerCase() === name.toLowerCase());
  if (group !== undefined)
    return { payload: withGroupJoined(payload, group, [groupMember]), member: groupMember, notes: [] };
  const named = payload.members.filter(({ fp }) => !standIns.has(fp));
  const listed = named.find(({ fp }) => fp === memberCalled(name).fp);
  const hint = didYouMeanInstead(name, [...groups, ...labelsOf(named)]);
  if (listed === undefined && (hint !== null || (tokenGroups.size === 0 && groups.length + named.length > 0)))
    throw usageError(`the file names no member or group "${safe(name)}"${hint === null ? '' : `: ${hint}`}`);
  const member = listed ?? memberCalled(name);
  if (groupsOf(payload, member.fp).length > 0) return { payload, member, notes: [] };
  const [only, second] = tokenGroups.keys();
  if (only === undefined || second !== undefined)
    return {
      payload,
      member,
      notes: [`the file has ${name} in no group, so these are the files of a member without one`],
    };
  const note = `the file does not say who is in ${only}: ${name} is taken for one of its members`;
  return { payload: withGroupJoined(payload, only, [member]), member, notes: [note] };
}

function filesOf({ definition, params }: ResolvedApp): readonly SiteFile[] {
  const hidden = params.filter(
    ({ name, follows = name, source, value, isSecret }) =>
      source === 'followed' && value !== '' && (isSecret || secretIn(follows, value ?? '') !== null),
  );
  const values = Object.fromEntries(
    params.map((param) => [param.name, hidden.includes(param) ? secretMark : param.value]),
  );
  const masked = [...hidden, ...params.filter(({ source }) => source === 'unknown')].map(({ name }) => name);
  const refused = params.find(({ source }) => source === 'refused');
  return definition.render.map(({ target, mode, template, source }) => {
    const file = { app: definition.name, target, mode, text: null };
    if (refused !== undefined)
      return { ...file, detail: `is not written: the value of ${refused.follows} is refused` };
    if (source !== undefined) {
      const paths =
        typeof source === 'string'
          ? [source]
          : Object.entries(source).map(([name, path]) => `${path} on ${name}`);
      return { ...file, detail: `is a copy of the source ${paths.join(', ')}` };
    }
    const rendered = renderTemplate(template ?? '', values, masked);
    if (!rendered.ok)
      return { ...file, detail: `is not written: line ${rendered.reason.line}: ${rendered.reason.message}` };
    const { text, bytes } = rendered.value;
    return bytes === undefined
      ? { ...file, text, detail: null }
      : { ...file, detail: `is binary, ${bytes.length} bytes` };
  });
}

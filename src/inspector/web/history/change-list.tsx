/**
 * The changes of one version, of a trial or of a preview. Each value stands in a box of its own, so that
 * right-to-left text cannot reorder the line.
 */
import '../styles/changes.css';
import { useState } from 'preact/hooks';
import { withoutHashes } from '../../../deploy/rules.ts';
import { comparedValue, getOrInsert, groupedBy } from '../../../node/protocol/index.ts';
import type { HistoryChange, ResultOf } from '../../contract.ts';
import { ReleaseTitle } from '../fleet/releases.tsx';
import { levelKey } from '../params/values.ts';
import { Difference } from '../parts/difference.tsx';
import { LongText } from '../parts/long-text.tsx';

/** `hidden`: in the preview of a file, the value looks like a password. */
type ParamChange = Extract<ResultOf<'/grove/apply-file'>['changes'][number], { readonly name: string }> &
  Pick<ResultOf<'/grove/history'>[number]['changes'][number], 'old_release' | 'new_release' | 'file_lines'>;

interface ChangeListProps {
  readonly changes: readonly HistoryChange[];
  /** What else happened, as sentences. */
  readonly more?: readonly string[];
  /** The list stands in a trial's panel, so that no line needs to say so. */
  readonly isTrial?: boolean;
}

const linesShown = 8;
const labelsShown = 12;

export function ChangeList({ changes, more = [], isTrial = false }: ChangeListProps) {
  const [isWhole, showWhole] = useState(false);
  const lines = changes.filter((change) => 'name' in change);
  const params = withSealingsJoined(lines);
  const sentences = [...more, ...sentencesOf(changes, isWhole ? Number.POSITIVE_INFINITY : labelsShown)];
  const isLong = params.length > linesShown || changes.length - lines.length > labelsShown;
  if (params.length + sentences.length === 0) return null;
  return (
    <ul class="changes">
      {sentences.map((sentence) => (
        <li key={sentence}>{sentence}</li>
      ))}
      {params.slice(0, isWhole ? undefined : linesShown).map((change, place) => (
        <ParamLine key={place} change={change} isTried={change.tried === true && !isTrial} />
      ))}
      {isLong && (
        <li>
          <button type="button" class="link" aria-expanded={isWhole} onClick={() => showWhole(!isWhole)}>
            {isWhole ? 'Show fewer' : `Show all ${changes.length} changes`}
          </button>
        </li>
      )}
    </ul>
  );
}

/** The node lists a plain value that becomes a secret as an unset and a set. The page shows one change. */
function withSealingsJoined(lines: readonly ParamChange[]): readonly ParamChange[] {
  const placeOf = (line: ParamChange) => `${line.name} ${line.tried} ${levelKey(line)}`;
  const places = groupedBy(lines, placeOf);
  return [...places.values()].flatMap((same) => {
    const plain = same.find(({ change, old_value }) => change === 'param-unset' && old_value !== null);
    const secret = same.find(({ change, new_value }) => change === 'param-set' && new_value === null);
    return plain && secret ? { ...secret, old_value: plain.old_value } : same;
  });
}

function ParamLine({ change, isTried }: { readonly change: ParamChange; readonly isTried: boolean }) {
  const { name, group, member } = change;
  return (
    <li>
      <span class="param-name">{name}</span>
      {group !== undefined && (
        <span class="chip">
          group&nbsp;<bdi>{group}</bdi>
        </span>
      )}
      {member !== undefined && (
        <span class="chip">
          <bdi>{member.label}</bdi>
        </span>
      )}
      {isTried && <span class="chip busy">on trial</span>}
      {change.file_lines ? (
        <Files change={change} />
      ) : (change.old_release ?? change.new_release) ? (
        <Releases change={change} />
      ) : (
        <OldAndNew change={change} />
      )}
    </li>
  );
}

function Files({ change }: { readonly change: ParamChange }) {
  const [from, to] = [withoutHashes(change.old_value) ?? '', withoutHashes(change.new_value) ?? ''];
  return (
    <>
      {change.file_lines?.map((line) => (
        <bdi key={line}>{line}</bdi>
      ))}
      {from !== to && <Difference from={from} to={to} />}
    </>
  );
}

function Releases({ change }: { readonly change: ParamChange }) {
  const { old_release: from, new_release: to } = change;
  return (
    <>
      {from && (
        <span class="was">
          <ReleaseTitle release={from} />
        </span>
      )}
      <span aria-hidden="true">→</span>
      <span class="unseen">becomes</span>
      {to ? (
        <span class="becomes">
          <ReleaseTitle release={to} />
        </span>
      ) : (
        <em class="faint">no release</em>
      )}
      {to?.failed && <span class="chip bad">failed</span>}
      <details>
        <summary class="faint">Definition</summary>
        <OldAndNew change={change} />
      </details>
    </>
  );
}

/** Of values with several lines only what differs. */
function OldAndNew({ change }: { readonly change: ParamChange }) {
  const { name, old_value: from, new_value: to } = change;
  const isSet = change.change === 'param-set';
  if (change.hidden === true)
    return <em class="faint">{isSet ? 'is set' : 'is unset'}; not shown, since it looks like a secret</em>;
  if (from === null && to === null)
    return <em class="faint">{isSet ? 'a secret is set' : 'the secret is unset'}</em>;
  if (from !== null && to !== null && `${from}${to}`.includes('\n'))
    return <Difference from={from} to={to} />;
  return (
    <>
      {from !== null && (
        <span class="was">
          <LongText text={comparedValue(from)} what={`the old ${name}`} />
        </span>
      )}
      <span aria-hidden="true">→</span>
      <span class="unseen">becomes</span>
      <span class={to === null ? '' : 'becomes'}>
        {isSet && to === null ? (
          <em class="faint">a secret</em>
        ) : (
          <LongText text={to === null ? null : comparedValue(to)} what={`the new ${name}`} />
        )}
      </span>
    </>
  );
}

/** Unicode's FSI and PDI: a right-to-left label keeps its place in a sentence. */
export function isolated(label: string): string {
  return /[^\u0020-\u058f]/.test(label) ? `\u2068${label}\u2069` : label;
}

/** The changes of members, groups and trials, with the members of one kind of change in one sentence. */
function sentencesOf(changes: readonly HistoryChange[], labelsMax: number): readonly string[] {
  const labelsOf = (kind: string) =>
    new Map(
      changes.flatMap((one) =>
        one.change === kind && 'fingerprint' in one ? [[one.fingerprint, isolated(one.label)] as const] : [],
      ),
    );
  const [added, removed] = [labelsOf('member-added'), labelsOf('member-removed')];
  const lists = new Map<string, string[]>();
  const note = (head: string, ...labels: string[]) => getOrInsert(lists, head, () => []).push(...labels);
  for (const change of changes) {
    if ('name' in change) continue;
    if ('trial' in change) {
      const labels =
        change.change === 'trial-started' ? change.members.map(({ label }) => isolated(label)) : [];
      note(trialWords[change.made_way ?? change.change](change.trial), ...labels);
    } else if ('group' in change) {
      const head = `${groupWords[change.change]} the group ${isolated(change.group)}`;
      note(head, ...('label' in change ? [isolated(change.label)] : []));
    } else if (!(added.has(change.fingerprint) && removed.has(change.fingerprint))) {
      note(change.change === 'member-added' ? 'Invited' : 'Revoked', isolated(change.label));
    } else if (change.change === 'member-added') {
      // The node lists a new label as the removal and the addition of one member.
      note('Renamed', `${removed.get(change.fingerprint)} to ${isolated(change.label)}`);
    }
  }
  return [...lists].map(([head, labels]) => {
    const rest = labels.length > labelsMax ? ` and ${labels.length - labelsMax} more` : '';
    return labels.length === 0 ? head : `${head}: ${labels.slice(0, labelsMax).join(', ')}${rest}`;
  });
}

const groupWords = {
  'group-added': 'Made',
  'group-removed': 'Removed',
  'group-joined': 'Added to',
  'group-left': 'Taken out of',
} as const;

const trialWords = {
  'trial-started': () => 'Trial on',
  'trial-asked': (id: number) =>
    `Trial of version ${id}: the bake time is over, and its members are asked again`,
  'trial-widened': (id: number) => `Trial of version ${id} widened`,
  'trial-resumed': (id: number) => `Trial of version ${id} resumed`,
  'trial-promoted': (id: number) => `Trial of version ${id} promoted`,
  'trial-aborted': (id: number) => `Trial of version ${id} aborted`,
  displaced: (id: number) => `Trial of version ${id} overtaken: it goes on afterwards`,
  joined: (id: number) => `Trial of version ${id} became part of the new trial`,
} as const;

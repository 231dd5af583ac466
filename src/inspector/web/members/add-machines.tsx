/** "Add machines": makes a token, gives the line to paste on each new machine, and shows who arrives. */
import type { ResultOf } from '../../contract.ts';
import '../styles/members.css';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import {
  joinLine,
  membersMax,
  parseAppSigners,
  type SignerList,
  signerLines,
} from '../../../node/protocol/index.ts';
import { plainLabel } from '../../../support/text/index.ts';
import { useDraft } from '../data/drafts.ts';
import { status } from '../data/node.ts';
import { closeDialog } from '../grove/dialog-state.ts';
import { ActionForm } from '../parts/action-form.tsx';
import { copyText } from '../parts/copy.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { DraftNote } from '../parts/draft-note.tsx';
import { Field } from '../parts/field.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Paragraph, sentence } from '../parts/sentence.tsx';
import { localMomentText } from '../parts/time.tsx';
import { GroupField } from './group-field.tsx';
import { Arrivals, tokensQuery } from './tokens.tsx';

type Created = ResultOf<'/grove/token/create'> & { readonly signers: SignerList };

const lifetimes: { readonly [text: string]: number } = {
  '2 hours': 2 * 3_600,
  '1 day': 86_400,
  '7 days': 7 * 86_400,
  '30 days': 30 * 86_400,
  '1 year': 365 * 86_400,
};

export function AddMachinesDialog() {
  const [created, setCreated] = useState<Created | null>(null);
  return (
    <Dialog title="Add machines">
      {created === null ? <TokenForm done={setCreated} /> : <Paste created={created} />}
    </Dialog>
  );
}

function TokenForm({ done }: { readonly done: (created: Created) => void }) {
  const draft = useDraft('token', {
    uses: '10',
    lifetime: '2 hours',
    prefix: '',
    group: '',
    signersText: '',
  });
  const { uses, lifetime, prefix, group, signersText } = draft.typed;
  const setter = (field: keyof typeof draft.typed) => (text: string) =>
    draft.change({ ...draft.typed, [field]: text });
  const {
    problems: [problem],
    ...signers
  } = parseAppSigners(signersText);
  const params = () => ({
    ...(signers.keys.length === 0 ? {} : { signers: signerLines(signers) }),
    uses: Number(uses),
    expires_secs: lifetimes[lifetime] ?? 0,
    ...(prefix.trim() === '' ? {} : { label_prefix: prefix.trimStart() }),
    ...(group.trim() === '' ? {} : { groups: [plainLabel(group)] }),
  });
  return (
    <ActionForm
      method="/grove/token/create"
      params={params}
      submit="Create the token"
      cancel={draft.close}
      disabled={problem !== undefined}
      showsResult
      done={(created) => {
        draft.forget();
        done({ ...created, signers });
      }}
    >
      <DraftNote draft={draft} />
      <p>A machine that starts with the token becomes a member by itself.</p>
      <div class="pair">
        <Field
          label="How many machines"
          value={uses}
          change={setter('uses')}
          pattern="\s*[1-9][0-9]*\s*"
          hint={`1 to ${membersMax.toLocaleString('en')}.`}
          required
        />
        <Field
          label="Valid for"
          kind="choice"
          choices={Object.keys(lifetimes)}
          value={lifetime}
          change={setter('lifetime')}
        />
      </div>
      <Field
        label="Label prefix"
        value={prefix}
        change={setter('prefix')}
        hint="Optional. With clinic- they are called clinic-1, clinic-2 and so on; without it, by their host names."
      />
      <GroupField
        value={group}
        change={setter('group')}
        hint="Optional. They join this group, and have its values from the start."
      />
      <Field
        label="Signers of apps"
        kind="lines"
        rows={2}
        monospaced
        value={signersText}
        change={setter('signersText')}
        hint={
          problem === undefined
            ? 'Optional. Public SSH keys, one a line, copied from your repository. The machines run the apps that these keys sign.'
            : sentence(problem)
        }
      />
    </ActionForm>
  );
}

const lines = {
  'Started by hand': ({ token, signers }: Created) =>
    joinLine(token, signers, "seedlingd --listen '[::]:7891' --join"),
  'Installed as a package': ({ token, signers }: Created) => joinLine(token, signers),
} as const;

function Paste({ created }: { readonly created: Created }) {
  const [way, setWay] = useState<keyof typeof lines>(
    created.signers.keys.length === 0 ? 'Started by hand' : 'Installed as a package',
  );
  const line = lines[way](created);
  const copy = useRef<HTMLButtonElement>(null);
  // The button that had the focus is gone with the form.
  useLayoutEffect(() => copy.current?.focus(), []);
  const unreachable = status.value?.problems.find(({ code }) => code === 'loopback-only');
  return (
    <>
      <fieldset class="ways" aria-label="How Grove runs on the new machines">
        {(Object.keys(lines) as (keyof typeof lines)[]).map((name) => (
          <label key={name} class="tick">
            <input type="radio" name="way" checked={way === name} onChange={() => setWay(name)} />
            <span>{name}</span>
          </label>
        ))}
      </fieldset>
      <div class="field">
        <label for="join-line">Paste this line on each new machine</label>
        <textarea
          id="join-line"
          class="invite mono"
          readOnly
          rows={4}
          value={line}
          onFocus={(event) => event.currentTarget.select()}
        />
        <p class="hint">
          Keep it secret: until {localMomentText(created.expires_at)} any machine with it can join. It is
          shown only now.
        </p>
      </div>
      {created.notes?.map((note) => (
        <Paragraph key={note} class="warning" text={note} />
      ))}
      {unreachable !== undefined && <Paragraph class="warning" text={unreachable.message} />}
      <Loaded of={tokensQuery} what="the arrivals">
        {(tokens) => {
          const token = tokens.find(({ id }) => id === created.id);
          return token !== undefined && <Arrivals token={token} />;
        }}
      </Loaded>
      <div class="form-actions">
        <button type="button" onClick={closeDialog}>
          Done
        </button>
        <button ref={copy} type="button" class="primary" onClick={() => copyText(line, 'the line')}>
          <Icon name="copy" /> Copy the line
        </button>
      </div>
    </>
  );
}

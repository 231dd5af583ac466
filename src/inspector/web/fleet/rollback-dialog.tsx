/**
 * Takes an app back to an earlier release, as `seedling-ctl apps rollback` does, after naming that release.
 */
import { useRef, useState } from 'preact/hooks';
import { shortFingerprint } from '../../../node/protocol/index.ts';
import { releaseTitle } from '../../../support/text/index.ts';
import type { ResultOf } from '../../contract.ts';
import { query } from '../data/query.ts';
import type { DialogOf } from '../grove/dialog-state.ts';
import { GoingBack } from '../history/going-back.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Field } from '../parts/field.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Paragraph } from '../parts/sentence.tsx';
import { ReleaseTitle } from './releases.tsx';

type Opened = DialogOf<'rollback'>;
type Releases = ResultOf<'/grove/releases'>;
type Place = Releases['releases'][number]['places'][number];

/**
 * The words for the leader's own choice. A new leader lacks the reports of earlier releases, and may choose
 * one that failed.
 */
function leadersChoice(preview: ResultOf<'/grove/rollback'> | null): string {
  return preview?.unproven ? 'an earlier release, which may have failed' : 'the last good release';
}

export function RollbackDialog({ app, advised }: Opened) {
  return (
    <Dialog title={`Roll back ${app}`}>
      <Loaded of={query('/grove/releases', { app })} what={`the releases of ${app}`}>
        {(known) => <RollbackForm {...known} advised={advised} />}
      </Loaded>
    </Dialog>
  );
}

function RollbackForm({ app, releases, advised }: Releases & Pick<Opened, 'advised'>) {
  // The choices stay as they were when the dialog opened, so that a colleague's change cannot move the
  // selection.
  const [places] = useState(() =>
    placeChoices(
      releases.flatMap((one) => one.places),
      advised,
    ),
  );
  const [targets] = useState(
    () =>
      new Map(
        releases.map((one) => [`${releaseTitle(one)}${one.failed ? ' (failed)' : ''}`, { to: one.digest }]),
      ),
  );
  const [place, setPlace] = useState([...places.keys()][0] ?? '');
  const [target, setTarget] = useState<string | null>(null);
  const wanted = { app, ...places.get(place), ...targets.get(target ?? '') };
  // The preview of a named release says nothing of the leader's choice.
  const chosen = useRef('an earlier release');
  function choice(preview: ResultOf<'/grove/rollback'> | null): string {
    if (target === null && preview !== null) chosen.current = leadersChoice(preview);
    return chosen.current;
  }
  return (
    <GoingBack method="/grove/rollback" wanted={wanted} submit="Roll back">
      {(preview) => (
        <>
          <Field label="For" kind="choice" choices={[...places.keys()]} value={place} change={setPlace} />
          <Field
            label="Back to"
            kind="choice"
            choices={[choice(preview), ...targets.keys()]}
            value={target ?? choice(preview)}
            change={(title) => setTarget(targets.has(title) ? title : null)}
          />
          {preview !== null && (
            <p>
              A new version publishes <ReleaseTitle release={preview.release} />. Other params stay as they
              are, and no migration is undone.
            </p>
          )}
          {preview?.passed_over?.map(({ release, text }) => (
            <Paragraph key={release.digest} class="note" text={text} />
          ))}
        </>
      )}
    </GoingBack>
  );
}

type Choice = [title: string, { on: string } | { on_all: true }];

/** The advised place comes first, also where the app is no longer set. */
function placeChoices(places: readonly Place[], advised: Opened['advised']) {
  const choices = places.map(choiceOfPlace);
  if (advised === undefined) return new Map(choices);
  const { on } = advised;
  if (on === undefined) return new Map([choiceOfPlace({}), ...choices]);
  const known = places.find(
    ({ group, member }) => on === (member ? shortFingerprint(member.fingerprint) : group),
  );
  const first: Choice = known ? choiceOfPlace(known) : [on, { on }];
  return new Map([first, ...choices]);
}

function choiceOfPlace({ group, member }: Pick<Place, 'group' | 'member'>): Choice {
  if (member !== undefined) return [`the member ${member.label}`, { on: member.fingerprint }];
  return group === undefined ? ['the whole grove', { on_all: true }] : [`the group ${group}`, { on: group }];
}

/** Takes an app back to an earlier release, as `seedling-ctl apps rollback` does, after naming that release. */
import { useState } from 'preact/hooks';
import { releaseTitle } from '../../../text/index.ts';
import type { ResultOf } from '../../contract.ts';
import { query } from '../data/query.ts';
import { closeDialog } from '../grove/dialog-state.ts';
import { GoingBack } from '../history/going-back.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Field } from '../parts/field.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { ReleaseTitle } from './releases.tsx';

type Releases = ResultOf<'/grove/releases'>;
type Place = Releases['releases'][number]['places'][number];

const lastGood = 'the last good release';

// w[impl view.releases]
export function RollbackDialog({ app }: { readonly app: string }) {
  return (
    <Dialog title={`Roll back ${app}`} close={closeDialog}>
      <Loaded of={query('/grove/releases', { app })} what={`the releases of ${app}`}>
        {(known) => <RollbackForm {...known} />}
      </Loaded>
    </Dialog>
  );
}

function RollbackForm({ app, releases }: Releases) {
  // The choices stay as they were when the dialog opened, so that a colleague's change cannot move the selection.
  const [places] = useState(() => new Map(releases.flatMap((one) => one.places).map(choiceOfPlace)));
  const [targets] = useState(
    () =>
      new Map(
        releases.map((one) => [`${releaseTitle(one)}${one.failed ? ' (failed)' : ''}`, { to: one.digest }]),
      ),
  );
  const [place, setPlace] = useState([...places.keys()][0] ?? '');
  const [target, setTarget] = useState(lastGood);
  const wanted = { app, ...places.get(place), ...targets.get(target) };
  return (
    <GoingBack method="/grove/rollback" wanted={wanted} submit="Roll back">
      {(preview) => (
        <>
          <Field label="For" kind="choice" choices={[...places.keys()]} value={place} change={setPlace} />
          <Field
            label="Back to"
            kind="choice"
            choices={[lastGood, ...targets.keys()]}
            value={target}
            change={setTarget}
          />
          {preview !== null && (
            <p>
              A new version publishes <ReleaseTitle release={preview.release} />. Other params stay as they
              are, and no migration is undone.
            </p>
          )}
        </>
      )}
    </GoingBack>
  );
}

function choiceOfPlace({ group, member }: Place): [title: string, { on: string } | { on_all: true }] {
  if (member !== undefined) return [`the member ${member.label}`, { on: member.fingerprint }];
  return group === undefined ? ['the whole grove', { on_all: true }] : [`the group ${group}`, { on: group }];
}

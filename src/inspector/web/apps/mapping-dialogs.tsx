/** The dialogs for letting an app param follow a param, and for ending that. */

import { useState } from 'preact/hooks';
import { appsQuery, type Mapping, shownApp } from '../data/node.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { hasSecretKind } from '../params/typed-value.ts';
import { valuesQuery } from '../params/values.ts';
import { Field } from '../parts/field.tsx';

export function MapDialog() {
  const names = (appsQuery.value.value ?? []).map(({ app }) => app);
  const [wantedApp, setApp] = useState('');
  // The list of apps may arrive after the dialog opened.
  const chosenApp = names.find((name) => name === wantedApp) ?? names[0] ?? '';
  const details = chosenApp === '' ? null : shownApp(chosenApp);
  const free = details?.params.filter(({ grove_param }) => grove_param === null);
  const [chosenParam, setParam] = useState('');
  const follower = free?.find(({ name }) => name === chosenParam) ?? free?.[0];
  const appParam = follower?.name ?? '';
  // The node refuses to give a secret of the grove to an app param that is not secret itself.
  const params = [...new Map((valuesQuery.value.value ?? []).map((value) => [value.name, value])).values()];
  const fitting = params.filter((param) => !hasSecretKind(param) || follower?.secret === true);
  const [chosenGroveParam, setGroveParam] = useState('');
  const groveParam = (fitting.find(({ name }) => name === chosenGroveParam) ?? fitting[0])?.name ?? '';
  return (
    <ChangeDialog
      title="Follow a param"
      method="/grove/map"
      params={() => ({ app: chosenApp, app_param: appParam, grove_param: groveParam })}
      submit="Follow"
      disabled={appParam === '' || groveParam === ''}
      expects={false}
      said={() => `${chosenApp}: ${appParam} follows ${groveParam} now.`}
    >
      <p>
        The app on this node gets the grove’s value, now and whenever it changes. You cannot set the app param
        by hand while it follows.
      </p>
      <Field label="App" kind="choice" choices={names} value={chosenApp} change={setApp} required />
      <Field
        label="App param"
        kind="choice"
        choices={(free ?? []).map(({ name }) => name)}
        value={appParam}
        change={setParam}
        required
        hint={free?.length === 0 ? `Every app param of ${chosenApp} follows a param already.` : undefined}
      />
      <Field
        label="Param of the grove"
        kind="choice"
        choices={fitting.map(({ name }) => name)}
        value={groveParam}
        change={setGroveParam}
        required
        {...(fitting.length < params.length
          ? { hint: 'Secrets of the grove are offered for secret app params only.' }
          : {})}
      />
    </ChangeDialog>
  );
}

export function UnmapDialog({ mapping }: { readonly mapping: Mapping }) {
  const { app, app_param, grove_param } = mapping;
  return (
    <ChangeDialog
      title={`${app}: stop following ${grove_param}`}
      method="/grove/unmap"
      params={() => ({ app, app_param })}
      submit="Stop following"
      dangerous
      expects={false}
      said={() => `${app}: ${app_param} no longer follows ${grove_param}.`}
    >
      <p>
        {app_param} keeps the value it has and no longer follows <strong>{grove_param}</strong>.
      </p>
    </ChangeDialog>
  );
}

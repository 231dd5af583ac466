/** Local apps: creating, setting a value by hand, removing. */

import { useState } from 'preact/hooks';
import { secretIn } from '../../../support/text/index.ts';
import { useDraft } from '../data/drafts.ts';
import type { AppListEntry } from '../data/node.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { Field } from '../parts/field.tsx';
import { Opens } from '../parts/opens.tsx';
import { SecretEditor, ValueEditor } from '../parts/value-editor.tsx';
import type { ShownAppParam } from './app-fields.ts';
import { CreateAppFromDialog } from './definition-dialogs.tsx';

export function CreateAppDialog() {
  const draft = useDraft('create app', { app: '', names: '', command: '' });
  const { app, names, command } = draft.typed;
  const change = (changed: Partial<typeof draft.typed>): void => draft.change({ ...draft.typed, ...changed });
  return (
    <ChangeDialog
      title="Create an app"
      method="/apps/create"
      params={() => ({
        app: app.trim(),
        params: names
          .split(/[\s,]+/)
          .filter(Boolean)
          .map((name) => ({ name, kind: 'text' })),
        ...(command.trim() === '' ? {} : { on_change: { command: command.split('\n').filter(Boolean) } }),
      })}
      submit="Create"
      expects={false}
      draft={draft}
      said={() => `The app ${app} is created on this node.`}
      warnings={({ warnings }) => warnings}
    >
      <p>
        For kinds, defaults, secrets, templates and services{' '}
        <Opens class="link" dialog={<CreateAppFromDialog />}>
          describe it in a file
        </Opens>
        .
      </p>
      <Field label="Name" value={app} change={(text) => change({ app: text })} required />
      <Field
        label="App params"
        value={names}
        change={(text) => change({ names: text })}
        hint="Names, separated by spaces. All of them are plain text."
      />
      <Field
        label="Command to run on a change"
        kind="lines"
        value={command}
        change={(text) => change({ command: text })}
        hint="One argument a line, the program first. It runs without a shell."
        monospaced
      />
    </ChangeDialog>
  );
}

export function SetAppParamDialog({ app, param }: { readonly app: string; readonly param: ShownAppParam }) {
  const { name, secret: isSecret } = param;
  const present = param.value ?? param.default_value;
  const begin = present ?? '';
  const withoutSecret = (text: string) => (isSecret || secretIn(name, text) !== null ? '' : text);
  const draft = useDraft(`set ${name} of ${app}`, begin, withoutSecret);
  const { typed: value, change: setValue } = draft;
  const [isEmptyMeant, meanEmpty] = useState(param.is_set && begin === '' && !isSecret);
  return (
    <ChangeDialog
      title={`Set ${name} of ${app}`}
      method="/apps/params/set"
      params={() => ({ app, name, value })}
      submit="Set"
      draft={draft}
      expects={false}
      said={() => `${name} of ${app} is set on this node.`}
    >
      {isSecret ? (
        <SecretEditor
          label="Value"
          value={value}
          change={setValue}
          hint="Kept encrypted on this node, and shown nowhere."
        />
      ) : (
        <ValueEditor
          label="Value"
          name={name}
          value={value}
          change={setValue}
          present={present}
          whySecret="It is kept and shown as plain text: give the app param the kind password in the definition of the app."
          isEmptyMeant={isEmptyMeant}
          meanEmpty={meanEmpty}
        />
      )}
    </ChangeDialog>
  );
}

export function RemoveAppDialog({ app }: { readonly app: AppListEntry }) {
  const name = app.app;
  return (
    <ChangeDialog
      title={`Remove the app ${name}`}
      method="/apps/remove"
      params={() => ({ app: name })}
      submit={`Remove ${name}`}
      dangerous
      expects={false}
      said={() => `The app ${name} is removed from this node.`}
    >
      <p>
        The node deletes the app’s values and runs, and its app params stop following. Its files and its
        program stay as they are.
      </p>
    </ChangeDialog>
  );
}

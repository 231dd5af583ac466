/**
 * An app's definition as the text that `seedling-ctl apps apply` takes: creating an app from it, and changing
 * one after a preview.
 */

import { useState } from 'preact/hooks';
import { appStateFields, paramStateFields } from '../../../deploy/apps/rules/index.ts';
import type { Json, ResultOf } from '../../contract.ts';
import { notify } from '../app/notices.tsx';
import { useDraft } from '../data/drafts.ts';
import type { ShownApp } from '../data/node.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { ActionForm } from '../parts/action-form.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { DifferenceLines } from '../parts/difference.tsx';
import { DraftNote } from '../parts/draft-note.tsx';
import { FileText } from '../parts/file-text.tsx';
import { PreviewBox } from '../parts/preview.tsx';
import { Paragraph, withLineEnds } from '../parts/sentence.tsx';

const hint = 'YAML or JSON, as the manual’s page on apps describes it.';

const example = `app: my-app
params:
  - name: greeting
    default_value: hello
#  - name: token
#    kind: password          # kept encrypted, set on this node
#render:
#  - target: /etc/my-app.conf
#    template: |
#      greeting = {{greeting}}
#on_change: [/usr/local/bin/my-app-changed]
#signal: {pid_file: /run/my-app.pid, signal: SIGHUP}
#restart: {unit: my-app.service}
`;

export function CreateAppFromDialog() {
  const draft = useDraft('create app from text', '');
  const { typed: text, change: setText } = draft;
  return (
    <ChangeDialog
      title="Create an app from a file"
      method="/apps/create-from"
      params={() => ({ text })}
      submit="Create"
      expects={false}
      draft={draft}
      said={(_seq, { app }) => `The app ${app} is created on this node.`}
      warnings={({ warnings }) => warnings}
    >
      <FileText label="Definition" hint={hint} text={text} change={setText} />
      <details>
        <summary>An example</summary>
        <pre class="output">{example}</pre>
      </details>
    </ChangeDialog>
  );
}

/** The answer of `/apps/apply` with `dry_run`. */
type Preview = Extract<ResultOf<'/apps/apply'>, { readonly files: unknown }>;

export function ChangeAppDialog({ app }: { readonly app: ShownApp }) {
  const name = app.app;
  const draft = useDraft(`change app ${name}`, definitionText(app));
  const text = draft.typed;
  const [previewed, setPreviewed] = useState<{ readonly of: string; readonly preview: Preview } | null>(null);
  const preview = previewed?.of === text ? previewed.preview : null;
  const isReady = preview?.app === name;
  return (
    <Dialog title={`Change the app ${name}`}>
      <ActionForm
        method="/apps/apply"
        params={() => ({ text, dry_run: !isReady })}
        submit={isReady ? 'Apply' : 'Preview'}
        cancel={() => draft.close()}
        done={(answer) => {
          if ('files' in answer) return setPreviewed({ of: text, preview: answer });

          notify(`The app ${name} is changed on this node.`);
          draft.close();
        }}
      >
        <DraftNote draft={draft} />
        <FileText label="Definition" hint={hint} text={text} change={draft.change} />

        {preview !== null && !isReady && (
          <p class="refusal" role="alert">
            This defines the app {preview.app}, and not {name}. An app cannot be renamed: create a new one.
          </p>
        )}
        {isReady && <PreviewOf preview={preview} />}
      </ActionForm>
    </Dialog>
  );
}

function PreviewOf({ preview }: { readonly preview: Preview }) {
  const { changed, dropped, mapped, unmapped, files, runs, warnings = [] } = preview;
  const sentences = [
    changed.length === 0
      ? 'The definition stays as it is.'
      : `Changed in the definition: ${changed.join(', ')}.`,
    ...dropped.map((name) => `The value of ${name} is dropped.`),
    ...mapped.map(({ app_param, grove_param }) => `${app_param} follows ${grove_param}.`),
    ...unmapped.map(({ app_param, grove_param }) => `${app_param} stops following ${grove_param}.`),
    ...runs.map((run) => `Then: ${run}`),
  ];
  return (
    <PreviewBox>
      {sentences.map((text) => (
        <p key={text}>{withLineEnds(text)}</p>
      ))}
      {files
        .filter(({ state }) => state !== 'same')
        .map(({ target, detail, diff }) => (
          <div key={target}>
            <code>{target}</code> {detail}
            {diff !== null && <DifferenceLines text={diff} />}
          </div>
        ))}
      {warnings.map((warning) => (
        <Paragraph key={warning} class="warning" text={warning} />
      ))}
    </PreviewBox>
  );
}

type Fields = { readonly [field: string]: Json };

/**
 * An app's definition as YAML for the editor. Strings are quoted as in JSON, and templates stand as blocks.
 */
function definitionText(shown: ShownApp): string {
  const params = shown.params.map((param) => {
    const defaults = (['required', 'description', 'secret'] as const).filter((field) => !param[field]);
    return without(param, [
      ...(paramStateFields satisfies readonly (keyof ShownApp['params'][number])[]),
      ...defaults,
    ]);
  });
  return `${linesOf({ ...without(shown, appStateFields satisfies readonly (keyof ShownApp)[]), params }).join('\n')}\n`;
}

function without(fields: object, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

/**
 * Whole lines of printable characters, the first not indented: such a text reads back unchanged from a block.
 */
const fitsBlock = /^[!-~][\t -~]*\n(?:[\t -~]*\n)*(?<!\n\s*\n)$/;

function linesOf(fields: Fields): readonly string[] {
  return Object.entries(fields).flatMap(([name, value]) => {
    const key = /^[a-z][\w-]{3,}$|^app$/.test(name) ? name : JSON.stringify(name);
    if (value === null || (typeof value === 'object' && Object.keys(value).length === 0)) return [];
    if (typeof value === 'string' && fitsBlock.test(value))
      return [`${key}: |`, ...indented(value.slice(0, -1).split('\n'))];
    if (typeof value !== 'object') return [`${key}: ${JSON.stringify(value)}`];
    if (!Array.isArray(value)) return [`${key}:`, ...indented(linesOf(value as Fields))];
    if (value.every((item) => typeof item === 'string'))
      return [`${key}: [${value.map((item) => JSON.stringify(item)).join(', ')}]`];
    const items = value.flatMap((item) =>
      linesOf(item as Fields).map((line, place) => `${place === 0 ? '-' : ' '} ${line}`),
    );
    return [`${key}:`, ...indented(items)];
  });
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}

/** Local apps of this node, their values, and whether their last run went well. */
import { useEffect, useState } from 'preact/hooks';
import { notify } from '../app/notices.tsx';
import { type App, apps, can, mappings, refresh } from '../data/node.ts';
import { request } from '../data/request.ts';
import { Icon } from '../parts/icon.tsx';
import { LongText } from '../parts/long-text.tsx';
import { ScrollBox } from '../parts/scroll-box.tsx';
import { Section } from '../parts/section.tsx';
import { sentence } from '../parts/sentence.tsx';
import { Ago } from '../parts/time.tsx';
import {
  type AppParamShown,
  type AppRun,
  appName,
  appParams,
  appProblem,
  appRuns,
  appState,
} from './app-fields.ts';
import { openDialog } from './dialog-state.ts';
import { foundCount, isFound } from './find.tsx';

export function Apps() {
  if (!can('/apps/list')) return null;
  const found = apps.value.filter((app) => isFound(appName(app)));
  return (
    <Section
      title="Apps on this node"
      id="apps"
      count={foundCount(found.length, apps.value.length)}
      actions={
        can('/apps/create') && (
          <button type="button" onClick={() => (openDialog.value = { kind: 'create-app' })}>
            <Icon name="plus" /> Create an app…
          </button>
        )
      }
    >
      {apps.value.length === 0 ? (
        <p class="empty">There is no app on this node. An app is what a parameter of the grove configures.</p>
      ) : (
        <ul class="apps">
          {found.map((app) => (
            <AppItem key={appName(app)} app={app} />
          ))}
        </ul>
      )}
    </Section>
  );
}

function AppItem({ app }: { readonly app: App }) {
  const name = appName(app);
  const problem = appProblem(app);
  const shown = useDetails(app);
  return (
    <li>
      <div class="app">
        <h3>{name}</h3>
        <span class={`chip ${appState(app).tone}`}>{appState(app).word}</span>
        <AppActions app={app} />
      </div>
      {problem !== null && <p class="refusal">{sentence(problem)}</p>}
      <ul class="app-params">
        {appParams(shown).map((param) => (
          <AppParam key={param.name} app={name} param={param} />
        ))}
      </ul>
      <Runs app={name} runs={appRuns(shown)} />
    </li>
  );
}

const stuck: ReadonlySet<unknown> = new Set(['retrying', 'held', 'rolled-back']);

function AppActions({ app }: { readonly app: App }) {
  const name = appName(app);
  return (
    <span class="param-actions">
      {stuck.has(app.state) && <Act app={name} method="/apps/retry" text="Try again" done="is tried again" />}
      {app.state === 'operating' && <Act app={name} method="/apps/cancel" text="Stop" done="is stopped" />}
      {app.state === 'idle' && <Act app={name} method="/apps/run" text="Run" done="runs" />}
      {app.state === 'not-installed' && (
        <Act app={name} method="/apps/install/invoke" text="Install" done="is being installed" />
      )}
      {can('/apps/remove') && (
        <button
          type="button"
          class="quiet-danger"
          aria-label={`Remove ${name}`}
          onClick={() => (openDialog.value = { kind: 'remove-app', app })}
        >
          Remove…
        </button>
      )}
    </span>
  );
}

interface ActProps {
  readonly app: string;
  readonly method: string;
  readonly text: string;
  /** The message shown after the action succeeded. */
  readonly done: string;
}

function Act({ app, method, text, done }: ActProps) {
  if (!can(method)) return null;
  return (
    <button
      type="button"
      aria-label={`${text}: ${app}`}
      onClick={() => void act(method, { app }, `${app} ${done}.`)}
    >
      {text}
    </button>
  );
}

// w[impl view.output]
/** What was run for an app, with what it printed: a command that failed says why there. */
function Runs({ app, runs }: { readonly app: string; readonly runs: readonly AppRun[] }) {
  if (runs.length === 0) return null;
  return (
    <details class="removed">
      <summary>
        What was run for it<span class="unseen">: {app}</span>
      </summary>
      <ol class="runs">
        {runs.map(({ id, words, startedAt, isBad, output }) => (
          <li key={id}>
            <Ago time={startedAt} />
            <span class={isBad ? 'bad-run' : ''}>{words}</span>
            {output !== null && (
              <ScrollBox element="pre" class="output" label={`Output of ${words}`}>
                {output}
              </ScrollBox>
            )}
          </li>
        ))}
      </ol>
    </details>
  );
}

/** `/apps/show` of one app, read again whenever the list changed. */
function useDetails(app: App): App {
  const [details, setDetails] = useState<App>(app);
  useEffect(() => {
    if (!can('/apps/show')) return;
    void request<App>('/apps/show', { app: appName(app) }).then((answer) => {
      if (answer.ok) setDetails(answer.value);
    });
  }, [app]);
  return details;
}

function AppParam({ app, param }: { readonly app: string; readonly param: AppParamShown }) {
  const bound = mappings.value.find((mapping) => mapping.app === app && mapping.app_param === param.name);
  const { name, value, isSecret, isSet } = param;
  return (
    <li>
      <span class="param-name">{name}</span>
      {isSecret ? (
        <span class="value">secret, never shown</span>
      ) : (
        <LongText text={value} what={`${name} of ${app}`} />
      )}
      {bound === undefined ? (
        <span class="param-actions">
          {isSet && can('/apps/params/unset') && (
            <button
              type="button"
              class="quiet-danger"
              aria-label={`Unset ${name} of ${app}`}
              onClick={() =>
                void act('/apps/params/unset', { app, name }, `${name} of ${app} is unset on this node.`)
              }
            >
              Unset
            </button>
          )}
          {can('/apps/params/set') && (
            <button
              type="button"
              aria-label={`Set ${name} of ${app}`}
              onClick={() => (openDialog.value = { kind: 'set-app-param', app, param })}
            >
              Set…
            </button>
          )}
        </span>
      ) : (
        <span class="faint">follows {bound.grove_param}</span>
      )}
    </li>
  );
}

async function act(method: string, params: { readonly [name: string]: string }, done: string): Promise<void> {
  const answer = await request(method, params);
  if (answer.ok) notify(done);
  else notify(sentence(answer.refusal.message), 'bad');
  await refresh();
}

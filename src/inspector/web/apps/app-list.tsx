/** Local apps of this node, their values, and whether their last run went well. */

import '../styles/apps.css';
import { useState } from 'preact/hooks';
import { fetchText } from '../../../node/protocol/index.ts';
import type { MethodName, RequestOf } from '../../contract.ts';
import { notify } from '../app/notices.tsx';
import {
  type AppListEntry,
  appsQuery,
  can,
  refresh,
  refusesValue,
  type ShownApp,
  shownApp,
} from '../data/node.ts';
import { request } from '../data/request.ts';
import { isFound } from '../grove/find.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { LongText } from '../parts/long-text.tsx';
import { Opens } from '../parts/opens.tsx';
import { ScrollBox } from '../parts/scroll-box.tsx';
import { Section } from '../parts/section.tsx';
import { Paragraph, sentence } from '../parts/sentence.tsx';
import { Ago } from '../parts/time.tsx';
import { CreateAppDialog, RemoveAppDialog, SetAppParamDialog } from './app-dialogs.tsx';
import { type AppRun, appRuns, appState, type ShownAppParam, sourceWords } from './app-fields.ts';
import { ChangeAppDialog } from './definition-dialogs.tsx';

export function AppList() {
  const list = appsQuery.value.value;
  return (
    <Section
      title="Apps"
      id="apps"
      count={list?.length}
      actions={
        <Opens needs="/apps/create" dialog={<CreateAppDialog />}>
          <Icon name="plus" /> Create an app…
        </Opens>
      }
    >
      <Loaded of={appsQuery} what="the apps">
        {(apps) =>
          apps.length === 0 ? (
            <p class="empty">
              There is no app on this node. An app is a program that the grove’s params configure.
            </p>
          ) : (
            <ul class="apps">
              {apps
                .filter((app) => isFound(app.app))
                .map((app) => (
                  <AppItem key={app.app} app={app} isFew={apps.length <= unfoldedMax} />
                ))}
            </ul>
          )
        }
      </Loaded>
    </Section>
  );
}

/** Each app's details are a query of their own, and a page has a bounded number of those. */
const unfoldedMax = 12;

function AppItem({ app, isFew }: { readonly app: AppListEntry; readonly isFew: boolean }) {
  const name = app.app;
  const problem = app.last_error;
  const [isOpen, open] = useState(false);
  const details = isFew || isOpen ? shownApp(name) : null;
  const { word, tone } =
    app.state === 'idle' && refusesValue(name)
      ? { word: 'refuses a value', tone: 'bad' }
      : appState(app, details);
  return (
    <li>
      <div class="app">
        <h3>{name}</h3>
        <span class={`chip ${tone}`}>{word}</span>
        {app.health === 'unhealthy' && <span class="chip bad">unhealthy</span>}
        <AppActions app={app} details={details} />
      </div>
      {details?.fetch_progress && <p class="faint">Fetched {fetchText(details.fetch_progress)}.</p>}
      {problem !== null && <Paragraph class="refusal" text={problem} />}
      {!isFew && (
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => open(!isOpen)}>
          App params and runs<span class="unseen"> of {name}</span>
        </button>
      )}
      <ul class="app-params">
        {details?.params.map((param) => (
          <ParamLine key={param.name} app={name} param={param} />
        ))}
      </ul>
      <Runs app={name} runs={details === null ? [] : appRuns(details)} />
    </li>
  );
}

const stuck: ReadonlySet<unknown> = new Set(['retrying', 'held', 'rolled-back']);

function AppActions({ app, details }: { readonly app: AppListEntry; readonly details: ShownApp | null }) {
  const name = app.app;
  return (
    <span class="param-actions">
      {details?.hold !== undefined && (
        <Act app={name} method="/apps/resume" text="Resume" done="is resumed" />
      )}
      {stuck.has(app.state) && details?.hold === undefined && (
        <Act app={name} method="/apps/retry" text="Try again" done="is tried again" />
      )}
      {app.state === 'operating' && <Act app={name} method="/apps/cancel" text="Stop" done="is stopped" />}
      {app.state === 'idle' && <Act app={name} method="/apps/run" text="Run" done="runs" />}
      {app.state === 'not-installed' && (
        <Act app={name} method="/apps/install/invoke" text="Install" done="is being installed" />
      )}
      {details !== null && (
        <Opens
          needs="/apps/apply"
          aria-label={`Change the app ${name}`}
          dialog={<ChangeAppDialog app={details} />}
        >
          Change…
        </Opens>
      )}
      <Opens
        needs="/apps/remove"
        class="quiet-danger"
        aria-label={`Remove ${name}`}
        dialog={<RemoveAppDialog app={app} />}
      >
        Remove…
      </Opens>
    </span>
  );
}

interface ActProps {
  readonly app: string;
  readonly method: MethodName;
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

/** What was run for an app, with what it printed: a command that failed says why there. */
function Runs({ app, runs }: { readonly app: string; readonly runs: readonly AppRun[] }) {
  if (runs.length === 0) return null;
  return (
    <details class="app-runs">
      <summary>
        Last runs<span class="unseen">: {app}</span>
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

function ParamLine({ app, param }: { readonly app: string; readonly param: ShownAppParam }) {
  // `runs_with` is there only while the app runs with another value. It is null for none, and for a secret.
  const { name, runs_with: runsWith, secret: isSecret, is_set: isSet, grove_param: follows } = param;
  return (
    <li>
      <span class="param-name">{name}</span>
      <div>
        {isSecret ? (
          <em class="faint">secret, never shown</em>
        ) : (
          <LongText text={param.value ?? param.default_value} what={`${name} of ${app}`} />
        )}
        {runsWith !== undefined && (
          <div class="runs-with">
            <span class="faint">
              runs with{isSecret ? ' another secret, or none' : runsWith === null && ' no value'}
            </span>
            {runsWith !== null && <LongText text={runsWith} what={`the running ${name} of ${app}`} />}
          </div>
        )}
      </div>
      {follows === null ? (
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
          <Opens
            needs="/apps/params/set"
            aria-label={`Set ${name} of ${app}`}
            dialog={<SetAppParamDialog app={app} param={param} />}
          >
            Set…
          </Opens>
        </span>
      ) : (
        <span class="faint">
          follows {follows}
          {sourceWords(param)}
        </span>
      )}
    </li>
  );
}

async function act<Name extends MethodName>(
  method: Name,
  params: RequestOf<Name>,
  done: string,
): Promise<void> {
  const answer = await request(method, params);
  if (answer.ok) notify(done);
  else notify(sentence(answer.refusal.message), 'bad');
  await refresh();
}

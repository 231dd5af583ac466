/** The table of apps, and its rows for one app on one member: its state, what it runs, and why it fails. */
import { Opens } from '../parts/opens.tsx';
import { capitalised, opened, WithCommands } from '../parts/sentence.tsx';
import '../styles/fleet.css';
import type { ComponentChildren } from 'preact';
import {
  type FleetState,
  fleetStateWord,
  isRetriable,
  reasonWithRelease,
  repairWords,
  runsWords,
} from '../../../support/text/index.ts';
import type { MemberName, ResultOf } from '../../contract.ts';
import { resumeOn } from '../grove/advice.tsx';
import type { DialogOf } from '../grove/dialog-state.ts';
import { leads } from '../grove/leader-only.tsx';
import { Ago, localMomentText } from '../parts/time.tsx';
import { ReleaseTitle } from './releases.tsx';

type MemberApp = ResultOf<'/grove/members/show'>['apps'][number];

/** An app that nobody watches is not green. */
const tones: { readonly [State in FleetState]: string } = {
  refused: 'bad',
  failing: 'bad',
  unhealthy: 'bad',
  undone: 'bad',
  held: 'warn',
  'not-heard': 'warn',
  unknown: 'warn',
  waiting: 'busy',
  unwatched: 'quiet',
  healthy: 'good',
};

const notRestarted: readonly FleetState[] = ['failing', 'undone', 'held'];

export function StateChip({ state, count }: { readonly state: FleetState; readonly count?: number }) {
  return (
    <span class={`chip ${tones[state]}`}>
      {count !== undefined && `${count.toLocaleString('en')} `}
      {fleetStateWord(state)}
    </span>
  );
}

interface AppsTableProps {
  readonly label: string;
  /** The heading of the first column. */
  readonly names: string;
  readonly children: ComponentChildren;
}

export function AppsTable({ label, names, children }: AppsTableProps) {
  return (
    <table class="apps-table" aria-label={label}>
      <thead>
        <tr>
          {[names, 'State', 'Release', 'Values', 'Actions'].map((heading) => (
            <th key={heading} scope="col">
              {heading}
            </th>
          ))}
        </tr>
      </thead>
      {children}
    </table>
  );
}

interface AppLineProps {
  readonly app: MemberApp;
  readonly member: MemberName;
  /** A member's own row has that button in its advice already. */
  readonly offersResume?: boolean;
  /** Names the member in a list of one app, and the app in a list of one member. */
  readonly children: ComponentChildren;
}

export function AppLine({ app: shown, member, offersResume, children }: AppLineProps) {
  const { app, state, since, runs, values, reason, cause_seq, output, needs_tell_leader, repaired } = shown;
  const { definition, running_definition: running = definition } = shown;
  const isExplained =
    (reason ?? cause_seq ?? output ?? needs_tell_leader ?? repaired ?? shown.status) !== undefined;
  return (
    <tbody class="app-line" data-app-line={`${app} on ${member.label}`}>
      <tr>
        <th scope="row" rowSpan={isExplained ? 2 : 1}>
          {children}
        </th>
        <td>
          <StateChip state={state} />
          {since != null && <span class="faint"> since {localMomentText(since)}</span>}
        </td>
        <td>{running && <ReleaseTitle release={running} />}</td>
        <td>{(!running || values.length > 0) && <bdi class="mono">{runsWords(runs)}</bdi>}</td>
        <td class="app-buttons">
          {isRetriable(state) && <AppButton kind="retry" app={app} member={member} />}
          {offersResume && state === 'held' && leads('/grove/resume') && (
            <Opens aria-label={`Resume ${app} on ${member.label}`} dialog={resumeOn(app, member).dialog}>
              Resume…
            </Opens>
          )}
          {!notRestarted.includes(state) && <AppButton kind="restart" app={app} member={member} />}
          <AppButton kind="diagnose" app={app} member={member} />
        </td>
      </tr>
      {isExplained && (
        <tr>
          <td colSpan={4} class="app-reason">
            {shown.status !== undefined && (
              <p>
                <bdi>{shown.status}</bdi>{' '}
                <span class="faint">
                  (<Ago time={shown.status_as_of ?? null} />)
                </span>
              </p>
            )}
            {reason !== null && (
              <p>
                <WithCommands text={opened(reasonWithRelease(reason, running))} />
              </p>
            )}
            {cause_seq !== undefined && (
              <p class="faint">
                The likely cause is {cause_seq === definition?.seq ? 'release' : 'version'} {cause_seq}.
              </p>
            )}
            {output !== undefined && !shown.is_output_in_reason && <pre class="app-output">{output}</pre>}
            {repaired && (
              <p class="faint">{capitalised(repairWords(repaired, localMomentText(repaired.at)))}.</p>
            )}
            {needs_tell_leader && (
              <p class="faint">
                To see the command's output here, put <code>tell_leader: true</code> into the definition.
              </p>
            )}
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function AppButton(dialog: DialogOf<'retry' | 'restart' | 'diagnose'>) {
  const { kind, app, member } = dialog;
  if (!leads(`/grove/${kind}`)) return null;
  const verb = capitalised(kind);
  return (
    <Opens aria-label={`${verb} ${app ?? 'all apps'} on ${member?.label ?? 'all members'}`} dialog={dialog}>
      {app === undefined ? `${verb} all…` : `${verb}…`}
    </Opens>
  );
}

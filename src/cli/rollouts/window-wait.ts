/** The end of a `--wait` for which only members with a closed maintenance window are left. */
import { hurryCommands, neverOpens, openingText, type WindowWait } from '../../deploy/rules.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { labelList, labelsOf, safe } from '../output.ts';

const timesMax = 20;

// i[impl window.wait]
export function windowError(
  lead: string,
  windows: readonly WindowWait[],
  details: CtlError['details'],
): CtlError {
  const times = [...new Set(windows.map(({ opens_at }) => opens_at))].sort(
    (left, right) => Date.parse(left) - Date.parse(right),
  );
  const named = times
    .slice(0, timesMax)
    .map(
      (time) =>
        `${labelList(labelsOf(windows.filter(({ opens_at }) => opens_at === time)))} until ${time === neverOpens ? 'their hours are no longer "never"' : safe(openingText(time))}`,
    );
  const more = times.length > timesMax ? '; `seedling-ctl rollout` lists the others' : '';
  const apps = windows.flatMap(({ apps }) => apps);
  const rest =
    details?.trial === undefined
      ? ''
      : '; `seedling-ctl trial --wait` then names any other members that wait';
  const hurry =
    apps.length === 0 ? '' : `. To skip the wait, as for a revert, run ${hurryCommands(apps)}${rest}`;
  const message = `${lead}, and these members wait for their windows: ${named.join('; ')}${more}${hurry}`;
  return new CtlError(exitCodes.awaitsWindow, 'awaits_window', message, {
    details: {
      ...details,
      members: labelsOf(windows),
      windows: windows.map(({ label, opens_at }) => ({ label, opens_at })),
    },
  });
}

/** What the leader and `check` find wrong with the maintenance windows of one member. */
import type { Value } from '../../../node/protocol/types.ts';
import { namedZone } from '../host/time-zones.ts';
import { type AppProblem, readWindow, unknownZone } from '../rules/index.ts';

type Values = ReadonlyMap<string, Value>;

export const hoursAdvice = 'Set hours such as "Mon-Fri 19:00-06:00", or "always"';

/** Like `readWindow`, and refuses a zone that this machine does not know. */
export const readKnownHours: typeof readWindow = (param) => {
  const hours = readWindow(param);
  return hours.ok && hours.zone !== undefined && namedZone(hours.zone) === null ? unknownZone : hours;
};

export function windowProblems(name: string | undefined, values: Values): readonly AppProblem[] {
  if (name === undefined) return [];
  const hours = readKnownHours(values.get(name) ?? null);
  if (hours.ok)
    return hours.doubt
      ? [{ code: 'window', name, text: `its window ${name} ${hours.doubt}`, isHarmless: true }]
      : [];
  const text = `its window ${name} ${hours.reason}, so its changes wait. ${hoursAdvice}`;
  return [{ code: 'window', name, text, isUnset: !values.has(name) }];
}

interface SecretFollower {
  readonly app: string;
  readonly window: string | undefined;
  readonly after?: readonly string[] | undefined;
  /** Names of grove params. */
  readonly secrets: readonly string[];
}

/** A client that takes a new password days before its database is locked out in between. */
export function splitSecretProblems(
  apps: readonly SecretFollower[],
  values: Values,
): readonly (AppProblem & { readonly app: string })[] {
  const hoursOf = ({ window }: SecretFollower) =>
    window === undefined ? 'always' : (values.get(window)?.value.toLowerCase() ?? window);
  const waiting = apps.filter((one) => hoursOf(one) !== 'always');
  return apps.flatMap((one) =>
    one.secrets.flatMap((name) => {
      const other = waiting.find(({ secrets }) => secrets.includes(name));
      if (other === undefined || hoursOf(other) === hoursOf(one)) return [];
      if (hoursOf(one) === 'always' && one.after?.includes(other.app)) return [];
      const text = `it shares the secret ${name} with ${other.app}, which waits for the window ${other.window}, so a new value reaches them at different times. If one logs in to the other, give both the same window`;
      return [{ code: 'split-secret', app: one.app, name, text, isHarmless: true } as const];
    }),
  );
}

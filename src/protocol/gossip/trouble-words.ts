/** The text for operators about an app that a report names, with advice. */
import type { AppTrouble } from './report-details.ts';

/** Follows the member's label: "shop failed 5 times, on_change exited with 3". */
export function troubleWords(trouble: AppTrouble): { readonly reason: string; readonly next: string | null } {
  const { app, code, count = 1, params = [] } = trouble;
  const names = params.join(', ');
  const how = failedStep(trouble);
  const after = (separator: string) => (how === null ? '' : `${separator} ${how}`);
  const show = `run \`seedling-ctl apps show ${app}\` on it`;
  switch (code) {
    case 'app-failing':
      return { reason: `${app} failed ${count === 1 ? 'once' : `${count} times`}${after(',')}`, next: show };
    case 'install-failed':
      return { reason: `${app} could not be installed${after(',')}`, next: show };
    case 'app-held':
      return {
        reason: `${app} is not tried again by itself${after(':')}`,
        next: `${show}, and then \`seedling-ctl apps retry ${app}\``,
      };
    case 'app-rolled-back':
      return {
        reason: `undid ${names === '' ? `a change of ${app}` : names}${after(':')}`,
        next: `publish another value; \`seedling-ctl apps show ${app}\` on it says more, and \`apps retry ${app}\` tries this one again`,
      };
    case 'on-hold':
      return {
        reason: `${app} is held by an operator, and takes no change`,
        next: `run \`seedling-ctl apps resume ${app}\` on it when the work there is done`,
      };
    case 'on-probation':
      return { reason: `${app} has the new values, and is on probation`, next: null };
    case 'changing':
      return { reason: `${app} is taking the new values`, next: null };
    case 'key-awaited':
      return { reason: `${app} waits for the key of ${names}`, next: null };
    case 'health-awaited':
      return { reason: `the health check of ${app} has to pass again`, next: null };
    case 'health-failing':
      return { reason: `the health check of ${app} has failed ${count} times in a row`, next: show };
    case 'param-missing':
      return {
        reason: `${app} follows ${names}, which the grove does not have for this member`,
        next: `set the param on the leader, or correct the name that ${app} follows on it`,
      };
    case 'mapping-incompatible':
      return {
        reason: `${app} cannot take the value of ${names}, and keeps the last good one`,
        next: 'publish another value; `seedling-ctl grove mappings` on it says why this one does not fit',
      };
    case 'file-differs':
      return {
        reason: `a file of ${app} was changed by hand`,
        next: `run \`seedling-ctl apps diff ${app}\` on it`,
      };
    case 'not-installed':
      return {
        reason: `${app} is not installed yet`,
        next: `run \`seedling-ctl apps install ${app}\` on it`,
      };
    case 'value-missing':
      return { reason: `${app} waits for a required value that only its own operator can set`, next: show };
    default:
      return { reason: `${app} reports ${code}`, next: show };
  }
}

function failedStep({ step, exit }: AppTrouble): string | null {
  if (step === undefined) return null;
  if (step === 'confirm') return 'the health check failed';
  if (step === 'link') return 'no new connection to the grove could be made';
  if (step === 'undo') return 'the undo failed';
  return exit === undefined ? `${step} failed` : `${step} exited with ${exit}`;
}

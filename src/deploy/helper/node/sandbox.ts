/**
 * Tells operators when the sandbox of the node's service is what stops an app, or hides what the app writes.
 */
import { readFileSync } from 'node:fs';
import { type AppDefinition, reportsDeniedRights } from '../../apps/rules/index.ts';
import type { ChangeOutcome } from '../../ports.ts';
import type { Perform } from '../calls.ts';

const advice = 'give it `user: root` and apply it with sudo';
const temporary = /(?:^|[\s"'=>])(\/(?:var\/)?tmp\/[^\s"';]*)/;

/** Whether systemd runs this process as a service that can gain no rights. */
export function isSandboxed(environment: { readonly [name: string]: string | undefined }): boolean {
  if (process.platform !== 'linux' || environment.INVOCATION_ID === undefined) return false;
  return /^NoNewPrivs:\s*1$/m.test(readFileSync('/proc/self/status', 'utf8'));
}

/** For apps without `user`. */
export function inSandbox(perform: Perform): Perform {
  return (call, hear) =>
    perform(call, (answer) =>
      hear(answer.type === 'ended' ? { ...answer, outcome: explained(answer.outcome) } : answer),
    );
}

function explained(outcome: ChangeOutcome): ChangeOutcome {
  const { failure, output } = outcome;
  if (failure === null || !(failure.mayLackRights || reportsDeniedRights(output))) return outcome;
  const message = `${failure.message}. The app runs in the sandbox of the node, which has no rights outside its data directory: ${advice}`;
  return { ...outcome, failure: { ...failure, message } };
}

/** What will seem to work and does not, for the moment at which an app is applied. */
export function sandboxDoubts(definition: AppDefinition): readonly string[] {
  const { user, render, install, migrate, on_change } = definition;
  if (user !== undefined) return [];
  const words = [
    ...render.map(({ target }) => target),
    ...(install?.command ?? []),
    ...(migrate?.command ?? []),
    ...(on_change?.command ?? []),
  ];
  const [path] = words.flatMap((word) => temporary.exec(word)?.[1] ?? []);
  if (path === undefined || !hasPrivateTemporaryDirectory()) return [];
  return [
    `no other program sees ${path}: the sandbox of the node has a /tmp of its own. For the machine's /tmp, ${advice}`,
  ];
}

function hasPrivateTemporaryDirectory(): boolean {
  return /systemd-private-\S+ \/tmp /.test(readFileSync('/proc/self/mountinfo', 'utf8'));
}

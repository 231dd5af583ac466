/** The node's end of the helper's socket. */

import { connect } from 'node:net';
import { appDefinitionSchema } from '../apps/index.ts';
import { fileReason, isCode } from '../files/index.ts';
import type { Offer } from '../ports/index.ts';
import { createCaller } from './call-stream.ts';
import { type Answer, type Perform, problemOf } from './calls.ts';
import type { InstalledApps } from './installed-apps.ts';
import { offerRequestOf, requestOf } from './node-requests.ts';

export interface HelperClient {
  readonly perform: Perform;
  readonly offer?: Perform<Offer>;
  /** What root has installed. A text says why the helper could not tell. */
  installed(): Promise<InstalledApps | string>;
  close(): void;
}

export function createHelperClient(socket: string): HelperClient {
  const caller = createCaller({
    open: () => connect(socket),
    closed: (error, hasAnswered) => closedAnswer(socket, error, hasAnswered),
    endsWhenIdle: true,
  });
  return {
    perform: (call, hear) => caller.call(requestOf(call), hear),
    offer: (offer, hear) => caller.call(offerRequestOf(offer), hear),
    installed: () =>
      new Promise((resolve) => {
        caller.call({ method: 'describe' }, (answer) => {
          resolve(installedIn(answer));
          return null;
        });
      }),
    close: caller.close,
  };
}

function closedAnswer(socket: string, error: Error | null, hasAnswered: boolean): Answer {
  // systemd takes the connection before it starts the helper, and drops it unread when that fails. The helper announces each
  // command and restart, so none has begun: the change is tried again, and is not undone as a bad one.
  if (!hasAnswered && (isCode(error, 'ECONNRESET') || isCode(error, 'EPIPE')))
    return { type: 'refused', message: 'the helper did not start: see `journalctl -u seedling-helper`' };
  if (error === null || !('syscall' in error) || error.syscall !== 'connect')
    return {
      type: 'lost',
      message: 'the helper ended before it answered: see `journalctl -u seedling-helper`',
    };
  const message = `the helper cannot be reached at ${socket} (${fileReason(error)}): run \`systemctl restart seedling-helper.socket\``;
  return { type: 'refused', message };
}

function installedIn(answer: Answer): InstalledApps | string {
  if (answer.type !== 'described') return problemOf(answer);
  const apps = answer.apps.map(({ path, definition }) => ({
    path,
    definition: appDefinitionSchema.parse(definition),
  }));
  return { apps, problems: answer.problems };
}

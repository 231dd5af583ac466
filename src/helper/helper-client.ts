/** The node's end of the helper's socket. */

import { connect } from 'node:net';
import { appDefinitionSchema } from '../apps/index.ts';
import { fileReason } from '../files/index.ts';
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
    closed: (error) => closedAnswer(socket, error),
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

function closedAnswer(socket: string, error: Error | null): Answer {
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

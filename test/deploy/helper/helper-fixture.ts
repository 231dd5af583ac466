/** A helper in this process, behind a socket in a temporary directory. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import { Helper } from '../../../src/deploy/helper/index.ts';
import { temporaryDirectory } from '../apps/fixture.ts';

export const ownUser = userInfo().username;
export const isRoot = process.getuid?.() === 0;

export function helperPlace(program = 'no worker is started') {
  const place = temporaryDirectory();
  const [apps, work] = [join(place, 'apps'), join(place, 'work')];
  for (const directory of [apps, work]) mkdirSync(directory, { mode: 0o755 });
  const signers = join(place, 'app-signers');
  let helpers = 0;
  let connections = 0;
  return {
    apps,
    work,
    signers,
    connections: () => connections,
    /** As root does by hand. */
    install(definition: { readonly [field: string]: unknown }): void {
      writeFileSync(join(apps, `${definition.app}.json`), JSON.stringify(definition), { mode: 0o644 });
    },
    /** Returns the socket. All helpers of a place have one directory. */
    start(environment: { readonly PATH?: string } = {}): string {
      const helper = new Helper({
        appsDirectory: apps,
        directory: join(place, 'state'),
        program,
        clock: systemClock,
        environment: { ...environment, SEEDLING_APP_SIGNERS: signers },
        warn: () => {},
      });
      const sockets: Socket[] = [];
      const server = createServer((socket) => {
        sockets.push(socket);
        connections += 1;
        socket.once('close', () => {
          connections -= 1;
        });
        helper.serve(socket);
      });
      helpers += 1;
      const path = join(place, `helper-${helpers}.sock`);
      server.listen(path);
      onTestFinished(async () => {
        server.close();
        for (const socket of sockets) socket.destroy();
        await helper.close();
      });
      return path;
    },
  };
}

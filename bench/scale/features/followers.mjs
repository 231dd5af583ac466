/**
 * Programs that follow values through a member's socket. Each calls `take` with every set of values, and
 * resolves with the function that stops it.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { fileOf } from '../../lib/builds.mjs';

/** Speaks the protocol itself, as a program in another language does. */
export async function followRaw(socket, name, follow, take) {
  const connection = connect(socket);
  await once(connection, 'connect');
  const send = (message) => connection.write(`${JSON.stringify(message)}\n`);
  createInterface({ input: connection }).on('line', (line) => {
    const { id, values, error } = JSON.parse(line);
    if (error !== undefined) throw new Error(`the node dismissed ${name}: ${error}`);
    send({ id });
    take(values);
  });
  send({ name, follow });
  return async () => {
    send({ bye: true });
    await once(connection, 'close');
  };
}

export async function followByLibrary(socket, name, names, take) {
  const { follow } = await import(fileOf('grove', 'src/library/follow/index.js'));
  const schemas = Object.fromEntries(names.map((one) => [one, z.string()]));
  const config = await follow({ socket }).config(schemas, take, { name });
  return () => config.stop();
}

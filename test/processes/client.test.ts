/** A program's client against a daemon that is killed. */
import Database from 'better-sqlite3';
import { expect, it, onTestFinished } from 'vitest';
import { connect, type EventLine, type GroveClient } from '../../src/cli/library/index.ts';
import { createPlace } from './support.ts';

async function leaderAndClient() {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const leader = await place.start('office');
  await leader.ask('init');
  const client = await connect({ dataDir: leader.dataDir });
  onTestFinished(client.close);
  const setMotd = (value: string) => client.request('/grove/params/set', { name: 'motd', value });
  return { place, leader, client, setMotd };
}

/** The first version or gap after this id. */
async function firstChange(dataDir: string, since: string): Promise<EventLine | undefined> {
  await using client: GroveClient = await connect({ dataDir });
  for await (const event of await client.events({ since }))
    if (event.type === 'gap' || event.type === 'grove.payload-applied') return event;
  return undefined;
}

// i[verify events.answered]
it('resumes with every answered change after kill -9, and with a gap where a power cut took its event', async () => {
  const { place, leader, client, setMotd } = await leaderAndClient();
  const events = (await client.events())[Symbol.asyncIterator]();
  await setMotd('one');
  const { id: since } = (await events.next()).value as EventLine;
  await events.return?.();
  await setMotd('two');
  await leader.stop('SIGKILL');
  const again = await place.start('office');
  expect(await firstChange(leader.dataDir, since)).toMatchObject({ seq: 3 });

  await again.stop();
  const database = new Database(`${leader.dataDir}/grove.db`);
  database.prepare('DELETE FROM node_events WHERE id > ?').run(since);
  database.close();
  await place.start('office');
  const gap = await firstChange(leader.dataDir, since);
  expect(gap).toEqual({ type: 'gap', from: since, to: expect.any(String), id: gap?.to });
});

/** What the option `notify` costs an idle leader whose members are all healthy. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { figure, table, verdict } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';
import { leaderOfMembers, until } from './leaders.mjs';

export async function benchNotifier({ members: sizes, notifierSeconds: seconds }, log) {
  const members = sizes.at(-1);
  log(`scale: the notifier of a leader with ${members} members`);
  let messages = 0;
  const receiver = createServer((_, response) => {
    messages += 1;
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  try {
    const plain = await percentOfCore(members, seconds, []);
    const url = `http://127.0.0.1:${receiver.address().port}/`;
    const notifying = await percentOfCore(members, seconds, ['--notify', url]);
    if (messages !== 1) throw new Error(`the notifier sent ${messages} messages, and not only its first`);
    const cost = notifying - plain;
    const row = [
      `the notifier, ${members} healthy members`,
      figure(plain),
      figure(notifying),
      `${figure(cost)} ${verdict(cost, { atMost: 1 })}`,
    ];
    return {
      tables: [table(['idle leader, % of a core', 'without `notify`', 'with `notify`', 'difference'], [row])],
      notes: [`The notifier: the leader's processor time in ${seconds} s, with the default grace time.`],
      data: { members, plain, notifying },
    };
  } finally {
    receiver.close();
  }
}

async function percentOfCore(members, seconds, options) {
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-notifier-'));
  let leader = null;
  try {
    leader = await leaderOfMembers(directory, members, undefined, options);
    const isHealthy = async () => (await leader.ask('/grove/rollout')).up_to_date === members;
    await until('every member is up to date', isHealthy);
    const beforeMs = await leader.probe.call('processorMs');
    await sleep(seconds * 1_000);
    return (((await leader.probe.call('processorMs')) - beforeMs) / (seconds * 1_000)) * 100;
  } finally {
    await leader?.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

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
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-notifier-'));
  const leaders = [];
  try {
    for (const args of [[], ['--notify', `http://127.0.0.1:${receiver.address().port}/`]])
      leaders.push(await leaderOfMembers(join(directory, `${leaders.length}`), members, undefined, args));
    await until('the first message has arrived', () => messages > 0);
    for (const leader of leaders)
      await until(
        'every member is up to date',
        async () => (await leader.ask('/grove/rollout')).up_to_date === members,
      );
    const [plain, notifying] = await Promise.all(leaders.map((leader) => percentOfCore(leader, seconds)));
    const cost = notifying - plain;
    const row = [
      `the notifier, ${members} healthy members`,
      figure(plain),
      figure(notifying),
      `${figure(cost)} ${verdict(cost, { atMost: 1 })}`,
    ];
    return {
      tables: [table(['idle leader, % of a core', 'without `notify`', 'with `notify`', 'difference'], [row])],
      notes: [
        `The notifier: processor time of two leaders in the same ${seconds} s, with the default grace time.`,
      ],
      data: { members, plain, notifying },
    };
  } finally {
    await Promise.all(leaders.map((leader) => leader.stop()));
    receiver.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function percentOfCore({ probe }, seconds) {
  const beforeMs = await probe.call('processorMs');
  await sleep(seconds * 1_000);
  return (((await probe.call('processorMs')) - beforeMs) / (seconds * 1_000)) * 100;
}

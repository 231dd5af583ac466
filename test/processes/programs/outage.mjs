// A leader and a member in one program, which has no free descriptor, or whose disk fails every read, for
// some seconds. Prints one line when both work again. An uncaught exception ends the program with an error.
import { closeSync, openSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

const [directory = '', fault, seconds] = process.argv.slice(2);
/** @type {typeof import('../../../src/daemon/index.ts')} */
const { startNode } = await import(new URL('../../../dist/src/daemon/index.js', import.meta.url).href);
const start = (/** @type {string} */ name) =>
  startNode({ dataDir: join(directory, name), listen: ['127.0.0.1:0'], metrics: '127.0.0.1:0' });
const [leader, member] = [await start('leader'), await start('member')];
await leader.request('/grove/init', { label: 'office' });
const created = await leader.request('/grove/token/create');
if (!created.ok) throw new Error(created.reason.message);
await member.request('/grove/join', { invite: created.value.token });
/** @type {(string | undefined)[]} */
const seen = [];
member.watch('motd', (value) => seen.push(value));
const set = (/** @type {string} */ value) => leader.request('/grove/params/set', { name: 'motd', value });
const ask = (/** @type {typeof leader} */ node, /** @type {string} */ path) =>
  fetch(new URL(path, node.metricsUrl ?? '')).then(({ status }) => status);

const end = fault === 'descriptors' ? takeDescriptors() : failReads();
for (let second = 0; second < Number(seconds); second += 1) {
  void set(`during ${second}`);
  await setTimeout(1_000);
}
end();

while (!(await set('afterwards')).ok) await setTimeout(500);
while (seen.at(-1) !== 'afterwards') await setTimeout(100);
const codes = await Promise.all(
  [leader, member].flatMap((node) => [ask(node, '/healthz'), ask(node, '/metrics')]),
);
console.log(codes.join(' '), seen.lastIndexOf(undefined));
await Promise.all([leader.close(), member.close()]);

function takeDescriptors() {
  /** @type {number[]} */
  const taken = [];
  const take = () => {
    try {
      for (;;) taken.push(openSync('/dev/null', 'r'));
    } catch (error) {
      if (Object(error).code !== 'EMFILE') throw error;
    }
  };
  take();
  const taking = setInterval(take, 20);
  return () => {
    clearInterval(taking);
    for (const descriptor of taken) closeSync(descriptor);
  };
}

/**
 * See `failing-reads.c`. SQLite's cache would hide the fault, so both nodes are made to give up, and have to
 * read again.
 */
function failReads() {
  const files = ['leader', 'member'].flatMap((name) =>
    readdirSync(join(directory, name)).map((file) =>
      join(directory, String(statSync(join(directory, name, file)).ino)),
    ),
  );
  for (const file of files) writeFileSync(file, Buffer.alloc(100_000));
  const poison = Object.defineProperty({}, 'type', {
    get: () => {
      throw new Error('a mistake');
    },
  });
  for (const { system } of [leader, member])
    for (let count = 0; count < 6; count += 1) system.supervisor.system.get('tree').send(poison);
  return () => {
    for (const file of files) writeFileSync(file, '');
  };
}

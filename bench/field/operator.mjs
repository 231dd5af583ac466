/**
 * An operator on the leader's machine. `publish COUNT GAP_MS CHARACTERS` sets so many params, and prints when each request left.
 * `await-off COUNT` prints when the leader first calls so many members off.
 */
import { randomBytes } from 'node:crypto';
import {
  connectOperator,
  readLocalOperatorKey,
  readNodeAddresses,
  readNodeFingerprint,
} from '../../dist/src/operator/index.js';
import { sleep, until } from '../lib/time.mjs';

const [task, ...numbers] = process.argv.slice(2);
const directory = process.env.SEEDLING_DATA_DIR;
const [address] = readNodeAddresses(directory);
const fingerprint = readNodeFingerprint(directory);
const client = await connectOperator({ address, fingerprint, identity: readLocalOperatorKey(directory) });
const result = await { publish, 'await-off': awaitOff }[task](...numbers.map(Number));
await client.dispose();
process.stdout.write(JSON.stringify(result));

async function publish(count, gapMs, characters) {
  const changes = [];
  for (let index = 0; index < count; index += 1) {
    await sleep(gapMs);
    const param = {
      name: `param-${index}`,
      kind: 'text',
      value: randomBytes(characters / 2).toString('hex'),
    };
    const atMs = Date.now();
    changes.push({ seq: (await request('/grove/params/set', param)).seq, atMs });
  }
  return changes;
}

async function awaitOff(count) {
  const off = async () =>
    (await request('/grove/rollout', {})).members.filter(({ state }) => state === 'off');
  const what = 'the leader calls the members off';
  await until(async () => (await off()).length >= count, { everyMs: 250, limitMs: 90_000, what });
  return Date.now();
}

async function request(method, params) {
  const answer = await client.request(method, params);
  if (!answer.ok) throw new Error(answer.reason.message);
  return answer.value;
}

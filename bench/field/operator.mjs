/** `publish.mjs COUNT GAP_MS CHARACTERS`, on the leader's machine: sets so many params, and prints when each request left. */
import { randomBytes } from 'node:crypto';
import {
  connectOperator,
  readLocalOperatorKey,
  readNodeAddresses,
  readNodeFingerprint,
} from '../../dist/src/operator/index.js';
import { sleep } from '../lib/time.mjs';

const [count, gapMs, characters] = process.argv.slice(2).map(Number);
const directory = process.env.SEEDLING_DATA_DIR;
const [address] = readNodeAddresses(directory);
const fingerprint = readNodeFingerprint(directory);
const client = await connectOperator({ address, fingerprint, identity: readLocalOperatorKey(directory) });
const changes = [];
for (let index = 0; index < count; index += 1) {
  await sleep(gapMs);
  const param = { name: `param-${index}`, kind: 'text', value: randomBytes(characters / 2).toString('hex') };
  const atMs = Date.now();
  const answer = await client.request('/grove/params/set', param);
  if (!answer.ok) throw new Error(answer.reason.message);
  changes.push({ seq: answer.value.seq, atMs });
}
await client.dispose();
process.stdout.write(JSON.stringify(changes));

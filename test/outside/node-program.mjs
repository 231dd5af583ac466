/**
 * `node-program.mjs DATA_DIR ADDRESS SKEW_MS` embeds one node. It passes its parent's requests on to the
 * node, and tells the parent all that it reads there. It is JavaScript and loads the bundle that `seedlingd`
 * runs, so that a start is quick.
 */
import { setTimeout as sleep } from 'node:timers/promises';

const [dataDir = '', address = '', skew] = process.argv.slice(2);
const lookEveryMs = 1_000;
let skewMs = Number(skew);
const realNow = Date.now;
Date.now = () => realNow() + skewMs;

/** @type {typeof import('../../src/daemon/index.ts')} */
const { startNode } = await import(new URL('../../dist/src/daemon/index.js', import.meta.url).href);
const node = await startNode({ dataDir, listen: [address], tcp: false });
/** Reads run one at a time, so that their order is known. */
let reading = Promise.resolve();
let lastSignature = '';
let lastParams = '';

node.control.subscribe(null, (line) => {
  if (!('event' in line)) return true;
  const { type, data } = line.event;
  if (type === 'grove.payload-applied') void inTurn(read);
  if (type === 'grove.fork-detected') say({ kind: 'fork', seq: Number(data.seq) });
  return true;
});
node.watch(['left', 'right'], ({ left = null, right = null }) =>
  say({ kind: 'watched', name: 'left', values: [left, right] }),
);
node.watch(['host', 'token'], ({ host = null, token = null }) =>
  say({ kind: 'watched', name: 'host', values: [host, token] }),
);
process.on('disconnect', () => process.exit());
process.on('message', async (/** @type {import('./nodes.ts').ToNode} */ message) => {
  if (message.kind === 'skew') {
    skewMs = message.skewMs;
    return;
  }
  const answer = await node.request(message.method, message.params);
  const atMs = nowMs();
  await inTurn(read);
  say({ kind: 'answer', id: message.id, answer }, atMs);
});
await inTurn(read);
say({ kind: 'started', fingerprint: node.fingerprint });
for (;;) await Promise.all([inTurn(look), sleep(lookEveryMs)]);

/** @param {() => Promise<unknown>} step */
function inTurn(step) {
  reading = reading.then(async () => void (await step()));
  return reading;
}

/** Returns null while the node is in no grove. */
async function read() {
  const beganMs = nowMs();
  const answer = await node.request('/grove/payload');
  if (!answer.ok) return null;
  const signed = /** @type {import('./history.ts').Signed} */ (/** @type {unknown} */ (answer.value));
  const { signature } = signed;
  say({ kind: 'read', beganMs, signature, ...(signature !== lastSignature && { signed }) });
  lastSignature = signature;
  return signed;
}

/** Reads the params, and a leader's verdicts. The result is dropped if the version has changed meanwhile. */
async function look() {
  const signed = await read();
  if (signed === null) return;
  const { signature, payload } = signed;
  const params = node.control.params();
  const verdict = payload.leader_fp === node.fingerprint ? await askVerdict() : null;
  if ((await read())?.signature !== signature) return;
  if (verdict !== null) say({ kind: 'verdict', signature, ...verdict });
  if (!params.ok) return;
  const plain = params.value.filter(({ kind }) => kind === 'text');
  const values = Object.fromEntries(plain.map(({ name, value }) => [name, String(value)]));
  const seen = JSON.stringify([signature, values]);
  if (seen !== lastParams) say({ kind: 'params', signature, values });
  lastParams = seen;
}

async function askVerdict() {
  const rollout = await node.request('/grove/rollout');
  const undone = await node.request('/grove/undone');
  if (!rollout.ok || !undone.ok) return null;
  return {
    upToDate: rollout.value.members.flatMap(({ state, fingerprint }) =>
      state === 'up-to-date' ? fingerprint : [],
    ),
    cannotTell: undone.value.some(({ is_base_unknown }) => is_base_unknown),
    undone: undone.value.flatMap(({ params, groups = [], members_back }) => [
      ...params,
      ...groups.map(({ group }) => group),
      ...members_back.map(({ label }) => label),
    ]),
  };
}

/** @param {import('./nodes.ts').FromNode} message */
function say(message, atMs = nowMs()) {
  process.send?.({ atMs, ...message });
}

function nowMs() {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

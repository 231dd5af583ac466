/** `crowd.mjs COUNT TOKEN`: so many whole nodes in this process, which join with the token. They run until the process is killed. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startNode } from '../../dist/src/daemon/node.js';

const [count, token] = process.argv.slice(2);
for (let index = 0; index < Number(count); index += 1) {
  const dataDir = mkdtempSync(join(tmpdir(), 'crowd-'));
  await startNode({ dataDir, listen: ['0.0.0.0:0'], join: token, quic: index % 2 === 0 });
}

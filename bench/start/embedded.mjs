/**
 * A program that imports the package at `argv[2]`, founds a grove, publishes and closes. Prints its whole
 * processor time in milliseconds.
 */
import { mkdtempSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

process.on('exit', () => {
  const { user, system } = process.cpuUsage();
  writeSync(1, `${(user + system) / 1_000}\n`);
});

const { startNode } = await import(process.argv[2]);
const dataDir = mkdtempSync(join(tmpdir(), 'start-embedded-'));
const node = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
await node.request('/grove/init', { label: 'office' });
const published = await node.request('/grove/params/set', { name: 'greeting', value: 'kia ora' });
await node.close();
if (!published.ok) throw new Error(published.reason.message);

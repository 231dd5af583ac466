/**
 * A program on a member's directory that follows twenty params. Arguments: the package's entry, the
 * directory, and `watch` or `config`.
 */
import * as z from 'zod';
import { serve } from '../../lib/child.mjs';

const [entry, dataDir, way] = process.argv.slice(2);
const names = ['note', ...Array.from({ length: 19 }, (_, number) => `setting-${number}`)];
const { startNode } = await import(entry);
const node = await startNode({ dataDir, listen: ['127.0.0.1:0'], tcp: false });
const schemas = Object.fromEntries(names.map((name) => [name, z.string().optional()]));
if (way === 'config') await node.config(schemas);
else node.watch(names, () => {});
process.on('SIGTERM', () => process.disconnect());
serve({}, () => node.close());
process.stdout.write(`ready fingerprint=${node.fingerprint} listen=${node.listening[0]}\n`);

/**
 * A program with a child of its own, beside an embedded node. Arguments: the package's entry, and the data
 * directory. After it has closed the node, it ends the child's input, and prints how the child has ended.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

const [entry = '', dataDir] = process.argv.slice(2);
const { startNode } = await import(entry);
const child = spawn('cat', { stdio: ['pipe', 'ignore', 'inherit'] });
const exited = once(child, 'exit');
const node = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
await node.close();
child.stdin.end();
process.stdout.write(JSON.stringify({ pid: process.pid, childEnd: await exited }));

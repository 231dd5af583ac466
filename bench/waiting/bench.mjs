/** What an operator waits for in a deploy, and what the wait costs. `part.mjs` measures; this file prints the rows. */
import { fileURLToPath } from 'node:url';
import { lackOfNamespaces, runPart } from '../field/bench.mjs';
import { released } from '../lib/builds.mjs';
import { figure, table, verdict } from '../lib/report.mjs';

const title = 'Waiting for a release';
const program = fileURLToPath(new URL('part.mjs', import.meta.url));

export async function benchWaiting(settings, log) {
  const lack = lackOfNamespaces();
  if (lack !== null) return { title, tables: [], notes: [`Left out. It needs ${lack}`], data: null };
  const { rounds, sites, seconds } = settings;
  const parts = {
    report: ['after a slow fetch: confirmation until the leader knows (s)', { atMost: 2, unit: ' s' }],
    restart: ['restart until confirmation (s)', { atMost: 0.7 }],
    bytes: [`a wait of ${seconds} s for ${sites} sites (MB)`, { atMost: 0.3 }],
  };
  const [data, rows] = [{}, []];
  for (const [part, [name, target]] of Object.entries(parts)) {
    log(`waiting: ${part}`);
    data[part] = await runPart(part, settings, program);
    if (data[part] === null) throw new Error(`the part ${part} failed`);
    const { grove, [released]: earlier } = data[part];
    const ratio = grove / earlier;
    rows.push([name, ...[earlier, grove, ratio].map(figure), verdict(target.unit ? grove : ratio, target)]);
  }
  const notes = [
    `The times are medians of ${rounds} releases on loopback. The fetch is capped at 100 kbit/s. The service is a Node program with \`confirm.http\`.`,
    "The wait counts a laptop's IP bytes in both directions. Its sites are keys with a signed report each, and never confirm.",
  ];
  return { title, tables: [table(['', released, 'grove', 'ratio', 'target'], rows)], notes, data };
}

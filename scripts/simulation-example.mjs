/** The test with which docs/simulation.md begins. It is valid both as JavaScript and as TypeScript. */
import { readFileSync } from 'node:fs';

const page = readFileSync(new URL('../docs/simulation.md', import.meta.url), 'utf8');

export const simulationExample = /^```js\n(.*?)^```/ms.exec(page)?.[1] ?? '';

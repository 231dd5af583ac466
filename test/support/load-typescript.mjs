/**
 * `node --import` of this file lets a worker of the tests import TypeScript with JSX, which Node's own
 * removal of types refuses.
 */

import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'rolldown/utils';

/** What `tsconfig.json` and that of the page say. */
const options = {
  tsconfig: false,
  sourcemap: true,
  typescript: { onlyRemoveTypeImports: true },
  jsx: { importSource: 'preact' },
};

registerHooks({ load });

/** @type {import('node:module').LoadHookSync} */
function load(url, context, nextLoad) {
  if (!/^file:[^?]*\.tsx?(\?|$)/.test(url)) return nextLoad(url, context);
  const path = fileURLToPath(url);
  const { code, map, errors } = transformSync(path, readFileSync(path, 'utf8'), options);
  if (errors.length > 0) throw errors[0];
  const inlineMap = Buffer.from(JSON.stringify({ ...map, sourcesContent: undefined })).toString('base64');
  const source = `${code}\n//# sourceMappingURL=data:application/json;base64,${inlineMap}`;
  return { format: 'module', source, shortCircuit: true };
}

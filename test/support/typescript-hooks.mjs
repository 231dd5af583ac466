/** A hook of Node's module loader that removes the types from our sources. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'rolldown/utils';

/** What `tsconfig.json` and that of the page say. */
const options = {
  tsconfig: false,
  sourcemap: true,
  typescript: { onlyRemoveTypeImports: true },
  jsx: { importSource: 'preact' },
};

/** @type {import('node:module').LoadHook} */
export function load(url, context, nextLoad) {
  if (!/^file:[^?]*\.tsx?(\?|$)/.test(url)) return nextLoad(url, context);
  const path = fileURLToPath(url);
  const { code, map, errors } = transformSync(path, readFileSync(path, 'utf8'), options);
  if (errors.length > 0) throw errors[0];
  const inlineMap = Buffer.from(JSON.stringify({ ...map, sourcesContent: undefined })).toString('base64');
  const source = `${code}\n//# sourceMappingURL=data:application/json;base64,${inlineMap}`;
  return { format: 'module', source, shortCircuit: true };
}

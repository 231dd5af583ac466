#!/usr/bin/env node
/**
 * A step of `npm run build`: keeps the imports of the release working, as `moved-modules.mjs` lists them. It writes a forwarding module
 * and its types at each old path, and adds the exports that have left it to a module that stayed. `forward-modules.mjs DIR` changes DIR.
 *
 * A module that stayed then imports the one that has its former exports. So that this closes no wide circle of imports, each file of
 * `src/released/exports` serves one module, imports no more than that module does, and uses none of its values while it loads.
 * The protocol's index forwards all of `src/fleet`, so no module there may use another one's values while it loads.
 */
import { appendFileSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { declaredNames } from './declared-names.mjs';
import { movedExports, movedModules, renamedExports } from './moved-modules.mjs';

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('forward-modules.mjs DIR: the folder of the compiled sources');

for (const [released, today] of Object.entries(movedModules)) {
  const path = join(folder, released);
  if (existsSync(`${path}.js`))
    throw new Error(`${released} exists: in scripts/moved-modules.mjs it belongs to movedExports`);
  forward(path, specifier(released, today), ['*']);
}
for (const [released, places] of Object.entries(movedExports)) {
  for (const [today, names] of Object.entries(places))
    forward(join(folder, released), specifier(released, today), names);
}
for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
  if (!file.endsWith('.d.ts')) continue;
  const module = file.slice(0, -'.d.ts'.length);
  const names = declaredNames(join(folder, module));
  const aliases = renamedExports.filter((row) => {
    const [today = '', released = ''] = row.replace(/^type /, '').split(' as ');
    return names.includes(today) && !names.includes(released);
  });
  if (aliases.length > 0) forward(join(folder, module), specifier(module, module), aliases);
}

/**
 * @param {string} path of a module, without its ending
 * @param {string} from
 * @param {readonly string[]} names
 */
function forward(path, from, names) {
  /** @param {string} name */
  const line = (name) => `\nexport ${name === '*' ? name : `{ ${name} }`} from '${from}';`;
  const values = names.filter((name) => !name.startsWith('type '));
  mkdirSync(dirname(path), { recursive: true });
  appendFileSync(`${path}.js`, `${values.map(line).join('')}\n`);
  appendFileSync(`${path}.d.ts`, `${names.map(line).join('')}\n`);
}

/**
 * @param {string} importer
 * @param {string} imported
 */
function specifier(importer, imported) {
  const path = posix.relative(posix.dirname(importer), `${imported}.js`);
  return path.startsWith('../') ? path : `./${path}`;
}

/**
 * `list-exports.mjs DIST MODULE...` imports modules of a build in this order, and prints as JSON the names
 * that each exports, or why it cannot be imported.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [dist = '', ...modules] = process.argv.slice(2);
/** @type {Record<string, string[] | string>} */
const found = {};
for (const path of modules) {
  found[path] = await import(pathToFileURL(join(dist, `${path}.js`)).href).then(Object.keys, String);
}
console.log(JSON.stringify(found));

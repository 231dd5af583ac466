#!/usr/bin/env node
/**
 * A step of `npm run build`: marks the exports below dist/ as deprecated, except those of the package's two entries. Only the declaration files
 * change, so editors and linters warn, and a running program prints nothing new. `deprecate-deep-imports.mjs DIR` changes DIR.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { declaration, declaredNames } from './declared-names.mjs';

const [folder] = process.argv.slice(2);
if (folder === undefined)
  throw new Error('deprecate-deep-imports.mjs DIR: the folder of the compiled sources');

const entry = 'src/daemon/index';
const tag = "@deprecated Deep import: use 'grove-node'. See docs/embedding.md.";
const publicNames = new Set(declaredNames(join(folder, entry)));
/** A declaration or a re-export, with the end of its comment. TypeScript reads only the last comment, so the tag has to join it. */
const exported = new RegExp(`( ?\\*/\n)?(${declaration.source}|^export .* from )`, 'gm');

for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
  if (!path.endsWith('.d.ts') || [`${entry}.d.ts`, 'src/simulation/index.d.ts'].includes(path)) continue;
  const file = join(folder, path);
  const marked = readFileSync(file, 'utf8').replace(exported, (whole, commentEnd, statement) => {
    if (statement.split(/\W+/).some((/** @type {string} */ word) => publicNames.has(word))) return whole;
    return `${commentEnd === undefined ? '/**' : '\n *'} ${tag} */\n${statement}`;
  });
  writeFileSync(file, marked);
}

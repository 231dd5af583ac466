/**
 * Tells knip where programs begin, so that `npm run check` finds the files, exports and style sheets that
 * nothing uses.
 */
import type { KnipConfig } from 'knip';

export default {
  // The entries of package.json and the tests are found without this list.
  entry: [
    'src/daemon/{index,seedlingd}.ts',
    'src/cli/{main,bundle-loader,write-caches}.ts',
    'src/deploy/helper/seedling-helper.ts',
    'src/simulation/{index,program/grove-sim,program/worker}.ts',
    'src/inspector/web/main.tsx',
    'scripts/*.mjs',
    'bench/**/*.mjs',
    'test/**/*.test.ts',
    'test/**/programs/*',
    'test/**/*.mjs',
  ],
  project: ['{src,machines,actors,scripts,test}/**/*.{ts,tsx,cts,mjs,css}'],
  include: ['files', 'exports', 'types'],
  ignoreExportsUsedInFile: true,
  // knip reads a style sheet as a module that has only the sheet's imports.
  compilers: {
    css: (text: string) => [...text.matchAll(/(?<=@)import [^;]+/g)].join('\n'),
  },
} satisfies KnipConfig;

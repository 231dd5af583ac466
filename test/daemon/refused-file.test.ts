import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { refusedFile } from '../../src/deploy/operate/local/definitions-directory.ts';
import { temporaryDirectory } from '../cli/ctl.ts';

// g[verify report.refused-file]
it.each([
  ['app: Till\nfolow: {value: Release}\ntell_leader: true', 'Till', true],
  ['{\n  "app" : "Till", "folow": {"value": "Release"}', 'Till', false],
  ['template: |\n  app: nginx {{Release}}\napp: Till\n# Later, tell_leader: true', 'Till', false],
  ['ap: Till\nfollow: {value: Release}', 'My-shop', false],
])('a refused file names its app and its params as they are spelt: %j', (text, app, tellsLeader) => {
  const directory = temporaryDirectory();
  onTestFinished(directory.remove);
  const path = join(directory.path, 'My_shop.yaml');
  writeFileSync(path, text);
  expect(refusedFile(path, 'why')).toEqual({
    app,
    reason: 'why',
    tellsLeader,
    words: expect.arrayContaining(['Release']),
  });
});

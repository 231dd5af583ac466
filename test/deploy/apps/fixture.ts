/** A directory of its own for a test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'grove-apps-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

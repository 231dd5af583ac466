/** For a program that runs a `FileWatch` by itself: its apps have no actors that could store what the watch finds. */
import { storeApp, writeFor } from '../../actors/apps/phase-writer.ts';
import type { AppFinding } from '../../machines/apps/app-events.ts';
import type { AppRow, AppStore } from '../ports/index.ts';

export function storingFindings(apps: AppStore, differs: (app: string) => void) {
  return (row: AppRow, finding: AppFinding): void => {
    const write = writeFor(row, finding);
    if (write !== null) storeApp(apps, write);
    if (write?.bringsWork) differs(row.definition.name);
  };
}

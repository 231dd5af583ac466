/** The words for an app's state in the view This node. */
import { expect, it } from 'vitest';
import { appState } from '../../src/inspector/web/apps/app-fields.ts';

it('a waiting app names its files or its window, and neither before its details are read', () => {
  const wordOf = (details: Parameters<typeof appState>[1]) => appState({ state: 'waiting' }, details).word;
  expect(wordOf({ fetch_progress: { tenths: 3 } })).toBe('waits for its files');
  expect(wordOf({})).toBe('waits for its window');
  expect(wordOf(null)).toBe('waits');
});

/** The node's messages on the page: names keep their case and their backticks. */
import { describe, expect, it } from 'vitest';
import { sentence, splitCommands } from '../../src/inspector/web/parts/sentence.tsx';

// w[verify view.names]
describe('a message of the node', () => {
  it.each([
    ['It is off.', 'It is off.'],
    ['db-password would be a secret', 'db-password would be a secret.'],
  ])('keeps its case, and ends with one full stop: %s', (text, shown) => {
    expect(sentence(text)).toBe(shown);
  });

  it('has commands only where a backtick begins one', () => {
    expect(splitCommands('St Mary`s and `x` are off: run `grove revoke ab12`, not St John`s')).toEqual([
      'St Mary`s and `x` are off: run ',
      'grove revoke ab12',
      ', not St John`s',
    ]);
  });
});

/** The node's messages on the page: names keep their case and their backticks. */
import { describe, expect, it } from 'vitest';
import { sentence, splitCommands } from '../../src/inspector/web/parts/sentence.tsx';

// w[verify view.names]
describe('a message of the node', () => {
  it.each([
    ['the grove has no param x', 'The grove has no param x.'],
    ['it is not linked', 'It is not linked.'],
    ['db-password would be a secret', 'db-password would be a secret.'],
    ['shop failed 5 times', 'shop failed 5 times.'],
    ['name is not a valid url', 'name is not a valid url.'],
    ['name: must be lower case', 'name: must be lower case.'],
  ])('begins with a capital only where it begins with no name: %s', (text, shown) => {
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

/** The node's messages on the page: names keep their case and their backticks. */
import { describe, expect, it } from 'vitest';
import { withControls } from '../../src/inspector/web/parts/control-words.ts';
import { sentence, splitCommands } from '../../src/inspector/web/parts/sentence.tsx';

describe('a message of the node', () => {
  it.each([
    ['It is off.', 'It is off.'],
    ['db-password would be a secret', 'db-password would be a secret.'],
  ])('keeps its case, and ends with one full stop: %s', (text, shown) => {
    expect(sentence(text)).toBe(shown);
  });

  it.each([
    ['set it for a group or a member, with --on', 'set it for a group or a member, with “Who gets it”'],
    ['It fails. With `--accept template`, those apps fail', 'It fails. If you go on, those apps fail'],
    ['no trial is running: `--try-on` begins one', 'no trial is running: “Try first on…” begins one'],
    ['unset those, or use --plain db-url', 'unset those, or set it as plain text in “Set a param…” first'],
    ['args is “-v --on” now: see `params --on MEMBER`', 'args is “-v --on” now: see `params --on MEMBER`'],
  ])('names a control in place of an option in a dialog: %s', (text, shown) => {
    expect(withControls(text)).toBe(shown);
  });

  it('has commands only where a backtick begins one', () => {
    expect(splitCommands('St Mary`s and `x` are off: run `grove revoke ab12`, not St John`s')).toEqual([
      'St Mary`s and `x` are off: run ',
      'grove revoke ab12',
      ', not St John`s',
    ]);
  });
});

/** The node's messages on the page: names keep their case and their backticks. */
import { describe, expect, it } from 'vitest';
import { withControls, withViews } from '../../src/inspector/web/parts/control-words.ts';
import { sentence, splitCommands } from '../../src/inspector/web/parts/sentence.tsx';

describe('a message of the node', () => {
  it.each([
    ['It is off.', 'It is off.'],
    ['db-password would be a secret', 'db-password would be a secret.'],
    ['no trial is running', 'No trial is running.'],
    ['version 7 is not kept', 'Version 7 is not kept.'],
    ['version is unset', 'version is unset.'],
  ])('begins with a capital or a name, and ends with one full stop: %s', (text, shown) => {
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

  it('names a view in place of a command that lists the same', () => {
    expect(withViews('no such group: see `group list` and `members`')).toBe('no such group: see “Members”');
  });

  it('shows the fields of a definition without backticks', () => {
    expect(splitCommands('`prepare` needs `user: root`')).toEqual([
      '',
      'prepare',
      ' needs ',
      'user: root',
      '',
    ]);
  });

  it('has commands only where a backtick begins one', () => {
    expect(splitCommands('St Mary`s and `x` are off: run `grove revoke ab12`, not St John`s')).toEqual([
      'St Mary`s and `x` are off: run ',
      'grove revoke ab12',
      ', not St John`s',
    ]);
  });
});

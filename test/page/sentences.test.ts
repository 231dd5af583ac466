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

  it.each([
    ['no such group: see `group list` and `members`', 'no such group: see “Members”'],
    ['in no grove: run `init` or `join` first', 'in no grove: use the buttons in “Overview” first'],
    ['they stay until `trial abort`', 'they stay until “Abort…” in “Params”'],
    ['use `rename` to change that', 'use “Rename…” in “Members” to change that'],
    ['`seedling-ctl unset motd --on north` ends that', '“Unset…” in “Params” ends that'],
    ['See `seedling-ctl apps fleet shop`, which says where', 'See “Apps”, which says where'],
    ['by itself, with `set pin --kind password`', 'by itself, with “Make it a secret” in “Set a param…”'],
    ['too: `seedling-ctl set hosts VALUE --kind multiline`', 'too: “Kind” in “Set a param…”'],
    [
      'and run `set pin --file FILE --on MEMBER`',
      'and use “Make it a secret” and “Who gets it” in “Set a param…”',
    ],
  ])('names a view or its button in place of a command: %s', (text, shown) => {
    expect(withViews(text)).toBe(shown);
  });

  it.each([
    'run `seedling-ctl apps list` on it, which says why',
    'no valid token (see `seedling-ctl token list` there)',
    'motd is “see `status` first” now',
  ])('keeps a command for another machine, and one in a value: %s', (text) => {
    expect(withViews(text)).toBe(text);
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

  it('has code between backticks that enclose whole words, outside quoted values', () => {
    expect(splitCommands('St Mary`s has “a `set` b”: run `any tool`, not St John`s')).toEqual([
      'St Mary`s has “a `set` b”: run ',
      'any tool',
      ', not St John`s',
    ]);
  });
});

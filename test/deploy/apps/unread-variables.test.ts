/** Commands that name our variables where no shell reads them. */
import { describe, expect, it } from 'vitest';
import { unreadWords } from '../../../src/deploy/apps/definitions/unread-variables.ts';
import { appDefinitionSchema } from '../../../src/deploy/apps/index.ts';

function warnings(...command: readonly string[]): readonly string[] {
  const definition = appDefinitionSchema.parse({
    app: 'web',
    params: [{ name: 'port' }],
    on_change: command,
  });
  const words = unreadWords(definition, command);
  return words === null ? [] : [words];
}

describe('a command that names a variable', () => {
  it.each([
    [['/bin/echo', '$NEW_VALUE'], `sh -c '/bin/echo "$NEW_VALUE"'`],
    [['/bin/echo', 'port: $PARAM_PORT', 'a b'], `sh -c '/bin/echo "port: $PARAM_PORT" '\\''a b'\\'''`],
  ])('that no shell reads is warned of, with the form that works: %j', (command, form) => {
    expect(warnings(...command)).toEqual([expect.stringContaining(form)]);
  });

  it('names a home directory in vain, and is warned of too', () => {
    expect(warnings('/bin/cp', '~/motd', '/etc/motd')).toEqual([
      'no shell reads this command, so ~/motd stays as it is written. Write the whole path',
    ]);
  });

  it.each([
    [['sh', '-c', 'echo $NEW_VALUE']],
    [['/usr/bin/env', 'bash', '-c', 'echo $NEW_VALUE']],
    [['/bin/echo', '$5', '$HOME', 'NEW_VALUE']],
  ])('that a shell reads, or that is not ours, is left alone: %j', (command) => {
    expect(warnings(...command)).toEqual([]);
  });
});

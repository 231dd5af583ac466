/** Which commands would end the node that runs them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { restartsOneOf } from '../../../src/deploy/apps/host/own-restart.ts';
import { temporaryDirectory } from './fixture.ts';

describe('a command', () => {
  it.each([
    ['/usr/bin/systemctl', 'restart', 'seedlingd.service'],
    ['systemctl', '--no-block', 'try-restart', 'seedlingd'],
    ['sh', '-c', 'cp new.yaml /etc/seedling.yaml && service grove restart'],
  ])('asks for a restart of the node: %s %s %s', (...command) => {
    expect(restartsOneOf(['seedlingd', 'grove'], command, '')).toBe(true);
  });

  it('asks for a restart of the node in a script that it names, by its path or as a program', () => {
    const directory = temporaryDirectory();
    const script = join(directory, 'configure');
    const asks = (command: readonly string[]) => restartsOneOf(['seedlingd'], command, `/no:${directory}`);
    writeFileSync(script, '#!/bin/sh\n# then: systemctl restart seedlingd\ncp /etc/new /etc/old\n');
    expect(asks([script])).toBe(false);
    writeFileSync(script, '#!/bin/sh\ncp /etc/new /etc/old\nsetsid systemctl restart seedlingd &\n');
    for (const command of [[script], ['configure', 'now'], ['sh', '-e', script]])
      expect(asks(command)).toBe(true);
    expect(asks(['other'])).toBe(false);
  });

  it.each([
    ['systemctl', 'restart', 'nginx'],
    ['systemctl', 'status', 'seedlingd'],
    ['sh', '-c', 'systemctl restart nginx; echo seedlingd'],
    ['/srv/restart', 'restart', 'seedlingd'],
  ])('asks for no restart of the node: %s %s %s', (...command) => {
    expect(restartsOneOf(['seedlingd', 'grove'], command, '')).toBe(false);
  });
});

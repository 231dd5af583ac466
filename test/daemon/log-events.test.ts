/** The level of each event in the log, and the lines that systemd's journal gets. */
import { expect, it } from 'vitest';
import { logEvents } from '../../src/daemon/log-events.ts';
import { journalLine } from '../../src/daemon/program/journal.ts';
import { eventWarning } from '../../src/deploy/operate/words/event-warnings.ts';
import type { NodeLog } from '../../src/node/ports/index.ts';
import type { Json } from '../../src/node/protocol/types.ts';

function levelOf(type: string, data: { readonly [key: string]: Json }): string {
  const levels: string[] = [];
  const at = (level: string) => () => void levels.push(level);
  const log: NodeLog = { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
  const event = { id: '1', type, timestamp: '2026-05-07T12:00:00Z', data };
  const subscribe: Parameters<typeof logEvents>[0]['subscribe'] = (_since, deliver) => {
    deliver({ kind: 'event', event });
    return { pull: () => {}, close: () => {} };
  };
  logEvents({ subscribe }, log, '', eventWarning);
  return levels.join();
}

it.each([
  ['OperationFinished', { outcome: 'succeeded' }, 'info'],
  ['OperationFinished', { outcome: 'failed' }, 'warn'],
  ['AppProbationFailed', {}, 'warn'],
  ['OperationFinished', { outcome: 'interrupted' }, 'warn'],
  ['grove.param-deferred', { reason: 'operation_in_progress' }, 'info'],
  ['grove.param-deferred', { reason: 'incompatible: is no address' }, 'warn'],
  ['grove.payload-rejected', { peer_fp: 'ab'.repeat(32) }, 'warn'],
  ['grove.peer-disconnected', {}, 'info'],
  ['grove.store-degraded', {}, 'error'],
  ['grove.fork-detected', {}, 'error'],
])('%s with %j is logged as %s', (type, data, level) => {
  expect(levelOf(type, data)).toBe(level);
});

it('an entry for the journal is one line, whatever its texts contain, and stays JSON on request', () => {
  const json = `${JSON.stringify({ level: 50, time: 'now', app: 'shop', detail: 'a b', msg: 'one\n<0>two' })}\n`;
  expect(journalLine(json, { keepsJson: false })).toBe('<3>one\\u{a}<0>two app=shop detail="a b"\n');
  expect(journalLine(json, { keepsJson: true })).toBe(`<3>${json}`);
});

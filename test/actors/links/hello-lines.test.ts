/** A node encodes an announcement once, however many links it goes to. */
import { expect, it } from 'vitest';
import { helloLines } from '../../../actors/links/wire-actor.ts';
import { plainWork } from '../../../actors/payloads/payload-work.ts';
import type { HelloMessage } from '../../../src/node/protocol/types.ts';
import { exampleHello } from '../../node/protocol/fixtures.ts';

const eager: HelloMessage = { ...exampleHello(), push: 'version', patches: true };
const lazy: HelloMessage = { ...eager, push: 'hello' };

it('links with the same push mode are sent the very same line', () => {
  const lineOf = helloLines(plainWork, false);
  const lines = [eager, lazy, eager, lazy, lazy].map((hello) => lineOf({ ...hello }));
  expect(new Set(lines).size).toBe(2);
});

it('a hello with another payload or wish has its own line', () => {
  const lineOf = helloLines(plainWork, false);
  const { patches: _, ...whole } = eager;
  const newer = { ...eager, our_seq: eager.our_seq + 1, our_payload_hash: 'ef'.repeat(32) };
  for (const hello of [eager, lazy, whole, { ...eager, recovering: true }, newer, eager])
    expect(lineOf(hello)).toEqual(plainWork.encodeMessage(hello));
});

/** Lists fields, kinds and secrets of a payload that belong to a newer protocol version. */
import { expect, it } from 'vitest';
import { describeUnknownParts, unknownParts } from '../../../../src/node/protocol/index.ts';
import { example, examplePayload } from '../fixtures.ts';

// g[verify payload.upgrade-needed]
it('lists each unknown field, kind and secret of a payload once', () => {
  expect(unknownParts(examplePayload())).toEqual([]);
  const payload = {
    ...examplePayload(),
    quorum: 3,
    members: example().members.map((member) => ({ ...member, region: 'south' })),
    params: [
      { name: 'one', kind: 'number', value: '1' },
      { name: 'two', kind: 'number', value: '2', note: 'x' },
    ],
    secrets: [{}],
  };
  const parts = ['field quorum', 'field region of members', 'kind number', 'field note of params', 'secrets'];
  expect(unknownParts(payload)).toEqual(parts);
  expect(describeUnknownParts([...parts, 'kind range'])).toBe(`${parts.join(', ')} and 1 more`);
});

/** The fields of a report about a healed database. */
import { expect, it } from 'vitest';
import { dismissedIn } from '../../../../src/node/protocol/index.ts';

const id = '0123456789ab';

// g[verify healing.dismissed]
it("reads the dismissed losses in a leader's report", () => {
  expect(dismissedIn({ dismissed: [id] })).toEqual([id]);
});

it.each([undefined, null, id, 7, { [id]: true }])(
  'reads no dismissed loss from the field %j',
  (dismissed) => {
    expect(dismissedIn({ dismissed })).toEqual([]);
  },
);

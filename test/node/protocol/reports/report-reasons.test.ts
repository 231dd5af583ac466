/** How a report shortens the long reason of a failure. */
import { expect, it } from 'vitest';
import { reasonText, utf8Length } from '../../../../src/node/protocol/index.ts';

const cure =
  'already, with another Signed-By: remove it from /etc/apt, or from repositories. The new source was taken back';

// g[verify report.reason]
it.each([1, 100])('keeps cause and cure beside an output and an address of %i parts', (parts) => {
  const own = `the machine has https://vendor.example/${'débian/'.repeat(parts)} ${cure}`;
  const text = reasonText({ own, output: `${'é'.repeat(400)} the end` });
  expect(text).toMatch(new RegExp(`^the machine has https://vendor.example/\\S+ ${cure}\né{50,} the end$`));
  // A released leader drops the beginning of a longer text.
  expect(utf8Length(text)).toBeLessThanOrEqual(421);
});

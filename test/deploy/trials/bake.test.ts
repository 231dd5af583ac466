/** Which failures in a member's first report are setbacks of the running wave. */
import { expect, it } from 'vitest';
import { advanceBake, type Bake } from '../../../src/deploy/trials/rules/bake.ts';

/** `failed`: the total of failed `prepare`s by member, or null before its first report. */
function after(earlier: Bake | null, since: number, failed: Record<string, number | null>): Bake {
  const trial = {
    id: 5,
    since,
    members: Object.keys(failed),
    bake_secs: 60,
    promotes: true,
    set: [],
    unset: [],
  };
  const observations = Object.entries(failed).map(([fingerprint, failedPrepares]) => ({
    fingerprint,
    isWell: false,
    isSilent: false,
    tries: 'app-web',
    process: failedPrepares === null ? null : { boot: '1', failedChecks: 0, failedPrepares },
  }));
  return advanceBake(earlier, trial, observations, 0);
}
const blamed = ({ setbacks }: Bake) => setbacks.map(({ fingerprint }) => fingerprint);

// g[verify trial.bake]
it('a failed prepare counts once, in the wave that added its member', () => {
  const first = after(after(null, 5, { north: 1 }), 5, { north: 1 });
  expect(blamed(first)).toEqual(['north']);
  const widened = after(first, 7, { north: 1, south: null });
  expect(blamed(after(widened, 7, { north: 1, south: 2 }))).toEqual(['south', 'south']);
});

it('a leader that has just started does not add up the failures of earlier waves', () => {
  expect(blamed(after(null, 7, { north: 1, south: 2 }))).toEqual([]);
});

/** Finding the member or key that an operator named. */
import { describe, expect, it } from 'vitest';
import { findByName, nameFinder } from '../../../src/support/text/index.ts';

const ana = { fingerprint: 'ab12'.repeat(16), label: 'Ana' };
const ben = { fingerprint: `ab12${'ff'.repeat(30)}`, label: 'Ben' };
const van = { fingerprint: `0c${'11'.repeat(31)}`, label: 'Mobile van' };
const known = [ana, ben, van];

/** The problem of a search that must fail. */
function problem(text: string, among = known): string {
  const found = findByName(text, among);
  return found.ok ? `found ${found.value.label}` : found.problem;
}

describe('a member', () => {
  it.each([
    ['its label', 'Mobile van'],
    ['its label in other letter case, with blanks around it', ' mobile VAN '],
    ['its label with a no-break space, as Macs type it', 'Mobile\u00a0van'],
    ['its fingerprint', van.fingerprint],
    [
      'its fingerprint as another program prints it',
      van.fingerprint.toUpperCase().replace(/(..)(?=.)/g, '$1:'),
    ],
    ['the beginning of its fingerprint', '0c11'],
    ['the beginning that a table shows', '0c1111111111…'],
  ])('is found by %s', (_how, text) => {
    expect(findByName(text, known)).toEqual({ ok: true, value: van });
  });

  it('is not guessed when a fingerprint’s beginning fits two: both are named', () => {
    expect(findByName('AB12:ff', known)).toEqual({ ok: true, value: ben });
    expect(findByName('ab12', known)).toMatchObject({ ok: false, isUnclear: true });
    expect(problem('ab12')).toMatch(
      /^ab12 can be Ana \(ab12ab12ab12ab12…\) or Ben \(.*\): give more digits$/,
    );
  });

  it('that shares its label with another is asked for by fingerprint', () => {
    const anew = { fingerprint: `77${'22'.repeat(31)}`, label: 'Ana' };
    expect(findByName('Ana', [...known, anew])).toMatchObject({ ok: false, isUnclear: true });
    expect(problem('ana', [...known, anew])).toContain('give the fingerprint');
    expect(findByName('7722', [...known, anew])).toEqual({ ok: true, value: anew });
  });

  it('whose label differs from another’s in letter case only is found by exactly that label', () => {
    const lower = { fingerprint: `77${'22'.repeat(31)}`, label: 'ana' };
    expect(findByName('ana', [...known, lower])).toEqual({ ok: true, value: lower });
    expect(findByName('ANA', [...known, lower])).toMatchObject({ ok: false, isUnclear: true });
  });

  it('whose label begins like another’s fingerprint is not mistaken for it', () => {
    const cafe = { fingerprint: `77${'22'.repeat(31)}`, label: '0c11' };
    expect(findByName('0c11', [...known, cafe])).toMatchObject({ ok: false, isUnclear: true });
    const impostor = { fingerprint: `77${'22'.repeat(31)}`, label: van.fingerprint };
    expect(findByName(van.fingerprint, [impostor, ...known])).toEqual({ ok: true, value: van });
  });

  it('is not found by half a label or by three digits, and the refusal names what comes close', () => {
    expect(findByName('van', known)).toMatchObject({ ok: false, isUnclear: false });
    expect(problem('van')).toContain('there is Mobile van (0c11111111111111…)');
    expect(problem('0c1')).toBe('no label here is "0c1", and of a fingerprint at least 4 digits are needed');
    expect(findByName('', known)).toMatchObject({ ok: false });
  });
});

it('the finder for many names answers as the search does', () => {
  const labels = ['cafe', 'twin', 'twin', 'Pi', 'pi', 'Büro 7', '1'.repeat(64), 'beef'];
  const starts = ['1', 'cafe', '2', '3', '4', '5', '6', '7'];
  const members = labels.map((label, index) => ({ label, fingerprint: ''.padEnd(64, starts[index]) }));
  const find = nameFinder(members);
  for (const text of [...labels, 'PI', ' büro\u00a07', '2'.repeat(64), '22:22', 'f'.repeat(64), ''])
    expect(find(text)).toEqual(findByName(text, members));
});

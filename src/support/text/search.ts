/** Searching and sorting names as people expect it. */

/** Letters that Unicode does not split into a base and an accent. */
const plainLetters: { readonly [letter: string]: string } = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
  ı: 'i',
  ς: 'σ',
  '’': "'",
};

/** The text without case and accents: "Łódź" and "lodz" become the same. */
export function foldForSearch(text: string): string {
  return text
    .normalize('NFKD')
    .replace(/\p{Mn}/gu, '')
    .toLowerCase()
    .replace(/[ßæœøłđðþıς’]/g, (letter) => plainLetters[letter] ?? letter);
}

/** Made at its first use, because a collator takes memory. */
let collator: Intl.Collator | null = null;

/** Sorts clinic-2 before clinic-10. */
export function naturalOrder(left: string, right: string): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(left, right);
}

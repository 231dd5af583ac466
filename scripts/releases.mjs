/** The releases that tests and benchmarks compare with. Everything else names a release by its number, and only this table knows the commit. */
export const commitOfRelease = /** @type {const} */ ({
  /** The earliest has no number of its own, and calls itself 0.1.0. It has no secrets, tokens or changes of leaders. */
  preview: 'f6b46d1',
  '0.1.0': 'ea6f906',
  '0.2.0': '961862f5',
  '0.3.0': '57524ec9',
  '0.4.0': 'aa2637cd',
  '0.5.0': '5100b3b7',
  '0.6.0': '694e7caf',
  '0.7.0': '344fd88c',
  '0.8.0': 'bdad23a0',
  '0.9.0': '1d053fa2',
  '0.10.0': 'ff308456',
  '0.11.0': '14efec1f',
  '0.12.0': 'aa2c9481',
  '0.13.0': '44542c24',
});

/** @typedef {keyof typeof commitOfRelease} Release */

/**
 * @param {string} name
 * @returns {name is Release}
 */
export function isRelease(name) {
  return Object.hasOwn(commitOfRelease, name);
}

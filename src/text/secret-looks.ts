/** Recognises values that are probably secrets, by the name of the param or by their content, before every member can read them. */

/** The last word of a name that stands for a secret, as in `smtp-password`. `password-length` is none. */
const secretNames =
  /(?:^|[-_.])(?:pass|passwd|password|passphrase|pwd|secret|token|credentials?|(?:api|private|secret|access|auth|signing|encryption)-?key)(?:[-_.]?\d+)?$/;

/** Settings, whatever the name says. */
const plainValues = /^(?:true|false|yes|no|on|off|none|\d{1,3})$/i;

/** What each pattern finds. The lengths are bounded, so that a long value takes time in proportion to its length. */
const secretContents: readonly (readonly [pattern: RegExp, what: string])[] = [
  [/-----BEGIN (?:[A-Z0-9]{1,16} ){0,3}PRIVATE KEY|\bAGE-SECRET-KEY-1/, 'a private key'],
  [/\b(AKIA|ASIA)[0-9A-Z]{16}\b/, 'an access key of AWS'],
  [/\b(gh[pousr]_[A-Za-z0-9]{30}|github_pat_\w{30}|glpat-[\w-]{20})/, 'an access token'],
  [/\b(xox[abeoprs]-[\w-]{10}|sk[-_][\w-]{20})/, 'an access token'],
  [/\beyJ[\w-]{10,500}\.eyJ[\w-]{10,5000}\.[\w-]{10}/, 'a signed token'],
  [/\b[a-z][a-z0-9+.-]{0,20}:\/\/[^\s/:@]{0,99}:[^\s/@]{1,200}@/i, 'an address with a password in it'],
  [/(^|[\s;,{"'])(password|passwd|secret|token)["']?\s{0,9}[:=]\s{0,9}["']?[^\s"']{4}/i, 'a password'],
];

/** Names the kind of secret that the value seems to contain; null if it looks harmless. */
export function secretIn(name: string, value: string): string | null {
  const content = secretContents.find(([pattern]) => pattern.test(value));
  if (content !== undefined) return content[1];
  const words = name.replaceAll(/([a-z])([A-Z])/g, '$1-$2').toLowerCase();
  const isNamed = secretNames.test(words) && !plainValues.test(value.trim());
  return isNamed ? `a secret, by its name ${name}` : null;
}

// i[impl ctl.secret-warning]
/** For a value that is published as plain text. */
export function secretWarnings(name: string, value: string): readonly string[] {
  const what = secretIn(name, value);
  if (what === null) return [];
  return [
    `${name} looks like ${what}, but every member can read it, and it stays in the history. If it is one, replace that password or key, run \`grove param unset\`, and set the new one with --kind password`,
  ];
}

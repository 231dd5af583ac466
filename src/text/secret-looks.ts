/** Recognises values that are probably secrets, by the name of the param or by their content, before every member can read them. */

/** The last word of a name that stands for a secret, as in `smtp-password` and `pgpassword`. `password-length` is none. */
const secretNames =
  /(?:password|passwd|passphrase|secret|token|(?:api|app|private|secret|access|auth|signing|encryption|master|preshared)key|(?:^|-)(?:(?:db|ssh|smtp)?pass|pwd?|psk|salt|pepper|credentials?|key))$/;

/** Words after such a name that only say which one it is, or in which form: `secret-key-base`, `db-password-prod`. */
const qualifiers =
  /(?:-(?:base|base64|b64|hex|pem|hash|old|new|previous|prod|production|staging|dev|test|live|v\d)|-?\d{1,4}){1,3}$/;

/** Keys that are public, or that are no keys of a cipher. */
const harmlessKeys =
  /(?:^|-)(?:public|pub|publishable|authori[sz]ed|host|sort|partition|primary|foreign|cache|routing|object|project|hot)-key$|^key$/;

/** Settings and paths, whatever the name says. */
const plainValues =
  /^(?:(?:true|false|yes|no|on|off|none|null|\d{1,3})$|(?:\.{1,2}|~|\/(?:etc|run|var|opt|srv|usr|home|root))\/[\w./-]+$|ssh-(?:rsa|ed25519) )/i;

/** A line of a configuration file, such as `DB_PASSWORD=…`. */
const assignments =
  /^[ \t]{0,32}(?:export |- |ENV |Environment=)?["']?([\w.-]{1,64})["']?[ \t]{0,32}[:=][ \t]{0,9}["']?([^\s"'][^\n"']{3,99})/gm;

/** What each pattern finds. The lengths are bounded, so that a long value takes time in proportion to its length. */
const secretContents: readonly (readonly [pattern: RegExp, what: string])[] = [
  [/-----BEGIN (?:[A-Z0-9]{1,16} ){0,3}PRIVATE KEY|\bAGE-SECRET-KEY-1/, 'a private key'],
  [/\b(AKIA|ASIA)[0-9A-Z]{16}\b/, 'an access key of AWS'],
  [/\b(gh[pousr]_[A-Za-z0-9]{30}|github_pat_\w{30}|glpat-[\w-]{20})/, 'an access token'],
  [/\b(xox[abeoprs]-[\w-]{10}|sk[-_][\w-]{20})/, 'an access token'],
  [/\beyJ[\w-]{10,500}\.eyJ[\w-]{10,5000}\.[\w-]{10}/, 'a signed token'],
  [/\b[a-z][a-z0-9+.-]{0,20}:\/\/[^\s/:@]{0,99}:[^\s/@]{1,200}@/i, 'an address with a password in it'],
  [/(^|[\s;,{"'?&])(password|passwd|secret|token)["']?\s{0,9}[:=]\s{0,9}["']?[^\s"']{4}/i, 'a password'],
];

/** Names the kind of secret that the value seems to contain; null if it looks harmless. */
export function secretIn(name: string, value: string): string | null {
  // The templates of a signed app are full of lines such as `password = {{password}}`, and its signer has read them.
  if (name.startsWith('app-') && value.includes('\n-----BEGIN SSH SIGNATURE-----')) return null;
  const content = secretContents.find(([pattern]) => pattern.test(value));
  if (content !== undefined) return content[1];
  for (const [, inner = '', text = ''] of value.matchAll(assignments))
    if (isNamedSecret(inner, text)) return 'a password';
  return isNamedSecret(name, value) ? `a secret, by its name ${name}` : null;
}

function isNamedSecret(name: string, value: string): boolean {
  const words = name
    .replaceAll(/([a-z])([A-Z])/g, '$1-$2')
    .replaceAll(/[_.]/g, '-')
    .toLowerCase()
    .replace(qualifiers, '');
  return secretNames.test(words) && !harmlessKeys.test(words) && !plainValues.test(value.trim());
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

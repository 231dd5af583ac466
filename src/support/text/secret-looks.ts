/**
 * Recognises values that are probably secrets, by the name of the param or by their content, before every
 * member can read them.
 */

/**
 * A word that stands for a secret wherever it is in a name, as in `db-password-replica`, `pgpassword` and
 * `adminpass`.
 */
const secretWord =
  /(?:password|passwd|passphrase|secret|token|pass|pwd?|psk|credentials?|(?:api|app|private|secret|access|auth|signing|encryption|master|preshared)key)(?:hash)?$/;

/**
 * A last word in the plural, as in `api-keys` and `db-passwords`. `max-tokens` is a number, and no list of
 * secrets.
 */
const plural = /(?<=key|password|passphrase|secret|(?<!(?:^|-)(?:max|min|num)-(?:[a-z]{1,16}-)?)token)s$/;

/** Words that end like one for a secret. */
const harmlessWord = /^(?:by|(?:en)?com|sur|over|under|tres|low|high|band|multi|one|two)pass$/;

/** Words for a secret that begin the names of other things, as in `key-repeat` and `salt-master`. */
const secretUnlessFirst = /^(?:key|salt|pepper|sas)$/;

/** Words before `key` for keys that are public, or that are no keys of a cipher. */
const harmlessKey =
  /^(?:public|pub|publishable|authori[sz]ed|host|sort|partition|primary|foreign|cache|routing|object|project|hot)$/;

/** The last word of a name for a fact about a secret, as in `password-length` and `token-url`. */
const aboutSecret =
  /^(?:ur[il]|endpoint|host|port|file|filename|path|dir|directory|command|cmd|name|id|arn|ref|type|format|method|mode|algorithm|alg|provider|backend|driver|store|header|field|prefix|issuer|audience|scopes?|policy|authentication|length|len|size|bits|rounds|count|limit|min|max|ttl|age|lifetime|expiry|expires|expiration|timeout|interval|ms|secs|seconds|minutes|hours|days|enabled?|required|through|label|prompt|hint|version|iterations|validity|expire|subject|price|public|pub)$/;

/**
 * Words at the end of a name that only say which one it is, or in which form: `token-url-prod`, `salt-hex`.
 */
const qualifiers =
  /(?:-(?:base|base64|b64|hex|pem|hash|old|new|previous|prod|production|staging|dev|test|live|v\d|(?<=expires?-)in)|-?\d{1,4}){1,3}$/;

/** Values that are no secrets, whatever the name says. */
const plainValues =
  /^(?:(?:true|false|yes|no|on|off|none|null|\d{1,3})(?: ?[}\]](?:\W*|,? .*))?$|[\^~]\d+\.\d[\w.-]*(?!\S)|(?:\.{1,2}|~|\/(?:etc|run|var|opt|srv|usr|home|root))\/[\w./-]+$|(?:sk-)?(?:ssh-(?:rsa|ed25519)|ecdsa-sha2-nistp\d{3})(?:@openssh\.com)? )/i;

/** The name of an algorithm, the path or address of a key's file, and public keys that say what they are. */
const aboutKeys = [
  /^(?:scram-sha-256|md5|sha-?(?:1|256|512)|bcrypt|scrypt|argon2(?:id)?|pbkdf2|[HRE]S(?:256|384|512))$/,
  /^(?:(?:https|file):\/\/|[A-Z]:\\)?[\w./\\-]{1,200}(?:\.(?:key|pem|crt|cer|der|json|p8|p12|pfx|jks|keytab|pub|asc|gpg)|\/(?:gpg|id_(?:rsa|ecdsa|ed25519)))$/,
  /^(?:-----BEGIN (?:CERTIFICATE|(?:RSA |PGP )?PUBLIC KEY)|age1[a-z\d]{58}$|pk_(?:live|test)_\w+$)/,
];

/** A captcha's key for the page. Any other `site-key` may be that of a certificate. */
const captchaKey = /(?:captcha|turnstile)-(?:v\d-)?site-key$/;

/** What a web server passes requests on to, as in `proxy_pass`. */
const upstream = /^(?:https?:\/\/|unix:)/;
const passingModule = /^(?:proxy|fastcgi|uwsgi|scgi|grpc|memcached)$/;

/**
 * What joins a name to its value: `=` anywhere, `:` in a line or a record, a field `value`, a call such as
 * `define` or `getenv`, and an XML element.
 */
const joint =
  /(?:["']\]?)?[ \t]{0,32}(?:=>|=(?!==? )|(?<=^[ \t-]{0,32}[\w.-]{1,64} {0,32}|["'] ?):|(?<=[{,] ?[\w-]{1,64}): )|", ?"value" ?:|" value=|(?<=(?:define|env|get)\( ?["']\w{1,64})["'],|(?<=<(?:entry key=.)?[\w.-]{1,64})["']?>/;
/**
 * A word that fills its place is one value, whatever punctuation it has. The places are the rest of a line, a
 * field of a record in YAML, an XML element, and a part of a connection string.
 */
const wholeWords = [
  /(?<=^[ \t-]{0,32}(?:export |ENV |Environment=)?[\w.-]{1,64}[ \t]{0,32}[:=][ \t]{0,9})[^\s"']\S{3,198}?(?=[,;]?(?:[ \t]{1,32}#|[ \t]{0,32}$))/,
  /(?<=[{,] ?[\w-]{1,64}: )[^\s"']\S{3,198}?(?=, [\w-]{1,64}: | ?\}$)/,
  /(?<=\w>)[^\s<]{4,199}(?=<\/)/,
  /(?<=;\w{1,64}=)[^\s;"']{4,199}(?=;)/,
].map(({ source }) => source);
/** A value in quotes, or a bare one up to the next pair, a comment or the end of the line. */
const valueText =
  /\[?(?<quote>["'])(?<quoted>(?:\\.|(?!\k<quote>)[^\\\n]){4,199})|(?<bare>(?:(?![;&, ] ?(?:[\w.-]{1,64}(?:=|: )|["'#\\&]|$)|<\/)[^\r\n"']){4,199})/;
/** The value is not consumed, because it may have pairs too, as in `Environment=DSN=Uid=shop;Pwd=…`. */
const pairs = new RegExp(
  String.raw`(?<![\w.-]|\/:(?!_))(?<name>[\w.-]{1,64})(?:${joint.source})[ \t]{0,9}(?![ \t])(?=(?<word>${wholeWords.join('|')})|${valueText.source})`,
  'gm',
);

/** Names of such parts that say where a list goes on, how to find an entry, or where Helm finds a secret. */
const harmlessPair =
  /^(?:(?:(?:next.?)?page|next|continuation|sync|publickey).?token|(?:order|group|search|filter|lookup|idempotency).?key|(?:.*\.)?existingSecret\w*)$/i;

/** A part of a query whose value is a gap in a pattern, such as `?token={sessionId}`. */
const queryGap =
  /(?<=[?&])[\w.-]{1,64}=(?:\$?\{[\w.-]{1,64}\}|\{\{[\w.-]{1,64}\}\}|<[\w.-]{1,64}>)(?![^\s&#"'])/g;

/**
 * Elsewhere a gap says what it stands for, as `{accessToken}` does. Other text between braces may be a
 * password, as ODBC quotes one.
 */
const placeholder = /^\{[a-z_-]{0,32}(?:token|key|secret|pass(?:word)?|pwd?)\}(?![^\s&;,#/"'])/i;

/** What a `day-pass` or a `wash-token` costs. */
const price = /^[$€£]?\d{1,4}(?:[.,]\d\d?)?€?(?![^\s&;,}])/;
const period = /^(?:day|week|month|year|season|annual)(?:ly)?$/;

/** A variable in place of such a part's value. */
const variable = /^(?:\$[{(]|\$[A-Z_]+$|\{\{|<.*>|%[({]|%\w+%$)/;

/** Complete tags, variables, calls and hashes, which may look as random as a password. */
const references = [
  /\{\{[\w.|-]+\}\}|\$\{\w[\w.-]+(?::.*)?\}|\$\([\w-]{2,}\)/,
  /^(?:\$\w*\{.*\}|\$\(.*\)|\{[{%].*[}%]\}|<%.*>|<[\w-]+>|%\(\w+\)s|%[\w():.]+%|@[\w.]+@)$/,
  /^(?:\$+(?:[A-Z\d_]+|[a-z\d_]+)\b(?:[:.-](?=\$))?)+(?:\/[\w./-]*)?$/,
  /^(?:\$?[a-z_.:]{3,}|[A-Z_.]{3,})(?:\(.*\)|\[.*\])$/,
  /^\$+(?:\d[a-z]?|y|apr1|argon2\w+|pbkdf2[\w-]*)\$[\w$./+=,]{20}/,
];

/** A path in that place. A random password may begin with a slash too, but it mixes capitals and digits. */
const path = /^(?!.*[A-Z].*\d|.*\d.*[A-Z])\/[a-z][a-z._-]*(?:\/[\w.-]+)*$/;

/**
 * What each pattern finds. The lengths are bounded, so that a long value takes time in proportion to its
 * length.
 */
const secretContents: readonly (readonly [pattern: RegExp, what: string])[] = [
  [/-----BEGIN (?:[A-Z0-9]{1,16} ){0,3}PRIVATE KEY|\bAGE-SECRET-KEY-1/, 'a private key'],
  [/\b(AKIA|ASIA)[0-9A-Z]{16}\b/, 'an access key of AWS'],
  [/\b(gh[pousr]_[A-Za-z0-9]{30}|github_pat_\w{30}|glpat-[\w-]{20})/, 'an access token'],
  [/\b(xox[abeoprs]-[\w-]{10}|sk[-_][\w-]{20})/, 'an access token'],
  [/\beyJ[\w-]{10,500}\.eyJ[\w-]{10,5000}\.[\w-]{10}/, 'a signed token'],
  [/\b[a-z][a-z0-9+.-]{0,20}:\/\/[^\s/:]{0,99}:[^\s/@]{1,200}@/i, 'an address with a password in it'],
  [/(?:^|[\s="'])[\w.-]{1,99}:\S{1,200}@(?:(?:tcp[46]?|unix)\(|\/\w)/, 'an address with a password in it'],
  [/\bjdbc:oracle:\w{1,9}:\w{1,99}\/[^\s@]{1,99}@|\bsig=[\w%+/]{40}/, 'an address with a password in it'],
  [
    /\/\/hooks\.slack\.com\/(?:services|workflows|triggers)\/\w|discord(?:app)?\.com\/api\/webhooks\/\d|\.webhook\.office\.com\/\w|api\.telegram\.org\/bot\d{1,20}:/,
    'the address of a webhook',
  ],
];

/** These names are those of a secret wherever they stand in a text. */
const plainlyNamed =
  /(?:^|[\s;,{"'?&])(?:password|passwd|secret|token)["']?\s{0,9}[:=]\s{0,9}["']?(?=([^\s"']{4,99}))/gi;

/**
 * Patterns for the credentials of an HTTP request. Each captures the secret, unless that begins like a
 * variable or a placeholder.
 */
const requestCredentials = [
  /\bAuthorization["']?(?:[ \t]{0,9}(?:=>|[:=,])[ \t]{0,9}["']?| ["'])(?:Bearer|Basic|Token) +((?:\d{1,20}[|:])?[\w.~+/-]{6,200})/gi,
  /^Bearer +((?=[\w.~+/-]{0,99}\d)[\w.~+/-]{6,200})/g,
  /\bcurl\b(?:\\\n|;(?= ?\w{1,16}=)|(?!&&)[^\n|;]){0,500}?\s(?:-[A-Za-z]{0,9}u {0,9}|--(?:proxy-)?user[ =])["']?[^\s:"']{0,99}:([^\s"'`$<{%][^\s"']{0,199})/g,
];

/** The secrets of `Authorization: Bearer …` and of `curl -u user:password`. */
export function credentialsIn(text: string): readonly string[] {
  return requestCredentials.flatMap((form) => [...text.matchAll(form)].map(([, secret = '']) => secret));
}

/** Names a secret that its form alone gives away; null if there is none. */
export function secretFormIn(text: string): string | null {
  return secretContents.find(([pattern]) => pattern.test(text))?.[1] ?? null;
}

/**
 * The pairs of a text whose name is that of a secret, in the syntax of any file of settings, query or
 * connection string.
 */
export function namedSecretsIn(text: string) {
  return [...text.matchAll(pairs)].flatMap(({ groups }) => {
    const { name = '', word, quoted, bare = '' } = groups ?? {};
    const value = word ?? quoted ?? bare;
    const isHarmless = harmlessPair.test(name) || placeholder.test(value) || isFromElsewhere(name, value);
    return isHarmless || !isNamedSecret(name, value) ? [] : { name, value, isQuoted: quoted !== undefined };
  });
}

/** Names the kind of secret that the value seems to contain; null if it looks harmless. */
export function secretIn(name: string, written: string): string | null {
  const value = written.replace(queryGap, '');
  // The templates of a signed app are full of lines such as `password = {{password}}`, and its signer has
  // read them.
  if (name.startsWith('app-') && value.includes('\n-----BEGIN SSH SIGNATURE-----')) return null;
  const form = secretFormIn(value);
  if (form !== null) return form;
  for (const [, text = ''] of value.matchAll(plainlyNamed)) if (!placeholder.test(text)) return 'a password';
  if (credentialsIn(value).length > 0) return 'the credentials of a request';
  if (namedSecretsIn(value).length > 0) return 'a password';
  return isNamedSecret(name, value) ? `a secret, by its name ${name}` : null;
}

/**
 * The kind of secret that a plain value would give away by mistake; null if it looks harmless, or plain text
 * was chosen. `kind`: the one that the operator has named. `present`: the plain values that the name has
 * already.
 */
export function secretByMistake(
  param: { readonly name: string; readonly value: string; readonly kind?: string | null | undefined },
  present: () => readonly string[],
): string | null {
  const { name, value, kind } = param;
  // Whoever names `multiline` thinks of line ends, and not of readers.
  if (value === '' || (kind != null && !(kind === 'multiline' && isPrivateKey(name, value)))) return null;
  const what = secretIn(name, value);
  // A price of 5 looks harmless under any name, and a price of 5.50 does not.
  const isAlike = (text: string) =>
    text !== '' && (secretIn(name, text) === what || (/^\d+$/.test(text) && /^[\d.,]+$/.test(value)));
  return what === null || present().some(isAlike) ? null : what;
}

export function isPrivateKey(name: string, value: string): boolean {
  return secretIn(name, value) === 'a private key';
}

/**
 * A random text changes often between small letters, capitals, digits and punctuation. It may begin like a
 * variable or a call by chance, so this test comes before those for such forms.
 */
export function looksGenerated(value: string): boolean {
  const runs = value.match(/[A-Z]?[a-z]+|[A-Z]+|\d+|[^\w./:-]/g) ?? [];
  const isRandom = runs.length > 3 && runs.join('').length < 2.5 * runs.length;
  return isRandom && /^[!-~]{8,}$/.test(value) && !references.some((form) => form.test(value));
}

/** One word after a slash is a directory in `PWD=/app`, but a password in `DB_PASSWORD=/sesame`. */
function isFromElsewhere(name: string, value: string): boolean {
  const isWord = value.lastIndexOf('/') === 0 && /(?:pass(?:word|wd|phrase)?|secret)$/i.test(name);
  return (variable.test(value) && !looksGenerated(value)) || (path.test(value) && !isWord);
}

function isNamedSecret(name: string, value: string): boolean {
  const words = name
    .replaceAll(/([a-z])([A-Z])/g, '$1-$2')
    .replaceAll(/[_.]/g, '-')
    .toLowerCase()
    .replace(qualifiers, '')
    .replace(plural, '')
    .split('-');
  const last = words.at(-1)?.split(/\d+/).at(-1) ?? '';
  if (aboutSecret.test(last) || plainValues.test(value.trim())) return false;
  const amount = price.exec(value)?.[0];
  const isPrice = amount !== undefined && (/[.,€£]/.test(amount) || period.test(words.at(-2) ?? ''));
  if ((last === 'pass' || last === 'token') && isPrice) return false;
  if (aboutKeys.some((form) => form.test(value.trim())) || captchaKey.test(words.join('-'))) return false;
  if (last === 'pass' && passingModule.test(words.at(-2) ?? '') && upstream.test(value)) return false;
  return words.some((word, index) =>
    word.split(/\d+/).some((part, partIndex) => {
      if (!secretUnlessFirst.test(part)) return secretWord.test(part) && !harmlessWord.test(part);
      if (index + partIndex === 0) return words.length === 1 && word === part && part !== 'key';
      // The word before counts with its digits: `host1-key` is not the public `host-key`.
      return part !== 'key' || !harmlessKey.test(words[index - 1] ?? '');
    }),
  );
}

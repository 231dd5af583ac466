/**
 * Recognises text that stands in for a secret: ciphertext, a placeholder or a pointer, left by a job that
 * skipped a step. No command shows the value of a secret, so the mistake would first show when the apps of
 * every member fail.
 */

interface StandIn {
  /** Repetitions are bounded or anchored, so that a long value takes time in proportion to its length. */
  readonly pattern: RegExp;
  readonly what: string;
  readonly remedy: string;
}

const standIn = (pattern: RegExp, what: string, remedy: string): StandIn => ({ pattern, what, remedy });

/** These forms replace any value, or a whole file. */
const wrappings: readonly StandIn[] = [
  standIn(/\bENC\[AES256_GCM,/, 'still encrypted by SOPS', 'run `sops --decrypt` first'),
  standIn(
    /!vault \|-?\s{1,200}\$ANSIBLE_VAULT;\d/,
    'still encrypted by Ansible Vault',
    'run `ansible-vault decrypt` on the text below each `!vault`, or delete those entries and use `set --kind password`',
  ),
  standIn(/\$ANSIBLE_VAULT;\d/, 'still encrypted by Ansible Vault', 'run `ansible-vault decrypt` first'),
  standIn(
    /^(?:-----BEGIN AGE ENCRYPTED FILE-----|age-encryption\.org\/v1)/,
    'still encrypted by age',
    'run `age --decrypt` first',
  ),
  standIn(/^-----BEGIN PGP MESSAGE-----/, 'still encrypted by PGP', 'run `gpg --decrypt` first'),
  standIn(/\bENC\[(?:PKCS7|GPG),/, 'still encrypted by eyaml', 'run `eyaml decrypt` first'),
  standIn(/^EJ\[1:/, 'still encrypted by ejson', 'run `ejson decrypt` first'),
  standIn(/^encrypted:[A-Za-z0-9+/]{20}/, 'still encrypted by dotenvx', 'run `dotenvx decrypt` first'),
  standIn(/^U2FsdGVkX1/, 'still encrypted by OpenSSL', 'run `openssl enc -d` first'),
  standIn(/^\0GITCRYPT/, 'still encrypted by git-crypt', 'run `git-crypt unlock` first'),
  standIn(/^vault:v\d{1,9}:/, 'still encrypted by Vault', 'run `vault write transit/decrypt/KEY` first'),
  standIn(
    /^version https:\/\/git-lfs\.github\.com\/spec\//,
    'a pointer of Git LFS',
    'run `git lfs pull` first',
  ),
  standIn(/^(?:[./]{0,99}git)?\/annex\/objects\//, 'a pointer of git-annex', 'run `git annex get` first'),
];

/**
 * These forms are ordinary text in a plain value. A password that merely contains `$` or braces does not
 * match.
 */
const references: readonly StandIn[] = [
  standIn(/^$/, 'empty', 'check the file or the command that gives it'),
  standIn(/^op:\/\/[^/]+\/./, 'a reference to 1Password', 'run `op inject` first'),
  standIn(/^ref\+[a-z0-9]+:\/\//, 'a reference of vals', 'run `vals eval` first'),
  standIn(
    /^(?:vault:[^\s/]*\/[^\s#]*#\S+|<path:[^>]+>)$/,
    'a reference to Vault',
    'run `vault kv get` first',
  ),
  standIn(
    /^(?:\$?\{\{[^\n]+\}\}|<%=[^\n]+%>)$|\{\{ ?vault_\w{1,99} ?\}\}|:\{\{ ?[\w.]{1,99} ?\}\}@/,
    'a placeholder of a template',
    'run the program that renders the template first, such as `ansible-playbook` or `helm template`',
  ),
  standIn(
    /^\$(?:\{[A-Za-z_]\w*(?::?[-?=][^}]*)?\}|\([^()\n]+\)|[A-Z]+_[A-Z0-9_]+)$|:\$\{\w{1,99}\}@/,
    'a placeholder for a variable or a command',
    'run `envsubst` first, or write the value out',
  ),
];

/**
 * What `jq -r` and others print for a missing field. A .env file may mean `null`, so this counts only where
 * it replaces a secret.
 */
export function isWordForNothing(text: string): boolean {
  return /^(?:null|NULL|undefined|None|nil|<nil>|<no value>)$/.test(text.trim());
}

/**
 * Why the text cannot be a secret's value, to end a sentence that begins with the value's name; null when it
 * can.
 */
export function standInProblem(text: string): string | null {
  return problemAmong([...wrappings, ...references], text);
}

/** Like `standInProblem`, but only for the forms that are a mistake in any value and in a whole file. */
export function wrappingProblem(text: string): string | null {
  return problemAmong(wrappings, text);
}

function problemAmong(forms: readonly StandIn[], text: string): string | null {
  const trimmed = text.trim();
  const form = forms.find(({ pattern }) => pattern.test(trimmed));
  return form === undefined ? null : `is ${form.what}: ${form.remedy}`;
}

/** The texts of `repositories` and `debconf`: a repository's key, apt's list of sources, and an answer. */
import type { AppRepository } from './app-types.ts';

const armour = /-----BEGIN PGP PUBLIC KEY BLOCK-----(.*?)-----END PGP PUBLIC KEY BLOCK-----/gs;
/** Tags of OpenPGP's packets. */
const publicKeyTag = 6;
const secretKeyTags = [5, 7];
const answerTypes = ['string', 'boolean', 'select', 'multiselect', 'note', 'text', 'title', 'error', 'seen'];

/**
 * The public keys in an armoured text or in base64, as one line of base64. Null for anything else, such as a
 * secret key.
 */
export function publicKeysIn(text: string): string | null {
  // Without the armour's headers and checksum.
  const blocks = [...text.matchAll(armour)].map(([, body = '']) =>
    body.replace(/^(?:.*:.*|[ \t]*=\S{4}[ \t]*)$/gm, ''),
  );
  let bytes: string;
  try {
    bytes = (blocks.length > 0 ? blocks : [text]).map((block) => atob(block)).join('');
  } catch {
    return null;
  }
  const tags = packetTags(bytes);
  const hasSecret = text.includes('PRIVATE KEY BLOCK') || tags.some((tag) => secretKeyTags.includes(tag));
  return tags[0] === publicKeyTag && !hasSecret ? btoa(bytes) : null;
}

/**
 * The tags of OpenPGP packets in the old or new format. Empty unless `bytes` consists of complete packets.
 */
function packetTags(bytes: string): readonly number[] {
  const tags: number[] = [];
  let at = 0;
  const take = (count: number): number => (count === 0 ? 0 : take(count - 1) * 256 + bytes.charCodeAt(at++));
  const newLength = (first: number) =>
    first < 192 ? first : first < 224 ? (first - 192) * 256 + take(1) + 192 : take(4);
  while (at < bytes.length) {
    const head = take(1);
    if (head < 0x80) return [];
    const isNew = head >= 0xc0;
    tags.push(isNew ? head & 0x3f : (head >> 2) & 0x0f);
    const length = isNew ? newLength(take(1)) : take(2 ** (head & 3));
    at += length;
  }
  return at === bytes.length ? tags : [];
}

/** In the deb822 form of sources.list(5). A key inside `Signed-By` counts for that repository alone. */
export function sourceListText(
  app: string,
  repositories: readonly AppRepository[],
  codename: string,
): string {
  const stanzas = repositories.map(({ url, suite = codename, components, key }) =>
    [
      'Types: deb',
      `URIs: ${url}`,
      `Suites: ${suite}`,
      ...(components.length === 0 ? [] : [`Components: ${components.join(' ')}`]),
      'Signed-By:',
      ' -----BEGIN PGP PUBLIC KEY BLOCK-----',
      ' .',
      ...(key.match(/.{1,64}/g) ?? []).map((line) => ` ${line}`),
      ' -----END PGP PUBLIC KEY BLOCK-----\n',
    ].join('\n'),
  );
  return `# Written by Grove for the app ${app}.\n${stanzas.join('\n')}`;
}

/** The entries of a text that `sourceListText` has made. */
export function entriesOfList(list: string): readonly { readonly source: string; readonly text: string }[] {
  const entries = list.matchAll(/^Types: deb\nURIs: (.*)\nSuites: (.*)\n(?:.+\n)*/gm);
  return [...entries].map(([text, url, suite]) => ({ source: sourceName(`${url} ${suite}`), text }));
}

export function withoutSources(list: string, sources: readonly string[]): string {
  const leaving = entriesOfList(list).filter(({ source }) => sources.includes(source));
  return leaving.reduce((rest, { text }) => rest.replace(text, ''), list);
}

/** One name for all spellings of `URL SUITE`. To apt, neither the scheme nor a login makes another source. */
export function sourceName(written: string): string {
  const place = written
    .replace(/^[\w+]+:(?:\/\/[^/ ]*@)?/, '')
    .replace(/%([\da-f]{2})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));
  return (place.match(/[^/ ]+/g) ?? []).join('/');
}

/** Null for one line that `debconf-set-selections` takes. The text never shows the answer. */
export function answerProblem(line: string): string | null {
  const type = /^[a-z0-9]\S*[ \t]+\S+\/\S+[ \t]+(\S+)(?:[ \t].*)?(?<!\\)$/.exec(line)?.[1];
  if (type === undefined)
    return 'must be one line with a package, a question, a type and the answer, such as "postfix postfix/mailname string example.org"';
  if (type.toLowerCase() === 'password')
    return 'cannot have the type password, because every member can read a definition: use a secret param in a template or in on_change';
  return answerTypes.includes(type)
    ? null
    : `must have one of these types as its third word: ${answerTypes.join(', ')}`;
}

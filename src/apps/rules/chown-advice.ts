/** The `prepare` with which a definition hands an existing path to the `owner` of an entry. */
import type { AppRender } from './app-types.ts';

/** With `from`, only that user's files change hands. */
export function chownPrepare(
  { owner = 'root', group = '' }: Pick<AppRender, 'owner' | 'group'>,
  target: string,
  from?: string,
): string {
  const path = shellWord(target.replace(/\/$/, ''));
  const words = [...(from === undefined ? [] : [`--from=${from}`]), `${owner}:${group}`].map(shellWord);
  // A new site has no such path yet.
  return `prepare: [sh, -c, ${JSON.stringify(`test ! -e ${path} || chown -R ${words.join(' ')} ${path}`)}]`;
}

function shellWord(text: string): string {
  return /^[\w./:=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

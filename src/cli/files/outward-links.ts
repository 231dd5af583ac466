/** The links that lead out of a source, which a signer is shown. */
import type { Manifest } from '../../deploy/rules.ts';

/** As in Linux. */
const linkHopsMax = 40;

/**
 * Follows the source's own links as a member's kernel will, because `..` after a link begins where that link
 * leads.
 */
export function outwardLinks({ files }: Manifest): readonly { path: string; link: string }[] {
  const links = new Map(files.flatMap(({ path, link }) => (link === undefined ? [] : [[path, link]])));
  const leadsOut = (path: string): boolean => {
    const [reached, ahead]: [string[], string[]] = [[], path.split('/')];
    for (let hops = 0; ahead.length > 0 && hops <= linkHopsMax;) {
      const name = ahead.shift() || '.';
      const link = links.get([...reached, name].join('/'));
      if (link?.startsWith('/') || (name === '..' && reached.length === 0)) return true;
      if (link !== undefined) {
        ahead.unshift(...link.split('/'));
        hops += 1;
      } else if (name === '..') reached.pop();
      else if (name !== '.') reached.push(name);
    }
    return false;
  };
  return [...links].filter(([path]) => leadsOut(path)).map(([path, link]) => ({ path, link }));
}

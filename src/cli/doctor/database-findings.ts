/** Whether the database and the record beside it are whole. Every page is read, with and without a running node. */
import { accessSync, constants } from 'node:fs';
import { advice, bad, type Finding, good } from './finding.ts';

// g[impl healing.daily]
/** Empty where no node has run, and for a user who cannot open the database: other findings name that. */
export async function databaseFindings(directory: string): Promise<readonly Finding[]> {
  if (!isWritable(directory)) return [];
  const { examineNode } = await import('../../backup/index.ts');
  const found = examineNode(directory);
  if (found === null) return [];
  const { damage, heals, damagedCopies } = found;
  if (damage !== null && heals)
    return [{ ...bad('database', damage, 'restart the node, which then heals itself'), node: 'restart' }];
  if (damage !== null) {
    const next =
      'bring a backup back with `seedling-ctl restore FILE --replace`, or, for a leader, run `seedling-ctl take-over` on a standby';
    return [bad('database', damage, next)];
  }
  if (damagedCopies.length === 0) return [good('database', 'every page of the database is whole')];
  return [
    advice(
      'database',
      `${damagedCopies.join(' and ')} is damaged or gone: the node writes it again within a day`,
    ),
  ];
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

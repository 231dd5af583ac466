/** Whether the database and the recovery file beside it are whole. Every page is read, with and without a running node. */
import { constants } from 'node:fs';
import { accessFailure, bad, type Finding } from './finding.ts';

// g[impl healing.daily]
/** Empty when all is whole, and for a user who cannot open the database: other findings name that. */
export async function databaseFindings(directory: string): Promise<readonly Finding[]> {
  if (accessFailure(directory, constants.R_OK | constants.W_OK) !== null) return [];
  const { examineNode } = await import('../../backup/index.ts');
  const found = examineNode(directory);
  if (found === null) return [];
  const { damage, heals, damagedCopies, staleLog } = found;
  if (staleLog !== undefined) return [bad('database', staleLog)];
  if (damage !== null && heals)
    return [bad('database', damage, 'restart the node, which then heals itself', 'restart')];
  if (damage !== null) {
    const next =
      'bring a backup back with `seedling-ctl restore FILE --replace`, or, for a leader, run `seedling-ctl take-over` on a standby';
    return [bad('database', damage, next)];
  }
  if (damagedCopies.length === 0) return [];
  const message = `damaged or gone: ${damagedCopies.join(', ')}`;
  return [bad('database', message, 'restart the node, or wait half a day: it has a second copy', 'restart')];
}

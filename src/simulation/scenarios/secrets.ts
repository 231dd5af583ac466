/** A scenario in which secrets get new values while members and leaders come and go. */
import { someSecret } from '../plan/secret-instructions.ts';
import type { Scenario } from './scenario.ts';
import { at, second } from './steps.ts';

export const secretsChange: Scenario = {
  name: 'secrets-change',
  about:
    'Secrets get new values and readers while a member is revoked, a standby comes and goes, and the grove is handed over.',
  nodes: 6,
  nodesMin: 5,
  write: (random, nodes) => [
    ...at(0, { do: 'secret', name: 'db-token', for: [1] }, { do: 'secret', name: 'smtp-password' }),
    ...at(5 * second, { do: 'standby', node: 2 }),
    ...at(10 * second, { do: 'revoke', node: 4 }),
    ...at(15 * second, { do: 'standby', node: 2, off: true }),
    ...at(20 * second, { do: 'hand-over', node: 3 }),
    ...Array.from({ length: 8 }, () => ({
      ...someSecret(random, nodes),
      at: random.between(second, 60 * second),
    })),
  ],
};

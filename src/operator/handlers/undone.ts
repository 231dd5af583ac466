/** `/grove/undone`: changes that members held and that the grove went on without. */
import { execute } from '../change.ts';
import { implement, type Method } from '../method.ts';

// i[impl grove.undone]
export const undoneMethods = [
  implement('/grove/undone', ({ control }) => control.undone()),
  implement('/grove/undone/dismiss', (call, { hash }) =>
    execute(call, { type: 'dismiss', hash }, ['seq', 'hash', 'dismissed', 'member']),
  ),
] satisfies Method[];

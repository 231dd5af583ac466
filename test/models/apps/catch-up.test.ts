/** The catch-up after a restore on every path: it asks one question at a time, and only a caught-up node stops reviewing its apps. */
import type { EventFrom } from 'xstate';
import { catchUpMachine } from '../../../machines/apps/catch-up-machine.ts';
import { checkModel } from '../check-model.ts';
import { redefined, state } from '../mistakes.ts';
import { demand } from '../model.ts';

type Event = EventFrom<typeof catchUpMachine>;

interface Memory {
  /** The actor that has to run now; empty for none. */
  readonly actor: string;
  readonly isCaughtUp: boolean;
}

const anytime: readonly Event[] = [{ type: 'params.changed', seq: 9 }, { type: 'history.answered' }];
const answers: { readonly [actor: string]: readonly Event[] } = {
  reviewApps: [
    { type: 'apps.lagging', count: 1 },
    { type: 'apps.caught-up' },
    { type: 'review.failed' },
    { type: 'lists.needed' },
    { type: 'version.needed', seq: 7 },
    { type: 'definition.needed', app: 'shop' },
  ],
  askForVersion: [{ type: 'holder.gone' }],
  verifyDefinition: [{ type: 'definition.answered' }],
};
const actorAfter: { readonly [type: string]: string } = {
  'lists.needed': 'askForLists',
  'version.needed': 'askForVersion',
  'definition.needed': 'verifyDefinition',
  'holder.gone': 'reviewApps',
};
const reviewing: Memory = { actor: 'reviewApps', isCaughtUp: false };
const awaitsPeer = ({ actor }: Memory) => actor.startsWith('askFor');

function hear(before: Memory, { type }: Event): Memory {
  if (type === 'params.changed') return before.isCaughtUp ? reviewing : before;
  if (type === 'history.answered') return awaitsPeer(before) ? reviewing : before;
  return { actor: actorAfter[type] ?? '', isCaughtUp: type === 'apps.caught-up' };
}

checkModel<typeof catchUpMachine, Memory>({
  machine: catchUpMachine,
  starts: [{ name: 'a restored node', input: {} }],
  alphabet: ({ memory }) =>
    [...anytime, ...(answers[memory.actor] ?? [])].map((event) => ({ label: event.type, event })),
  view: ({ value }) => value === 'caughtUp',
  matters: ({ value }) => value,
  oracle: {
    begin: () => reviewing,
    judge: (before, { event, planned, after }) => {
      const memory = planned ? reviewing : hear(before, event);
      const running = after.children.map(({ id }) => id).join();
      demand(running === memory.actor, `runs [${running}], should run [${memory.actor}]`);
      const needsTimer = awaitsPeer(memory) || (memory.actor === '' && !memory.isCaughtUp);
      demand(
        after.planned.length === Number(needsTimer),
        'has a timer exactly while it pauses or waits for a peer',
      );
      return memory;
    },
    view: ({ isCaughtUp }) => isCaughtUp,
  },
  statesMax: 20,
  unreachable: {},
  mutants: [
    {
      mistake: 'a peer of an older release keeps the catch-up waiting for ever',
      machine: redefined(catchUpMachine, (root) => {
        state(root, 'listing').after = {};
      }),
      complaint: /has a timer/,
    },
  ],
});

/**
 * The notifier, whose looks may or may not have news, and whose receiver may accept, refuse or stay silent.
 */
import { notifierMachine } from '../../../src/monitoring/notifier/notifier-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Possible } from '../model.ts';
import { beginNotifier, judgeNotifier, type NotifierMemory } from './notifier-oracle.ts';

type Notifier = typeof notifierMachine;

const looks = [true, false].map(
  (isDue): Possible<Notifier> => ({
    label: isDue ? 'a look with news' : 'a look without news',
    event: { type: 'news.looked', isDue },
  }),
);
const answers: readonly Possible<Notifier>[] = [
  { label: 'the receiver accepts', event: { type: 'post.accepted' } },
  { label: 'the receiver refuses', event: { type: 'post.failed', cause: 'status 500' } },
];

export const notifierModel: Model<Notifier, NotifierMemory> = {
  machine: notifierMachine,
  starts: [{ name: 'at rest', input: undefined }],
  alphabet: ({ memory }) => [...looks, ...(memory.isPosting ? answers : [])],
  view: ({ context }) => context.failures > 0,
  matters: () => null,
  oracle: {
    begin: (_, first) => beginNotifier(first),
    judge: judgeNotifier,
    view: ({ pauseMs }) => pauseMs > 0,
  },
  statesMax: 100,
  unreachable: {},
  mutants: [
    {
      mistake: 'a look with news ends the pause',
      machine: redefined(notifierMachine, (root) => {
        state(root, 'failed.pausing').on = state(root, 'failed.awaitingLook').on;
      }),
      complaint: /after the pause/,
    },
    {
      mistake: 'the looks stop while it pauses',
      machine: redefined(notifierMachine, (root) => {
        state(root, 'failed').on['look.due'] = {};
      }),
      complaint: /looks once/,
    },
    {
      mistake: 'the pause does not grow',
      machine: notifierMachine.provide({ delays: { pause: 5_000 } }),
      complaint: /pauses longer/,
    },
    {
      mistake: 'it waits for a silent receiver without end',
      machine: redefined(notifierMachine, (root) => {
        state(root, 'sending').after = {};
      }),
      complaint: /10 s/,
    },
  ],
};

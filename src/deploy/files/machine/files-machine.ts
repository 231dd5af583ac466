/**
 * The files of a node. Its keeper decides which sources the node needs, and this machine runs one fetch for
 * each that the node lacks. Its server answers the requests of peers. When one of them fails, the supervisor
 * replaces all: the stored blocks are their only lasting state.
 */
import { enqueueActions, setup } from 'xstate';
import { unprovidedActor } from '../../../../machines/unprovided.ts';
import { fetchMachine } from './fetch-machine.ts';
import type { SourcesLacking } from './file-events.ts';

export interface FilesContext {
  /** The hashes of the sources that are being fetched. */
  readonly fetching: readonly string[];
}

export const filesMachine = setup({
  types: { context: {} as FilesContext, events: {} as SourcesLacking },
  actors: {
    fileKeeper: unprovidedActor<undefined>('fileKeeper'),
    fileServer: unprovidedActor<undefined>('fileServer'),
    fetch: fetchMachine,
  },
  guards: { lacksNothing: ({ event }) => event.sources.length === 0 },
  actions: {
    runFetches: enqueueActions(({ context: { fetching }, event: { sources }, enqueue }) => {
      for (const source of fetching) if (!sources.includes(source)) enqueue.stopChild(fetchName(source));
      for (const source of sources)
        if (!fetching.includes(source))
          enqueue.spawnChild('fetch', { id: fetchName(source), input: { source } });
      enqueue.assign({ fetching: sources });
    }),
  },
}).createMachine({
  id: 'files',
  context: { fetching: [] },
  invoke: [
    { id: 'fileServer', src: 'fileServer' },
    { id: 'fileKeeper', src: 'fileKeeper' },
  ],
  initial: 'complete',
  states: {
    complete: { on: { 'sources.lacking': { target: 'fetching', actions: 'runFetches' } } },
    fetching: {
      on: {
        'sources.lacking': [
          { guard: 'lacksNothing', target: 'complete', actions: 'runFetches' },
          { actions: 'runFetches' },
        ],
      },
    },
  },
});

function fetchName(source: string): string {
  return `fetch.${source}`;
}

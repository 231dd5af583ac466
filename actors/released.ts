/** What the actors take from `src/released`. */
export { historyActor } from '../src/released/history-actor.ts';

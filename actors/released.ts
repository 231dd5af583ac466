/** What the actors take from `src/released`. */
export { completePorts, completeStore } from '../src/released/complete-ports.ts';

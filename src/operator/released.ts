/** What the operator interface takes from `src/released`. */
export { completeControl } from '../released/complete-control.ts';

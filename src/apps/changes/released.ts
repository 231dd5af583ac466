/** What the changes of apps take from `src/released`. */
export { beginsOf, completeActions } from '../../released/complete-actions.ts';

/** What the operator interface takes from `src/released`. */
export { isReadAlikeByOlder } from '../released/older-hours.ts';

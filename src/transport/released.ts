/** What the transport takes from `src/released`. */
export { completeConnection, completeWire } from '../released/complete-transport.ts';

/** What the daemon takes from `src/released`. */

export { completeParts, type OptionalPart } from '../released/complete-node.ts';
export { completeEndpoint } from '../released/complete-transport.ts';
export { chooseTrialMembers } from '../released/trial-members.ts';

/** What the daemon takes from `src/released`. */
export { chooseTrialMembers } from '../released/trial-members.ts';

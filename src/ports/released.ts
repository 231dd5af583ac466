/** What the ports take from `src/released`. */
export type { AppSafety } from '../released/app-trial.ts';

/** Plans, and how they are played. */
export type { Instruction, Plan, PlanAction } from './action.ts';
export { type Lie, memberLies } from './lies.ts';
export { parsePlan } from './plan-schema.ts';
export { type Played, type PlayOptions, play } from './play.ts';
export { shrinkFailure } from './shrink.ts';
export { noFaults, type StandardFaults, standardPlan } from './standard-plan.ts';

/** Plans, and how they are played. */
export { type Action, type Instruction, type Lie, memberLies, type Plan } from './action.ts';
export { parsePlan } from './plan-schema.ts';
export { type Played, type PlayOptions, play } from './play.ts';
export { shrink } from './shrink.ts';
export { noFaults, type StandardFaults, standardPlan } from './standard-plan.ts';

/** A released export of `actors/apps/record-actor.ts`, which Grove no longer uses. */
import { recordRunActor } from '../../../actors/apps/record-actor.ts';
import { answeringWithCourse } from '../app-actors.ts';

export function recordOperationActor(needs: Parameters<typeof recordRunActor>[0]) {
  return answeringWithCourse(needs, recordRunActor(needs));
}

/** A released export of `actors/apps/change-actor.ts`, which Grove no longer uses. */
import { decideChangeActor } from '../../../actors/apps/change-actor.ts';
import { answeringWithCourse } from '../app-actors.ts';

export function changeAppActor(needs: Parameters<typeof decideChangeActor>[0]) {
  return answeringWithCourse(needs, decideChangeActor(needs));
}

/** The join on every path its model reaches. */
import { checkModel } from '../check-model.ts';
import { joinModel } from './join-model.ts';

// g[verify membership.join-targets] g[verify membership.join-silent] g[verify membership.join-early]
checkModel(joinModel);

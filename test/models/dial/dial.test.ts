/** The dial loop on every path its model reaches. */
import { checkModel } from '../check-model.ts';
import { dialModel } from './dial-model.ts';

// g[verify dial.parallel] g[verify dial.accepted] g[verify dial.crossing] g[verify dial.redial]
// g[verify dial.wake]
checkModel(dialModel);

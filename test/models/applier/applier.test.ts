/** The applier on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { applierModel } from './applier-model.ts';

checkModel(applierModel);

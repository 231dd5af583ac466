/** The worker of an app on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { workerModel } from './worker-model.ts';

// g[verify apps.busy] g[verify actuation.deferral] g[verify actuation.retry] g[verify actuation.full-disk]
checkModel(workerModel);

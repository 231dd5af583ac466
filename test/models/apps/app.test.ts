/** The machine of an app on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { appModel } from './app-model.ts';

// g[verify apps.busy] g[verify actuation.deferral] g[verify actuation.retry] g[verify actuation.full-disk]
checkModel(appModel);

/** The machine of an app on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { appModel } from './app-model.ts';

// g[verify apps.phase] g[verify change.probation] g[verify change.tried-undone]
checkModel(appModel);

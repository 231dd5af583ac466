/** The apps actor on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { appsModel } from './apps-model.ts';

// g[verify apps.read-first] g[verify actuation.isolated] g[verify actuation.touched-only]
checkModel(appsModel);

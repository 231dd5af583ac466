/** The param actuator on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { actuatorModel } from './actuator-model.ts';

// g[verify apps.read-first] g[verify actuation.isolated] g[verify actuation.touched-only]
checkModel(actuatorModel);

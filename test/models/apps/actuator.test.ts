/** The param actuator on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { actuatorModel } from './actuator-model.ts';

checkModel(actuatorModel);

/** The health actor of an app on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { healthModel } from './health-model.ts';

// g[verify retry.unhealthy]
checkModel(healthModel);

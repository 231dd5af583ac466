/** The leader's trial on every path its model reaches. */
import { checkModel } from '../check-model.ts';
import { trialModel } from './trial-model.ts';

// g[verify trial.passed] g[verify trial.failed] g[verify trial.paused] g[verify trial.paused-after-start]
// g[verify trial.steps]
checkModel(trialModel);

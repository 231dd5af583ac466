/** The notifier on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { notifierModel } from './notifier-model.ts';

// i[verify notify.retry]
checkModel(notifierModel);

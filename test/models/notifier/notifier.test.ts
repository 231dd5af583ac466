/** The notifier on every path its model reaches. */

import { checkModel } from '../check-model.ts';
import { notifierModel } from './notifier-model.ts';

checkModel(notifierModel);

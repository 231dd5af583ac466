import { checkModel } from '../check-model.ts';
import { tokenJoinModel } from './token-join-model.ts';

checkModel(tokenJoinModel);

/** The peer on every path its model reaches. */
import { checkModel } from '../check-model.ts';
import { peerModel } from './peer-model.ts';

// g[verify gossip.hello] g[verify gossip.abort] g[verify gossip.advice] g[verify gossip.duplicate-links]
// g[verify message.seq-regression]
checkModel(peerModel);

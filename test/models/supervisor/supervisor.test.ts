/** The supervisor on every path its model reaches. */
import { checkModel } from '../check-model.ts';
import { supervisorModel } from './supervisor-model.ts';

// g[verify membership.rejoin] g[verify membership.trust] g[verify gossip.graft] g[verify dial.surplus]
// g[verify gossip.duplicate-links] g[verify gossip.prune] g[verify gossip.fork] g[verify gossip.revocation]
// g[verify gossip.suspicion] g[verify membership.link-failures] g[verify membership.leave-failed]
checkModel(supervisorModel);

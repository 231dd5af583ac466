/** The publisher on every path its model reaches. */
import { checkModel } from './check-model.ts';
import { publisherModel } from './publisher-model.ts';

// g[verify leader.hold] g[verify leader.hold-after-crash] g[verify leader.hold-again]
// g[verify leader.one-at-a-time]
// g[verify leader.persist-then-speak] g[verify leader.unchanged] g[verify leader.refusal]
checkModel(publisherModel);

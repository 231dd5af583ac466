/** The events of the catch-up after a restore. They hold no values. */

// Review of the apps → catch-up.
/** The search for an app's detour lacks the lists of the peers' versions, one of those versions, or a verified definition. */
export type CatchUpNeed =
  | { readonly type: 'lists.needed' }
  | { readonly type: 'version.needed'; readonly seq: number }
  | { readonly type: 'definition.needed'; readonly app: string };
export type ReviewDone =
  | CatchUpNeed
  | { readonly type: 'apps.lagging'; readonly count: number }
  | { readonly type: 'apps.caught-up' }
  | { readonly type: 'review.failed' };

// History, or the actor that asked → catch-up.
export type HistoryAnswered = { readonly type: 'history.answered' };
export type HolderGone = { readonly type: 'holder.gone' };
export type DefinitionAnswered = { readonly type: 'definition.answered' };

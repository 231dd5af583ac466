/**
 * The views and dialogs that the build puts into one file. A separate `import()` of each view would cost the
 * browser one more HTTP request.
 */
export { AppsView } from '../fleet/apps-view.tsx';
export { Dialogs } from '../grove/dialogs.tsx';
export { HistoryView } from '../history/history-view.tsx';
export { MembersView } from '../members/members-view.tsx';
export { ThisNodeView } from '../node/this-node-view.tsx';
export { ParamsView } from '../params/params-view.tsx';

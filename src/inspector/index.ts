/** Serves the inspector's page, from a node or from the command line. */
export { reportMachines } from './debug-report.ts';
export { checkDoor } from './door.ts';
export { watchTimers } from './feed/armed-timers.ts';
export type { FeedBroadcaster } from './feed/feed-broadcaster.ts';
export { OperatorFeeds } from './feed/operator-feeds.ts';
export type { InspectedNode, InspectorLog } from './inspected-node.ts';
export { InspectorError } from './inspector-error.ts';
export { PublishTimes } from './publish-times.ts';
export { serveRemotePage } from './remote-page.ts';
export * from './server.ts';
export { tokenFileName } from './token.ts';

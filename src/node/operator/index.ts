/** The operator interface: its server for the daemon, and its client for all other programs. */

export { refuse } from '../protocol/index.ts';
export { afterRemoval } from './after-removal.ts';
export { operatorAlpn } from './alpn.ts';
export { countedFields, execute, joined, pauseAfter } from './change.ts';
export { connectOver, type OperatorClient } from './client.ts';
export { type ClosableOperatorClient, connectOperator, probeFingerprint } from './connect.ts';
export {
  addressFileName,
  defaultDataDirectory,
  hasIpv6,
  inspectorUrlFileName,
  listenEverywhereFileName,
  localKeyFileName,
  readInspectorUrl,
  readNodeAddresses,
  readNodeFingerprint,
  userStateDirectory,
} from './data-directory.ts';
export { bundleEventsMax, bundleName, packBundle } from './debug-bundle.ts';
export { downgradeWindowProblem, mayGoBack, refuseInDowngradeWindow } from './downgrade-window.ts';
export { askToEnrol, type EnrolmentFailure } from './enrolment/client.ts';
export { expiresSecondsDefault, expiresSecondsMax, usesMax } from './enrolment/limits.ts';
export { machineIdBytes } from './enrolment/requests.ts';
export type { EnrolmentControl } from './enrolment/service.ts';
export { EnrolmentService } from './enrolment/service.ts';
export { findMember, findRevoked } from './find-member.ts';
export { findNamed } from './find-named.ts';
export { followEvents } from './follow-events.ts';
export { futurePayload } from './future-payload.ts';
export {
  connectedPeers,
  currentPayload,
  knownAddresses,
  knownLinks,
  knownReports,
  ledVersion,
  memberName,
  namedMembers,
  spokenOver,
  stateOf,
  wantedVersion,
} from './grove-view.ts';
export { receivedMsOf } from './history-cache.ts';
export { buildInvite, givenAddressOf } from './invite-builder.ts';
export { keptRecoveryKey, noteEarlierKeyPlace, withRecoveryKey } from './kept-recovery-key.ts';
export type { RevokedKey } from './key-legacy.ts';
export { noteMade } from './key-legacy.ts';
export { AuthorisedKeys, keysFileName, suspendedMark } from './keys.ts';
export { parseKeysFile } from './keys-file.ts';
export { knownHostsFileName, openKnownHosts } from './known-hosts.ts';
export {
  auditLinesDefault,
  auditLinesMax,
  historyEntriesMax,
  type OperatorLimits,
  operatorLimits,
  operatorLimitsOf,
  uploadPiecesMax,
} from './limits.ts';
export type { RawEventLine } from './line-reader.ts';
export type { LineStream } from './line-stream.ts';
export { ensureLocalOperatorKey, loadUserKey, readLocalOperatorKey } from './local-key.ts';
export type { MethodOutcome } from './method.ts';
export { method, result } from './method.ts';
export { groveMethods } from './methods/grove.ts';
export { keysMethods } from './methods/keys.ts';
export { revokeMethods } from './methods/revoke.ts';
export { serverMethods } from './methods/server.ts';
export { standbyMethods } from './methods/standbys.ts';
export { successionMethods } from './methods/succession.ts';
export { tokenMethods } from './methods/tokens.ts';
export { valuesMethods } from './methods/values.ts';
export { isTrueSoon, leadingKeys, wasHeard } from './next-leaders.ts';
export { nodeFailed } from './node-failed.ts';
export { OperatorError, type OperatorFailure, operatorFailures, unlessAborted } from './operator-error.ts';
export { ownParams, ownPayload } from './own-values.ts';
export { packageRoot, packageVersion } from './package-root.ts';
export { acceptOptions, changeOptions, labelPrefixSchema, paramsParams, requestIdSchema } from './params.ts';
export { pause } from './pause.ts';
export { historyOf } from './read-history.ts';
export { keepingEveryValue, parseRequest } from './request.ts';
export type * from './results.ts';
export { type OperatorRole, refuseBelow, roles } from './roles.ts';
export { ownWords } from './schema-words.ts';
export {
  countSchema,
  fingerprintSchema,
  groupsSchema,
  labelSchema,
  nameSchema,
  peerAddressSchema,
} from './schemas.ts';
export { tokenNotes } from './secret-readers.ts';
export type * from './served-node.ts';
export { type FeedWanted, type OperatorServer, serveOperators } from './server.ts';
export { isService, serviceDirectory, startService } from './service.ts';
export { type Assignments, keptValueNotes, membersGetting } from './settings/kept-values.ts';
export { Names } from './settings/names.ts';
export { refusePlainSecret } from './settings/plain-secret.ts';
export { readLevel, readMembers } from './settings/read.ts';
export type * from './settings/types.ts';
export { sourceOf } from './settings/views.ts';
export { refuseStranding } from './stranded-members.ts';
export type { Timers } from './timers.ts';
export { recordAudit } from './who-asked.ts';

/** `npm run types` fails here when an interface that programs implement requires a member that it did not require in 0.2.0. */
import type { GrovePorts, GroveSystem } from '../../actors/index.ts';
import type { GroveNode, GroveSettings, NodeControl } from '../../src/daemon/index.ts';
import type {
  AppActions,
  AppChanges,
  AppStore,
  Clock,
  EnrolmentStore,
  GroveStore,
  HookRunner,
  Host,
  LinkTransport,
  Signer,
} from '../../src/ports/index.ts';

type Words<Text> = Text extends `${infer Word} ${infer Rest}` ? Word | Words<Rest> : Text;
type RequiredOf<Port> = {
  [Name in keyof Port]-?: object extends Pick<Port, Name> ? never : Name;
}[keyof Port];
/** `Released`: names, separated by spaces. */
type Gained<Port, Released> = Exclude<RequiredOf<Port>, Words<Released>>;
type None<Names extends never> = Names;

export type GainedMembers = None<
  | Gained<GrovePorts, 'clock random transport store signer host runner actions changes secrets'>
  | Gained<
      GroveSystem,
      | 'standing supervisor events enrolments shelf reporter counters follow survey linkCount'
      | 'unreadableSecrets openSecret preview carryGrove resumeGrove tellDismissed ask request askApp'
      | 'requestApp shutDown stop'
    >
  | Gained<GroveNode, 'fingerprint listening control settings endpoint system inspector metricsUrl close'>
  | Gained<
      GroveSettings,
      | 'groups params values set unset apply addToGroup removeFromGroup revert trial promoteTrial'
      | 'abortTrial resumeTrial'
    >
  | Gained<
      NodeControl,
      | 'ownFingerprint leadingKeys markDestroyed isHeardSoon apps status members params peers rollout'
      | 'standings rolloutCounts history undone payload version preview openSecret olderMembers execute'
      | 'subscribe newestEvent audit record trial chooseTrialMembers'
    >
  | Gained<
      AppActions,
      | 'draftFile stageFile putFile compareFile watchFiles placeOf signalProcess compareUnit restartsNode'
      | 'restartUnit'
    >
  | Gained<AppChanges, 'change compare confirm undo recover forget'>
  | Gained<
      AppStore,
      | 'apps app appsCount values replacedSecrets leftSecrets createApp removeApp changeApp'
      | 'finishOperation changeSafety safety noteInherited running noteFailure noteRestart hold owe files'
      | 'saveFile noteFiles forgetFilesSeen interruptOperations operation operations failingApps untoldApps'
      | 'differingCount followingCount differingApps followingApps followedParams mappings mappingsOf'
      | 'misfits missingFollows mappingsCount unmap pending pendingOf markMissed groveId groveParam'
    >
  | Gained<Clock, 'setTimeout clearTimeout now monotonicMs'>
  | Gained<
      EnrolmentStore,
      | 'tokens enrolments addToken withdraw withdrawRestored noteEnd reserve release admit machineOf'
      | 'keepMachine ownMachine forgetIdentity'
    >
  | Gained<
      GroveStore,
      | 'membership commitPayload commitPayloadUnflushed leave floor params projectParams messageOf'
      | 'formerMembers exposures history historyHeads payloadAt setAside setAsideHeads setAsideAt'
      | 'leadingKeys markDestroyed peers savePeers reports keepReports parked park forkEvidence'
      | 'keepForkEvidence refused refuse appendEvents eventsSince publishers eventBounds appendAudit audit'
      | 'damaged wasInterrupted apps close replacedPayloads isReplacedClosed noteReplaced'
    >
  | Gained<HookRunner, 'run stop stopLeftover close'>
  | Gained<Host, 'networkState'>
  | Gained<LinkTransport, 'addresses listen dial setTrust'>
  | Gained<Signer, 'publicKey fingerprint sign verify agree sha256'>
>;

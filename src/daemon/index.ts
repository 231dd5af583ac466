/** Starts one node. A program gets this with `import … from 'grove-node'`. */

export type { MethodName, RequestOf, ResultOf } from '../operator/contract/methods.ts';
export type { GroveCommand, GroveStatus, NodeControl, ParamStatus } from '../operator/control.ts';
export type {
  GroupRequest,
  GroveSettings,
  ParamsRequest,
  ResumeRequest,
  RevertRequest,
  SetRequest,
  SettingsRequest,
  TrialStepRequest,
  UnsetRequest,
  ValuesRequest,
} from '../operator/settings/embedded.ts';
export type * from '../operator/settings/types.ts';
export type { TrialStatus } from '../operator/trial-control.ts';
export type {
  Change,
  HistoryChange,
  Refusal,
  RequestActor,
  Result,
  Result as Verdict,
} from '../protocol/types.ts';
export type { NodeLog } from './log.ts';
export { type GroveNode, type NodeOptions, type StartedNode, startNode } from './node.ts';

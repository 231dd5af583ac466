/** Everything outside the actors of a node that deploys. */
import type { GrovePorts } from '../../../actors/grove-ports.ts';
import type { SecretBox } from '../../node/ports/index.ts';
import type { Compressor } from '../files/rules/packed-object.ts';
import type {
  AppActions,
  AppChanges,
  BlockStore,
  DefinitionVerifier,
  DeployStore,
  HookRunner,
} from '../ports.ts';

export interface DeployPorts extends GrovePorts {
  readonly store: DeployStore;
  /** For the apps of this node. */
  readonly runner: HookRunner;
  readonly actions: AppActions;
  readonly changes: AppChanges;
  readonly secrets: SecretBox;
  readonly verifier: DefinitionVerifier;
  readonly blocks: BlockStore;
  /** For files on the line. */
  readonly compressor: Compressor;
}

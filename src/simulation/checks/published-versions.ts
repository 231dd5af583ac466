/** Records what the nodes cannot know: which payload each one was built on. */
import { type Payload, payloadView, type VersionId } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';

export interface Published {
  readonly version: VersionId;
  readonly payload: Payload;
  readonly parent: Published | null;
}

/**
 * Adds a version that the node has just stored to `published`, which is by hash. The leader stores a payload
 * before any other node, so the previous entry in that node's history is the payload's parent.
 */
export function addPublished(
  published: Map<string, Published>,
  node: SimulatedNode,
  version: VersionId,
): Published | null {
  const [newest, below] = node.store.history({ limit: 2 });
  if (newest?.version.hash !== version.hash) return null;
  const parent = published.get(below?.version.hash ?? '') ?? null;
  const added = { version, payload: payloadView(newest.signed.payload), parent };
  published.set(version.hash, added);
  return added;
}

export function buildsOn<Step extends { readonly parent: Step | null }>(later: Step, earlier: Step): boolean {
  for (let step: Step | null = later; step !== null; step = step.parent) if (step === earlier) return true;
  return false;
}

export function isRecovery(next: Payload, before: Payload): boolean {
  return next.terms?.[0].grant !== before.terms?.[0].grant;
}

/** The versions up to `tip` that `other` does not build on. */
export function branch(tip: Published, other: Published): readonly Published[] {
  const steps: Published[] = [];
  for (let step: Published | null = tip; step !== null && !buildsOn(other, step); step = step.parent)
    steps.push(step);
  return steps;
}

/** Records what the nodes cannot know: which payload each one was built on. */
import { type Payload, payloadView, type VersionId } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';

export interface PublishedPayload {
  readonly version: VersionId;
  readonly payload: Payload;
  readonly parent: PublishedPayload | null;
}

/**
 * Adds a version that the node has just stored to `published`, which is by hash. The leader stores a payload
 * before any other node, so the previous entry in that node's history is the payload's parent.
 */
export function addPublished(
  published: Map<string, PublishedPayload>,
  node: SimulatedNode,
  version: VersionId,
): PublishedPayload | null {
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
export function branch(tip: PublishedPayload, other: PublishedPayload): readonly PublishedPayload[] {
  const steps: PublishedPayload[] = [];
  for (let step: PublishedPayload | null = tip; step !== null && !buildsOn(other, step); step = step.parent)
    steps.push(step);
  return steps;
}

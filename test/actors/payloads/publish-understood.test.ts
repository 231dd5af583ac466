/** A leader does not publish on top of a payload with unknown fields. */
import { expect, it } from 'vitest';
import type { NodeResources } from '../../../actors/node-resources.ts';
import { createPayloadCache } from '../../../actors/payloads/payload-cache.ts';
import { plainWork } from '../../../actors/payloads/payload-work.ts';
import { signAndStore } from '../../../actors/payloads/publish-change.ts';
import { openDeployStore } from '../../../src/deploy/store/index.ts';
import { signPayload } from '../../../src/node/protocol/index.ts';
import { examplePayload, leader, noon } from '../../node/protocol/fixtures.ts';
import { operator } from '../test-grove.ts';

// g[verify terms.understood]
it('a payload with a field of a newer program is forwarded, and the leader refuses to publish on top of it', () => {
  const store = openDeployStore({ directory: ':memory:' });
  const cache = createPayloadCache(store, leader, plainWork);
  const { signed, digest } = signPayload({ ...examplePayload(), quorum: 3 }, leader);
  cache.put(signed, digest);
  const ports = { store, signer: leader, clock: { now: () => noon } };
  const publish = signAndStore({
    ports,
    cache,
    work: plainWork,
  } as unknown as NodeResources);
  const request = {
    requestId: '1',
    change: { kind: 'republish' as const },
    expectSeq: null,
    force: false,
    actor: operator,
  };
  expect(publish({ request, current: { seq: 42, hash: digest.hash } })).toMatchObject({
    type: 'draft.refused',
    refusal: { message: expect.stringContaining('quorum'), details: { upgrade_needed: true } },
  });
  store.close();
});

/** Which wrapped keys wait in a grove that an earlier release has filled without counting them. */
import { expect, it } from 'vitest';
import { groveKeyOf } from '../../../../src/node/protocol/index.ts';
import { withoutExcessKeys } from '../../../../src/node/protocol/payload/payload-room.ts';
import { Grove, late, leader, member, other } from '../drafted-grove.ts';

// g[verify payload.keys-wait]
it('a full grove leaves out only a new key, wherever the members with a key and the unheard ones stand in the list', () => {
  const sites = [member, other, late];
  for (const holder of sites)
    for (const heard of sites.filter((site) => site !== holder)) {
      const grove = new Grove();
      grove.known = [leader, holder];
      grove.change({ kind: 'invite', member: { fp: late.fingerprint, label: 'late' } });
      grove.set('smtp-password', 'hunter2');
      const before = grove.payload;
      grove.known = [leader, holder, heard];
      expect(grove.change({ kind: 'share-keys' })).toBe('published');
      expect(groveKeyOf(withoutExcessKeys(before, grove.payload, 1))).toEqual(groveKeyOf(before));
    }
});

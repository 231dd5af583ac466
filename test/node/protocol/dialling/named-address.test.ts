/** Addresses as operators give them for a peer: an IP address or a host name, with a port. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  namedAddressCharactersMax,
  normalisePeerAddress,
  parseNamedAddress,
  peerAddressProblem,
} from '../../../../src/node/protocol/index.ts';

const longName = `${'a'.repeat(63)}.`.repeat(3) + 'a'.repeat(61);

describe('the address of a peer', () => {
  // g[verify dial.names]
  it.each([
    ['clinic-7.example.org:7891', 'clinic-7.example.org:7891'],
    ['Clinic-7.Example.ORG.:7891', 'clinic-7.example.org:7891'],
    ['localhost:1', 'localhost:1'],
    ['grove_node_1:65535', 'grove_node_1:65535'],
    ['xn--bro-hoa.example:7891', 'xn--bro-hoa.example:7891'],
    ['7-eleven.example:7891', '7-eleven.example:7891'],
    ['192.0.2.7:7891', '192.0.2.7:7891'],
    ['[2001:DB8::7]:7891', '[2001:db8::7]:7891'],
    [`${longName}:65535`, `${longName}:65535`],
  ])('is read from %s as %s', (text, canonical) => {
    expect(normalisePeerAddress(text)).toBe(canonical);
    expect(peerAddressProblem(text)).toBeNull();
  });

  // g[verify dial.names]
  it.each([
    ['', 'is no address'],
    ['clinic-7', 'lacks a port: write clinic-7:7891'],
    ['192.0.2.7', 'lacks a port: write 192.0.2.7:7891'],
    ['clinic-7:0', 'is no address'],
    ['clinic-7:70000', 'is no address'],
    ['clinic 7:7891', 'is no address'],
    ['-clinic:7891', 'is no address'],
    ['clinic..example:7891', 'is no address'],
    ['192.0.2.256:7891', 'is no address'],
    ['127.1:7891', 'is no address'],
    ['0x7f000001:7891', 'is no address'],
    ['https://clinic-7.example.org:7891/', 'must be an address and no URL'],
    ['büro.example:7891', 'write its xn-- form'],
    ['0.0.0.0:7891', 'is no address that others can dial'],
    [`${longName}a:7891`, 'is no address'],
  ])('is not %j, and the refusal says what to write', (text, problem) => {
    expect(normalisePeerAddress(text) === null || text.startsWith('0.0.0.0')).toBe(true);
    expect(peerAddressProblem(text)).toContain(problem);
  });

  it('has one canonical text, within its bound', async () => {
    await fc.assert(
      fc.property(fc.domain(), fc.integer({ min: 1, max: 65_535 }), (name, port) => {
        const canonical = normalisePeerAddress(`${name}:${port}`);
        if (canonical === null) return;
        expect(normalisePeerAddress(canonical)).toBe(canonical);
        expect(canonical.length).toBeLessThanOrEqual(namedAddressCharactersMax);
        expect(parseNamedAddress(canonical)).toMatchObject({ port });
      }),
    );
  });
});

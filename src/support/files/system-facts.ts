/**
 * Facts about the machine that the system may refuse for a while: without a free file descriptor, or in a
 * unit that forbids AF_NETLINK. Such an error must not fail the actor that asks, so the last answer stands.
 */
import { readFileSync } from 'node:fs';
import { hostname, networkInterfaces, uptime } from 'node:os';
import { orElse } from './file-reason.ts';

export const ownInterfaces = lastKnown(() => networkInterfaces(), {});
export const ownHostname = lastKnown(() => hostname(), 'unknown');
export const uptimeSeconds = lastKnown(() => uptime(), 0);
export const residentBytes = lastKnown(() => process.memoryUsage.rss(), 0);
/** Empty on another system than Linux. */
export const mountTable = lastKnown(() => readFileSync('/proc/self/mountinfo', 'utf8'), '');

function lastKnown<Fact>(read: () => Fact, unknown: Fact): () => Fact {
  let last = unknown;
  return () => {
    last = orElse(read, last);
    return last;
  };
}

/** Real nodes that serve the inspector's page, and groves of them made by the command line. */
import { allLinked, levelWith } from '../processes/publishing.ts';
import type { Daemon, Place } from '../processes/support.ts';
import { unusedPort } from '../unused-port.ts';

export async function startInspected(
  place: Place,
  name: string,
  argv: readonly string[] = [],
): Promise<Daemon> {
  return place.start(name, { argv: ['--inspect', `127.0.0.1:${await unusedPort()}`, ...argv] });
}

/**
 * Founds a grove on the first node and joins the others under these labels. Resolves when each has a link to
 * all others and the leader shows each as up to date.
 */
export async function growGrove<const Labels extends readonly [string, ...string[]]>(
  place: Place,
  labels: Labels,
): Promise<{ readonly [Index in keyof Labels]: Daemon }> {
  const [first, ...others] = labels;
  const [leader, ...members] = await Promise.all([
    startInspected(place, first),
    ...others.map((label) => startInspected(place, label)),
  ]);
  await leader.ask('grove', 'init', '--label', first);
  for (const [index, member] of members.entries()) {
    const invited = await leader.ask('grove', 'invite', member.fingerprint, others[index] ?? '');
    await member.ask('grove', 'join', (invited as { readonly invite: string }).invite);
  }
  if (members.length > 0) {
    await allLinked(leader, ...members);
    await levelWith(leader);
    await leader.ask('rollout', '--wait', '--all');
  }
  return [leader, ...members] as unknown as { readonly [Index in keyof Labels]: Daemon };
}

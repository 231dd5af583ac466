/** Plants mistakes in the links of a simulated node. */
import { providedSupervisor } from '../../actors/provide.ts';
import type { linksMachine } from '../../machines/index.ts';
import type { Link, LinkTransport } from '../../src/node/ports/index.ts';

/** Links go through `change` on their way to whoever dialled or listens. */
export function withLinks(transport: LinkTransport, change: (link: Link) => Link): LinkTransport {
  return {
    addresses: () => transport.addresses(),
    probe: (target, done) => transport.probe(target, done),
    askIntroduction: (...asked) => transport.askIntroduction(...asked),
    offerIntroductions: (...offered) => transport.offerIntroductions(...offered),
    setTrust: (judge) => transport.setTrust(judge),
    listen: (accept) => transport.listen((link) => accept(change(link))),
    dial: (target, handler) =>
      transport.dial(target, { ...handler, connected: (link) => handler.connected(change(link)) }),
  };
}

/** A proxy of the link with some methods replaced. The original methods still run on the original link. */
export function linkWith(link: Link, changes: Partial<Link>): Link {
  return new Proxy(link, {
    get: (target, name) => {
      const value = name in changes ? changes[name as keyof Link] : target[name as keyof Link];
      return typeof value === 'function' ? (value as (...given: unknown[]) => unknown).bind(target) : value;
    },
  });
}

/** A supervisor whose links actor has other actions. */
export function withLinksActor(
  mistakes: Parameters<typeof linksMachine.provide>[0],
): typeof providedSupervisor {
  const links = providedSupervisor.implementations.actors.links as typeof linksMachine;
  return providedSupervisor.provide({ actors: { links: links.provide(mistakes) } });
}

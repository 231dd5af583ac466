/**
 * iroh's docs as a node under test: signed entries in a database on disk, announced by gossip, their content
 * fetched as a blob. A document is held once its content is.
 */
import { join } from 'node:path';
import { nowNs } from '../../lib/time.mjs';
import { createDocument } from '../node-under-test.mjs';
import { createIroh, DocTicket } from './iroh-node.mjs';

export async function createNode(options) {
  const { node, info, invitations, meet, count, linkCount, stop } = await createIroh(
    options,
    (Iroh, settings) => Iroh.persistent(join(options.directory, 'iroh'), { ...settings, enableDocs: true }),
  );
  let handler = () => {};
  let doc;
  let author;
  /** The numbers of announced documents, by the hash of their content. */
  const announced = new Map();

  const hear = (error, event) => {
    const atNs = nowNs();
    if (error !== null) throw error;
    if (event.syncFinished && !event.syncFinished.result) count(event.syncFinished.peer);
    count(event.neighborUp?.neighbor, event.neighborDown?.neighbor);
    if (event.insertRemote) {
      const { entry } = event.insertRemote;
      announced.set(entry.hash, Number(Buffer.from(entry.key).toString()));
    }
    const marker = announced.get(event.contentReady?.hash);
    if (marker !== undefined) handler(marker, atNs);
  };
  return {
    start: info,
    async found(infos) {
      await meet(infos);
      author = await node.authors.default();
      doc = await node.docs.create();
      await doc.subscribe(hear);
      const ticket = (await doc.share('Write', 'Id')).toString();
      return invitations(infos).map((invitation) => invitation && { ...invitation, ticket });
    },
    async join({ infos, bootstrap, ticket }) {
      await meet(infos);
      doc = await node.docs.joinAndSubscribe(DocTicket.fromString(ticket), hear);
      await doc.startSync(bootstrap);
    },
    linkCount,
    async publish(marker) {
      const content = Buffer.from(createDocument(marker, options.settings.documentBytes));
      await doc.setBytes(author, Array.from(Buffer.from(`${marker}`)), Array.from(content));
    },
    onApplied(next) {
      handler = next;
    },
    stop,
  };
}

/**
 * Connects a browser's WebSocket to a feed of a node in another process. The node's frames pass unchanged.
 */
import type { WebSocket } from 'ws';
import { type LineStream, operatorLimits } from '../../node/operator/index.ts';
import type { Clock } from '../../node/ports/index.ts';
import { feedCloseCodes } from '../contract.ts';
import { feedWaitingBytesMax } from '../limits.ts';
import type { RemoteNode } from '../subject.ts';
import { readRequests } from './feed-request.ts';

/**
 * Returns the function that ends the node's feed. When the node ends it, the WebSocket closes and the page
 * connects again.
 */
export function relayFeed(
  socket: WebSocket,
  node: RemoteNode,
  clock: Clock,
  isOver: () => boolean,
): () => void {
  let feed: LineStream | null = null;
  const goAway = (): void => socket.close(feedCloseCodes.goingAway, 'the node does not answer');
  const read = readRequests(socket, clock, (request) => {
    if (feed === null || feed.bufferedAmount > feedWaitingBytesMax) goAway();
    else feed.send(JSON.stringify(request));
  });
  socket.on('message', (data, isBinary) => read(isBinary ? null : (data as Buffer)));

  function relay(opened: LineStream): void {
    feed = opened;
    opened.open({
      lineBytesMax: operatorLimits.answerBytesMax,
      // A slow browser stops the reading, so that the node drops records for it as for any slow page.
      line: (frame) => {
        if (isOver()) socket.close(feedCloseCodes.sessionOver, 'the session is over');
        else socket.send(frame, { binary: false, compress: false }, () => opened.resume());
        return socket.bufferedAmount <= feedWaitingBytesMax;
      },
      closed: goAway,
    });
    if (socket.readyState !== socket.OPEN) opened.close();
  }

  // Requests wait in the socket until the node has opened its feed.
  socket.pause();
  void node
    .openFeed()
    .then((opened) => {
      if (opened.ok) relay(opened.value);
      else if (opened.reason.details?.requests_max === undefined && opened.reason.code === 'server_busy')
        socket.close(feedCloseCodes.tooMany, 'too many pages are open');
      else goAway();
    }, goAway)
    .finally(() => socket.resume());
  return () => feed?.close();
}

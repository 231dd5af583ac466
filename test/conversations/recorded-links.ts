/** Wraps a node's transport and records every line that arrives and every closed link. */
import type { Link, LinkClosed, LinkTransport } from '../../src/node/ports/index.ts';
import {
  abortReasonText,
  announceFirstBytesMax,
  closeCodeName,
  digestPayload,
  parseMessage,
  patchedVersion,
} from '../../src/node/protocol/index.ts';
import type { VersionMessage } from '../../src/node/protocol/types.ts';
import { peekType } from '../../src/node/protocol/wire/peek-type.ts';
import type { Recording } from './recording.ts';

export function recordLinks(transport: LinkTransport, recording: Recording, name: string): LinkTransport {
  return {
    addresses: () => transport.addresses(),
    probe: (target, done) => transport.probe(target, done),
    askIntroduction: (...asked) => transport.askIntroduction(...asked),
    offerIntroductions: (...offered) => transport.offerIntroductions(...offered),
    setTrust: (judge) => transport.setTrust(judge),
    listen: (accept) => transport.listen((link) => accept(recorded(link, recording, name))),
    dial: (target, handler) =>
      transport.dial(target, {
        connected: (link) => {
          recording.linkOpened(link.id, name, recording.readable(link.fingerprint));
          handler.connected(recorded(link, recording, name));
        },
        failed: (failure) => handler.failed(failure),
      }),
  };
}

function recorded(link: Link, recording: Recording, name: string): Link {
  const peer = recording.readable(link.fingerprint);
  return {
    id: link.id,
    direction: link.direction,
    fingerprint: link.fingerprint,
    address: link.address,
    get waitingBytes() {
      return link.waitingBytes;
    },
    send: (line) => {
      if (!isOfReports(line))
        recording.sent(link.id, { from: name, to: peer, text: messageText(line, recording) });
      return link.send(line);
    },
    close: (code, reason) => link.close(code, reason),
    open: (handler) => {
      recording.endOpened(link.id);
      link.open({
        line: (bytes) => {
          if (!isOfReports(bytes)) recording.read(link.id, peer);
          handler.line(bytes);
        },
        malformed: (detail) => handler.malformed(detail),
        closed: (end) => {
          recording.endClosed(link.id, endText(end, name, peer));
          handler.closed(end);
        },
      });
    },
  };
}

/** Reports travel beside the gossip and change nothing of it: conversations are read without them. */
function isOfReports(line: Uint8Array): boolean {
  return peekType(line) === 'reports';
}

function messageText(bytes: Uint8Array, recording: Recording): string {
  const result = parseMessage(bytes);
  if (!result.ok) return `malformed: ${result.reason.detail}`;
  const message = result.value;
  switch (message.type) {
    case 'hello': {
      const { our_seq: seq, our_payload_hash: hash, push = 'unsaid', patches, grove_id } = message;
      const grove = seq === 0 ? '' : recording.groveText(grove_id);
      // A member's hello takes patches, unless the last patch could not be applied.
      const wish = seq > 0 && patches !== true ? `${push} without patches` : push;
      return `hello${grove} seq=${seq}${hash === '' ? '' : ` hash=${hash}`} push=${wish}`;
    }
    case 'version':
      return payloadText(message, recording, bytes.length);
    case 'patch': {
      const base = recording.payloads.get(message.base);
      const whole = base === undefined ? null : patchedVersion(message, base);
      // The base of the patch was never sent over a link, so its payload cannot be rebuilt.
      if (whole === null) return `version patch of=${message.base}`;
      return `${payloadText(whole, recording, bytes.length)} patch`;
    }
    case 'peers':
      return `peers ${message.entries.map(({ fingerprint }) => recording.readable(fingerprint)).join(' ')}`;
    case 'abort':
      return `abort ${abortReasonText(message.reason)}`;
    case 'unknown':
      return `unknown ${message.name}`;
    case 'replaced':
      return `replaced ${message.step} seq=${message.seq}`;
    case 'set-aside':
      return `set-aside seq=${String(message.payload.seq)}`;
    default:
      return message.type;
  }
}

/** Keeps the payload as the base of later patches. */
function payloadText({ payload }: VersionMessage, { payloads }: Recording, lineBytes: number): string {
  const { hash, canonical } = digestPayload(payload);
  payloads.set(hash, { payload, canonical });
  const bytesText = lineBytes > announceFirstBytesMax ? ` bytes=${lineBytes}` : '';
  return `version seq=${payload.seq} hash=${hash}${bytesText}`;
}

function endText({ by, code, reason }: LinkClosed, name: string, peer: string): string {
  if (by === 'transport') return `broke: ${reason}`;
  const closer = by === 'us' ? name : peer;
  return `closed by ${closer}: ${closeCodeName(code ?? -1)}${reason === '' ? '' : ` (${reason})`}`;
}

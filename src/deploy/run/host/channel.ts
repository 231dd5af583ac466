/**
 * Seals the turns between the command line and the root helper. Both keys are made for one order and stand in
 * it, so no node on the way can read, change, repeat or leave out a turn. The turn's number is the nonce:
 * each side seals one text for a turn.
 */
import * as crypto from 'node:crypto';
import { isRunByAuthor, type RunMessage, spkiOfKey } from '../../../node/protocol/index.ts';

export type OpenedTurn<Head> = { readonly head: Head; readonly bytes: Buffer };

export interface RunChannel<Sent, Heard> {
  seal(turn: number, head: Sent, bytes?: Uint8Array): string;
  /** Null for anything but the other side's text for this turn. */
  open(turn: number, body: string): OpenedTurn<Heard> | null;
}

export type RunKey = ReturnType<typeof makeRunKey>;

const cipherName = 'chacha20-poly1305';
const options = { authTagLength: 16 };

// g[impl run.sealed]
export function makeRunKey() {
  const { publicKey, privateKey } = crypto.generateKeyPairSync('x25519');
  const own = publicKey.export({ format: 'der', type: 'spki' }).toString('base64url');
  /**
   * Throws for a text that is no usable key. `member` keeps two channels apart when one member copies
   * another's challenge.
   */
  function channelTo<Sent, Heard>(other: string, member: string): RunChannel<Sent, Heard> {
    const shared = crypto.diffieHellman({ privateKey, publicKey: keyOf(Buffer.from(other, 'base64url')) });
    const derive = (from: string, to: string) =>
      Buffer.from(crypto.hkdfSync('sha256', shared, 'grove run 1', `${member} ${from} ${to}`, 32));
    const [sending, hearing] = [derive(own, other), derive(other, own)];
    return {
      seal: (turn, head, bytes = new Uint8Array()) => {
        const cipher = crypto.createCipheriv(cipherName, sending, nonceOf(turn), options);
        const parts = [cipher.update(`${JSON.stringify(head)}\n`), cipher.update(bytes), cipher.final()];
        return Buffer.concat([...parts, cipher.getAuthTag()]).toString('base64url');
      },
      open: (turn, body) => {
        try {
          const sealed = Buffer.from(body, 'base64url');
          const cipher = crypto.createDecipheriv(cipherName, hearing, nonceOf(turn), options);
          cipher.setAuthTag(sealed.subarray(-options.authTagLength));
          const text = sealed.subarray(0, -options.authTagLength);
          const plain = Buffer.concat([cipher.update(text), cipher.final()]);
          const end = plain.indexOf('\n');
          return { head: JSON.parse(plain.toString('utf8', 0, end)), bytes: plain.subarray(end + 1) };
        } catch {
          return null;
        }
      },
    };
  }
  return { publicKey: own, channelTo };
}

/** Whether the last node of the route has signed this answer. */
export function isMembersAnswer(answer: Omit<RunMessage, 'type' | 'step'>): boolean {
  const verify = (signature: string, bytes: Uint8Array, key: string) =>
    crypto.verify(null, bytes, keyOf(Buffer.from(spkiOfKey(key))), Buffer.from(signature, 'hex'));
  return isRunByAuthor({ ...answer, type: 'run', step: 'answer' }, { verify });
}

function keyOf(key: Buffer): crypto.KeyObject {
  return crypto.createPublicKey({ key, format: 'der', type: 'spki' });
}

function nonceOf(turn: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUInt32BE(turn, 8);
  return nonce;
}

/**
 * The messages that are not part of gossip. The actor that reads a link sends each of them directly to the
 * actor that handles its type, as the event `TYPE.heard`. For each type, the table `sideMessages` has the
 * parser, the length limit, and the name of the handling actor. A node without that actor drops the message.
 */
import { utf8Bytes } from '../encoding/bytes.ts';
import { readEnrolment } from '../joining/passed-enrolment.ts';
import { shortLineBytesMax } from '../limits.ts';
import type { JsonObject } from '../types.ts';
import { diagnosisLineBytesMax, readDiagnosis } from './diagnosis.ts';
import { readProbe } from './probe-message.ts';
import { readRun, runLineBytesMax } from './run.ts';

interface Row {
  readonly actor: string;
  /**
   * Parses the message, and never throws. Returns null for a malformed message, and `unknown` if its `step`
   * is one that only a later release knows.
   */
  readonly read: (value: JsonObject) => object | 'unknown' | null;
  /**
   * For the error text about a malformed message: a list of the fields that could be at fault. If this is
   * null, the error names no fields.
   */
  readonly fields: string | null;
  readonly lineBytesMax: number;
}

const usual = { fields: null, lineBytesMax: shortLineBytesMax };

export const sideMessages = {
  probe: { ...usual, actor: 'probes', read: readProbe },
  diagnosis: {
    ...usual,
    actor: 'diagnoses',
    read: readDiagnosis,
    fields: 'id, app, route, body, key or signature',
    lineBytesMax: diagnosisLineBytesMax,
  },
  run: { ...usual, actor: 'runs', read: readRun, lineBytesMax: runLineBytesMax },
  enrolment: { ...usual, actor: 'enrolments', read: readEnrolment, fields: 'id, time, request or answer' },
} as const satisfies { readonly [type: string]: Row };

export type SideType = keyof typeof sideMessages;
export type SideMessage<Type extends SideType = SideType> = Extract<
  ReturnType<(typeof sideMessages)[Type]['read']>,
  object
>;

export function isSideType(type: string): type is SideType {
  return Object.hasOwn(sideMessages, type);
}

export function isSideMessage(message: { readonly type: string }): message is SideMessage {
  return isSideType(message.type);
}

export function encodeSideMessage(message: SideMessage): Uint8Array {
  return utf8Bytes(JSON.stringify(message));
}

/** Notes on likely mistakes in a params file. Each may be intended, so a note fails no job. */
import { definitionNotes, jinjaBlock, mergeMarker } from '../../deploy/apps/index.ts';
import {
  allValues,
  countedBytes,
  describePlaces,
  isSealed,
  payloadBytesLeaderMax,
  utf8Length,
} from '../../node/protocol/index.ts';
import type { Payload } from '../../node/protocol/types.ts';
import { definitionsIn } from './file-grove.ts';

const jinjaVariable = /\{\{[^{}]{1,200}\}\}/;
/** Salt, tag and average padding of a sealed value, in base64. */
const sealBytes = 112;

export function notesOfFile(payload: Payload): readonly string[] {
  return [
    ...sizeNotes(payload),
    ...jinjaNotes(payload),
    ...mergeNotes(payload),
    ...definitionsIn(payload).flatMap(definitionNotes),
  ];
}

/** An estimate: the file's grove lacks the members that tokens bring, and its secrets are not sealed. */
function sizeNotes(payload: Payload): readonly string[] {
  const bytes = allValues(payload)
    .filter(isSealed)
    .reduce((sum, { value }) => sum + sealBytes + utf8Length(value) / 3, countedBytes(payload));
  if (bytes <= payloadBytesLeaderMax) return [];
  return [
    `the file needs about ${Math.ceil(bytes / 1_024)} KiB, and is too large for a grove's default limit of ${payloadBytesLeaderMax / 1_024} KiB: \`seedling-ctl capacity\` shows and raises the limit`,
  ];
}

function jinjaNotes(payload: Payload): readonly string[] {
  const values = allValues(payload).filter(
    (one) =>
      one.kind !== 'app' &&
      !isSealed(one) &&
      [jinjaVariable, jinjaBlock].some((tag) => one.value.search(tag) !== -1),
  );
  return [...new Set(values.map(({ name }) => name))].map((name) => {
    const places = values.filter((value) => value.name === name);
    return `${describePlaces(payload, places)} has {{…}} or {%…%}, which apps get as it is written: if that is Jinja, write the value out`;
  });
}

function mergeNotes(payload: Payload): readonly string[] {
  const values = allValues(payload).filter(({ kind, value }) => kind !== 'app' && mergeMarker.test(value));
  if (values.length === 0) return [];
  return [`the value of ${describePlaces(payload, values)} has merge markers: resolve the conflict`];
}

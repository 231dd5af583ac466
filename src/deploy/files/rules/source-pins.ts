/**
 * How a signed text names its sources: each by a pin, `grove-source:SHA256:SIZE`, which has the hash and the
 * size of its manifest. The pin of a manifest of form 2 ends with `:2`, so the signed text alone shows that
 * older releases cannot read the manifest.
 *
 * A hub carries the files of apps that it does not run, and whose signers it may not know. It finds their
 * pins without parsing a definition. Such a pin only lets a node store and pass on blocks: a member places
 * files by the pins of a verified definition.
 */

import { appValues, type Payload, readSignedApp, withAllTried } from '../../../node/protocol/index.ts';
import { manifestBytesMax, type ObjectRef } from './manifest.ts';

/** Of one version. Nobody relays further ones. */
export const namedSourcesMax = 1_024;

const pins = /grove-source:([0-9a-f]{64}):([1-9]\d{0,6})(?!\d)/g;

export interface SourcePin extends ObjectRef {
  /** Of the manifest. Absent: 1. */
  readonly form?: 2;
}

export interface AppSource extends ObjectRef {
  /** The name of the app's param. */
  readonly app: string;
  /** The text before the pin on its line. Signing writes the source's path there. */
  readonly path: string;
}

const pathLengthMax = 100;

export function pinOfSource({ sha256, size, form }: SourcePin): string {
  return `grove-source:${sha256}:${size}${form === undefined ? '' : `:${form}`}`;
}

/** Null unless the text is exactly one pin. */
export function readSourcePin(text: string): SourcePin | null {
  const candidates = sourcesInText(text).flatMap((source): SourcePin[] => [source, { ...source, form: 2 }]);
  return candidates.find((pin) => pinOfSource(pin) === text) ?? null;
}

export function sourcesInText(text: string): readonly ObjectRef[] {
  return pinsIn(text).map(({ sha256, size }) => ({ sha256, size }));
}

export function pinsIn(text: string): readonly Omit<AppSource, 'app'>[] {
  const found = [...text.matchAll(pins)].map(({ 1: sha256 = '', 2: size, index }) => {
    const before = text.slice(Math.max(0, index - pathLengthMax), index);
    return { sha256, size: Number(size), path: before.slice(before.lastIndexOf('\n') + 1) };
  });
  return found.filter(({ size }) => size <= manifestBytesMax);
}

// g[impl source.named]
/** The sources of all signed apps, on every level and on trial, each once. */
export function namedSources(payload: Payload): readonly AppSource[] {
  const found = appValues(withAllTried(payload)).flatMap((app) =>
    'value' in app ? pinsIn(app.value).map((pin) => ({ ...pin, app: app.name })) : [],
  );
  return [...new Map(found.map((source) => [source.sha256, source])).values()];
}

/**
 * The text of a signed app without its signature and its pins, for a comparison beside which the changed
 * files are named.
 */
export function withoutHashes(value: string | null): string | null {
  const read = readSignedApp(value ?? '');
  return read.ok ? read.value.text.replace(/grove-source:[0-9a-f:]+/g, '…') : value;
}

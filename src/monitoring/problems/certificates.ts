/**
 * Finds the params with a site's certificate that ends soon. Its app is healthy until then, so only the
 * leader can warn in time.
 */
import { X509Certificate } from 'node:crypto';
import { currentPayload, type Problem } from '../../node/operator/index.ts';
import {
  allValues,
  describePlaces,
  formatTimestamp,
  isSealed,
  problemOf,
} from '../../node/protocol/index.ts';
import type { Payload, Value } from '../../node/protocol/types.ts';
import { orElse } from '../../support/files/index.ts';
import type { ControlSources } from './control-sources.ts';

const warnedMsMax = 14 * 24 * 60 * 60_000;
/** Clients renew with a third of the lifetime left, so a short certificate is overdue only later. */
const warnedShareMax = 1 / 4;
const paramsMax = 10;
/** A shorter secret has no room for a certificate, so passwords are not opened. */
const sealedCharactersMin = 512;
/**
 * Opening and parsing so many values takes some 50 ms, and each of 2,000 sites may have a key and a
 * certificate.
 */
const valuesPerTurn = 64;
const certificateBlock = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

interface Dates {
  readonly warnsFromMs: number;
  readonly endMs: number;
}

/** For a value without a site's certificate. */
const never: Dates = { warnsFromMs: Number.POSITIVE_INFINITY, endMs: Number.POSITIVE_INFINITY };

interface Ending extends Dates {
  readonly place: Value;
}

interface Reading {
  readonly payload: Payload;
  readonly endings: Ending[];
  readonly unread: Value[];
}

/**
 * For each node. Every site may have its own certificate, so a new version reads only the values that
 * changed.
 */
const readings = new WeakMap<object, Reading>();

/** One problem for each param, the earliest end first. */
export function certificateProblems(parts: ControlSources): readonly Problem[] {
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const nowMs = parts.clock.now();
  const due = endingsIn(payload, parts)
    .filter(({ warnsFromMs }) => warnsFromMs <= nowMs)
    .sort((left, right) => left.endMs - right.endMs);
  return [...new Set(due.map(({ place }) => place.name))].slice(0, paramsMax).map((name) => {
    const endings = due.filter(({ place }) => place.name === name);
    const firstMs = Math.min(...endings.map(({ endMs }) => endMs));
    return problemOf('certificate-ends', {
      places: describePlaces(
        payload,
        endings.map(({ place }) => place),
      ),
      areSeveral: endings.length > 1,
      at: formatTimestamp(firstMs),
      hasEnded: firstMs < nowMs,
    });
  });
}

/** The certificates read so far. */
function endingsIn(payload: Payload, parts: ControlSources): readonly Ending[] {
  const last = readings.get(parts.system);
  if (last?.payload === payload) return last.endings;
  const known = new Map(last?.endings.map((ending) => [ending.place.value, ending]));
  const reading: Reading = { payload, endings: [], unread: [] };
  for (const place of allValues(payload).filter(mayHaveCertificate)) {
    const ending = known.get(place.value);
    if (ending === undefined) reading.unread.push(place);
    else reading.endings.push({ ...ending, place });
  }
  readings.set(parts.system, reading);
  readInTurns(reading, parts);
  return reading.endings;
}

/** Ends early when a newer version is being read, or the node has stopped. */
function readInTurns(reading: Reading, parts: ControlSources): void {
  const { system, clock } = parts;
  for (const place of reading.unread.splice(0, valuesPerTurn)) {
    const text = isSealed(place) ? system.openSecret(reading.payload, place) : place.value;
    reading.endings.push({ ...datesOf(text ?? ''), place });
  }
  if (reading.unread.length === 0) return;
  clock.setTimeout(() => {
    const isRunning = system.supervisor.getSnapshot().status === 'active';
    if (isRunning && readings.get(system) === reading) readInTurns(reading, parts);
  }, 0);
}

function mayHaveCertificate(place: Value): boolean {
  if (isSealed(place)) return place.value.length >= sealedCharactersMin;
  return place.kind !== 'app' && place.value.search(certificateBlock) !== -1;
}

/**
 * A chain begins with the site's certificate. A bundle of authorities often contains expired certificates,
 * and still works.
 */
function datesOf(text: string): Dates {
  const [first, ...others] = text.match(certificateBlock) ?? [];
  // The service that reads a damaged certificate refuses it.
  const certificate = first === undefined ? null : orElse(() => new X509Certificate(first), null);
  if (certificate === null) return never;
  // `openssl req -x509` marks a site's self-signed certificate as an authority.
  const isOfSite = !certificate.ca || (others.length === 0 && namesHost(certificate));
  if (!isOfSite) return never;
  const endMs = Date.parse(certificate.validTo);
  const lifetimeMs = endMs - Date.parse(certificate.validFrom);
  return { warnsFromMs: endMs - Math.min(warnedMsMax, lifetimeMs * warnedShareMax), endMs };
}

function namesHost({ subject, subjectAltName = '' }: X509Certificate): boolean {
  return /DNS:|IP Address:/.test(subjectAltName) || /^CN=[a-z0-9*.-]+$/m.test(subject);
}

/** The secrets of the grove that a file does not name. `export` leaves secrets out and `--prune` keeps them, so they are no difference. */
import { allValues, byPlace, describePlaces, isSealed, placeKey } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import type { ParsedSettings, SettingsPlan } from '../../settings/index.ts';

// i[impl settings.exit-code]
/** A flat file describes one level, so the secrets of other levels do not count for it. */
export function unnamedSecretNotes(
  payload: Payload,
  { file }: ParsedSettings,
  { request, on }: SettingsPlan,
): readonly string[] {
  const named = byPlace(
    [...request.set, ...request.unset].map((place) => (typeof place === 'string' ? { name: place } : place)),
  );
  const secrets = allValues(payload).filter(
    (value) => isSealed(value) && !named.has(placeKey(value)) && (file.isFlat !== true || value.on === on),
  );
  if (secrets.length === 0) return [];
  return [
    `Only the grove has the ${secrets.length === 1 ? 'secret' : 'secrets'} ${describePlaces(payload, secrets)}.`,
  ];
}

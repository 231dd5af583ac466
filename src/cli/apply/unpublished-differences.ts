/** Ways in which the grove differs from a file although applying the file would publish nothing. `--exit-code` counts them. */
import { allValues, byPlace, describePlaces, isSealed, placeKey } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import type { ParsedSettings, SettingsPlan } from '../../settings/index.ts';

// i[impl settings.exit-code]
/** A flat file describes one level, so the secrets of other levels do not count for it. */
export function unpublishedDifferences(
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
  return [
    ...(payload.trial === undefined ? [] : [`trial ${payload.trial.id} is running`]),
    ...(secrets.length === 0
      ? []
      : [
          `only the grove has the ${secrets.length === 1 ? 'secret' : 'secrets'} ${describePlaces(payload, secrets)}`,
        ]),
  ];
}

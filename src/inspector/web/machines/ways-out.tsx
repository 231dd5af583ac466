/** The transitions that leave one state, in words. The compact chart has no room for them on its arrows. */
import type { PageChart } from '../../charts/index.ts';
import type { StateValue } from '../../contract.ts';
import { activePaths } from '../data/timeline.ts';
import { ScrollBox } from '../parts/scroll-box.tsx';
import { selectedChart, selectedState } from './selection.ts';

export function WaysOut({ value }: { readonly value: StateValue | null }) {
  const chart = selectedChart.value;
  if (chart === null) return null;
  // A parallel machine is in several states at once. The innermost come first.
  const paths =
    selectedState.value === null ? ['', ...activePaths(value)].toReversed() : [selectedState.value];
  return (
    <section class="ways-out" aria-label="Transitions">
      <h3>Transitions from</h3>
      <select
        aria-label="State whose transitions are listed"
        value={selectedState.value ?? ''}
        onChange={(event) => {
          selectedState.value = event.currentTarget.value || null;
        }}
      >
        <option value="">{value === null ? 'any state' : 'the current state'}</option>
        {chart.outline.states.slice(1).map((state) => (
          <option key={state.path}>{state.path}</option>
        ))}
      </select>
      <ScrollBox class="ways" label="Targets and their events">
        <dl>
          {[...triggersByTarget(chart, paths)].map(([target, triggers]) => (
            <div key={target}>
              <dt>→ {target}</dt>
              <dd>{triggers.join(', ')}</dd>
            </div>
          ))}
        </dl>
      </ScrollBox>
    </section>
  );
}

/** Indexes of the transitions that leave a state: its own, then those of the states around it. */
export function waysOut({ transitions }: PageChart, path: string): readonly number[] {
  return transitions
    .map(({ source, targets }, index) => ({ source, targets, index }))
    .filter(
      ({ source, targets }) => targets.length > 0 && (source === '' || `${path}.`.startsWith(`${source}.`)),
    )
    .toSorted((a, b) => b.source.length - a.source.length)
    .map(({ index }) => index);
}

function triggersByTarget(
  chart: PageChart,
  paths: readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (const index of paths.flatMap((path) => waysOut(chart, path))) {
    const target = chart.transitions[index]?.targets.join(', ') ?? '';
    const lines = chart.outline.edges.find(({ transitions }) => transitions.includes(index))?.lines ?? [];
    // The transitions of an arrow to "anywhere" share one line.
    const text = (lines.find(({ transition }) => transition === index) ?? lines[0])?.text ?? '';
    found.set(target, [...new Set([...(found.get(target) ?? []), text])]);
  }
  return found;
}

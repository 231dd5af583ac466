/**
 * The machines view: the actors on the left, and beside them the events, one actor's chart, the gossip, or
 * all machines.
 */
import '../styles/machines.css';
import '../styles/chart.css';
import '../styles/sequence.css';
import { useEffect } from 'preact/hooks';
import { charts, chartsProblem, loadCharts } from '../data/charts.ts';
import { followMachines } from '../data/live.ts';
import { about } from '../data/node.ts';
import { isNarrow } from '../parts/narrow.ts';
import { ActorPanel } from './actor-panel.tsx';
import { ActorTree } from './actor-tree.tsx';
import { ChartView } from './chart-view.tsx';
import { GossipView } from './gossip-view.tsx';
import { Overview } from './overview.tsx';
import {
  addressOfPart,
  followAddress,
  isGossipActor,
  type MachinesPart,
  part,
  parts,
  selectedActor,
  selectedChart,
  selectedMachine,
  timeline,
  wantedActor,
} from './selection.ts';
import { SequenceView } from './sequence-view.tsx';
import { isDropping, openFirstTrace, openTraceFile, TraceTools } from './trace-files.tsx';

const partTitles: { readonly [name in MachinesPart]: string } = {
  events: 'Events',
  chart: 'Chart',
  gossip: 'Gossip',
  all: 'All statecharts',
  actors: 'Actors',
  details: 'Details',
};

export function MachinesView() {
  useEffect(() => {
    void loadCharts();
    void openFirstTrace();
    return about.value?.mode === 'trace' ? undefined : followMachines();
  }, []);
  useEffect(followAddress, []);
  const shown = isNarrow.value ? part.value : onWideScreen[part.value];
  const chosen = wantedActor.value ?? selectedMachine.value;
  const needsActor = chosen === null || isGossipActor(chosen);
  const actor = timeline.value.isLive ? 'supervisor' : 'n0/supervisor';
  const offered = (isNarrow.value ? parts : parts.slice(0, 4)).filter(
    (name) => name !== 'gossip' || timeline.value.isLive,
  );
  return (
    <div {...dropTarget} class={`machines show-${shown} ${isDropping.value ? 'dropping' : ''}`}>
      <div class="machines-bar">
        <nav class="parts" aria-label="Parts of this view">
          {offered.map((name) => (
            <a
              key={name}
              href={addressOfPart(name, name === 'chart' && needsActor ? { actor } : null)}
              aria-current={shown === name ? 'true' : undefined}
            >
              {partTitles[name]}
            </a>
          ))}
        </nav>
        <TraceTools />
      </div>
      <ActorTree />
      {shown === 'all' && (
        <section class="chart-part" aria-label="All statecharts">
          <Overview />
        </section>
      )}
      {shown === 'chart' && <ShownChart />}
      {shown === 'gossip' && <GossipView />}
      {(shown === 'chart' || shown === 'gossip' || shown === 'details') && <ActorPanel />}
      <SequenceView />
    </div>
  );
}

const onWideScreen = {
  events: 'events',
  chart: 'chart',
  gossip: 'gossip',
  all: 'all',
  actors: 'events',
  details: 'chart',
} as const;

/**
 * A trace file that is dropped anywhere on the view is opened. Otherwise the browser itself would open it.
 */
function takeDrag(event: DragEvent): void {
  event.preventDefault();
  isDropping.value = event.type === 'dragover';
  const file = event.type === 'drop' ? event.dataTransfer?.files[0] : undefined;
  if (file !== undefined) void openTraceFile(file);
}

const dropTarget = { onDragOver: takeDrag, onDragLeave: takeDrag, onDrop: takeDrag };

function ShownChart() {
  const chart = selectedChart.value;
  return (
    <section class="chart-part" aria-label="Statechart">
      {chart === null ? <p class="empty">{whyNoChart()}</p> : <ChartView key={chart.name} chart={chart} />}
    </section>
  );
}

function whyNoChart(): string {
  if (charts.value.length === 0) return chartsProblem.value ?? 'Loading the charts…';
  if (selectedActor.value !== null || isGossipActor(wantedActor.value))
    return 'This actor has no states, so it has no chart.';
  return wantedActor.value === null ? 'Select an actor.' : `No actor named ${wantedActor.value} runs now.`;
}

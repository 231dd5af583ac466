/** Shows for each publish when every linked peer had it, as a plot and as a table. */
import '../styles/convergence.css';
import { useEffect } from 'preact/hooks';
import { followConvergence, publishes } from '../data/convergence.ts';
import { about, members, nameOf } from '../data/node.ts';
import { ScrollBox } from '../parts/scroll-box.tsx';
import { Section } from '../parts/section.tsx';
import { clockText } from '../parts/time.tsx';
import { delaysOf, delayWords } from './delays.ts';
import { Plot, type PlotProps } from './plot.tsx';

const rowsShown = 12;

export function ConvergenceView() {
  useEffect(() => followConvergence(about.peek()?.fingerprint ?? ''), []);
  const list = publishes.value.map(delaysOf);
  const known = [...new Set(list.flatMap(({ delays }) => [...delays.keys()]))];
  const own = about.value?.fingerprint ?? '';
  // Sorts this node first, then members by name, then former members.
  const rank = (node: string): number =>
    node === own ? 0 : members.value.some(({ fingerprint }) => fingerprint === node) ? 1 : 2;
  const nodes = known.toSorted((a, b) => rank(a) - rank(b) || (nameOf(a) < nameOf(b) ? -1 : 1));
  return (
    <div class="convergence">
      <Section title="How a publish spreads" id="spread">
        <p class="lead">
          Each point is the time from the first sign of a version on this node until a member had it. It
          includes the travel time of the member’s answer. Only the leader hears from its peers at once: any
          other node knows the delay only of the peers that had the version before it.
        </p>
        {list.length === 0 ? (
          <p class="empty">
            No publish was seen since this page was opened. Change a param on the leader and watch it reach
            the members.
          </p>
        ) : (
          <Plot list={list} nodes={nodes} own={own} />
        )}
      </Section>
      {list.length > 0 && (
        <Section title="The newest publishes" id="publishes">
          <DelayTable list={list.slice(-rowsShown).reverse()} nodes={nodes} own={own} />
        </Section>
      )}
    </div>
  );
}

function DelayTable({ list, nodes, own }: PlotProps) {
  return (
    <ScrollBox class="scroll-x" label="Delays of each node">
      <table class="rows delays-table">
        <thead>
          <tr>
            <th scope="col">Version</th>
            <th scope="col">First seen</th>
            {nodes.map((fingerprint) => (
              <th key={fingerprint} scope="col">
                {nameOf(fingerprint)}
                {fingerprint === own && <small> this node</small>}
              </th>
            ))}
            <th scope="col">Slowest known</th>
          </tr>
        </thead>
        <tbody>
          {list.map(({ seq, firstAt, delays, slowestMs }, place) => (
            // A row is a place: a new publish changes what the rows say, and moves none of them.
            <tr key={place} data-publish={seq}>
              <th scope="row" class="tabular">
                {seq}
              </th>
              <td data-label="First seen" class="tabular">
                {clockText(firstAt)}
              </td>
              {nodes.map((fingerprint) => (
                <td key={fingerprint} data-label={nameOf(fingerprint)} class="tabular">
                  {delayWords(delays.get(fingerprint))}
                </td>
              ))}
              <td data-label="Slowest known" class="tabular">
                {delayWords(slowestMs)}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </ScrollBox>
  );
}

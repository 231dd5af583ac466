/** The app params of this node that follow a param, with their state. */

import { type Mapping, mappingsQuery, status } from '../data/node.ts';
import type { StatusWord } from '../data/plain-words.ts';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { Opens } from '../parts/opens.tsx';
import { Section } from '../parts/section.tsx';
import { MapDialog, UnmapDialog } from './mapping-dialogs.tsx';

const words: { readonly [state: string]: StatusWord } = {
  'in-sync': { word: 'follows', tone: 'good' },
  pending: { word: 'waits', tone: 'busy' },
  applying: { word: 'is being applied', tone: 'busy' },
  failed: { word: 'failed', tone: 'bad' },
  'rolled-back': { word: 'was undone', tone: 'bad' },
  incompatible: { word: 'value does not fit', tone: 'bad' },
};

export function Mappings() {
  if (status.value?.is_member !== true) return null;
  return (
    <Section
      title="Params that apps follow"
      id="mappings"
      count={mappingsQuery.value.value?.length}
      actions={
        <Opens needs="/grove/map" dialog={<MapDialog />}>
          <Icon name="plus" /> Follow…
        </Opens>
      }
    >
      <Loaded of={mappingsQuery} what="the followed params">
        {(mappings) =>
          mappings.length === 0 ? (
            <p class="empty">No app on this node follows a param of the grove.</p>
          ) : (
            <table class="rows steady">
              <thead>
                <tr>
                  <th scope="col">App</th>
                  <th scope="col">App param</th>
                  <th scope="col">Follows</th>
                  <th scope="col">State</th>
                  <th scope="col" class="number-column">
                    Applied
                  </th>
                  <th scope="col">Last error</th>
                  <th scope="col" class="action-column">
                    <span class="unseen">Actions</span>
                  </th>
                </tr>
              </thead>
              <tbody>
                {mappings.map((mapping) => (
                  <MappingRow key={`${mapping.app} ${mapping.app_param}`} mapping={mapping} />
                ))}
              </tbody>
            </table>
          )
        }
      </Loaded>
    </Section>
  );
}

function MappingRow({ mapping }: { readonly mapping: Mapping }) {
  const { app, app_param, grove_param, state, applied_seq, last_error } = mapping;
  const { word, tone } = words[state] ?? { word: state, tone: 'quiet' };
  return (
    <tr>
      <th scope="row">{app}</th>
      <td data-label="App param">{app_param}</td>
      <td data-label="Follows">{grove_param}</td>
      <td data-label="State">
        <span class={`chip ${tone}`}>{word}</span>
      </td>
      <td data-label="Applied" class="tabular">
        {applied_seq === null ? <span class="faint">never</span> : `version ${applied_seq}`}
      </td>
      <td data-label="Last error" class="error-cell">
        {last_error ?? <span class="faint">none</span>}
      </td>
      <td class="actions-cell">
        <Opens
          needs="/grove/unmap"
          class="quiet-danger"
          aria-label={`${app}: stop following ${grove_param}`}
          dialog={<UnmapDialog mapping={mapping} />}
        >
          Stop…
        </Opens>
      </td>
    </tr>
  );
}

/** This node: what it is, who leads its grove now and next, its apps, and what happened on it. */

import { spanText } from '../../../support/text/index.ts';
import { Opens } from '../parts/opens.tsx';
import '../styles/node.css';
import { addressOf } from '../app/route.ts';
import { AppList } from '../apps/app-list.tsx';
import { Mappings } from '../apps/mappings.tsx';
import { can, othersCount, ownName, type ServerStatus, serverQuery } from '../data/node.ts';
import { stateWords } from '../data/plain-words.ts';
import { Find } from '../grove/find.tsx';
import { Problems } from '../overview/problems.tsx';
import { ShortHex } from '../parts/copy.tsx';
import { Fact } from '../parts/fact.tsx';
import { Icon } from '../parts/icon.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { View } from '../parts/view.tsx';
import { Activity } from './activity.tsx';
import { LeadersCard } from './leaders-card.tsx';

export function ThisNodeView() {
  return (
    <View title="This node">
      <Loaded of={serverQuery} what="this node">
        {(server) => (
          <>
            <Problems status={server.grove} />
            <div class="node-top">
              <Facts server={server} />
              {server.grove.is_member && <LeadersCard status={server.grove} />}
            </div>
            <Find placeholder="Find an app or an event" />
            {can('/apps/list') && <AppList />}
            {can('/apps/list') && <Mappings />}
            <Activity />
          </>
        )}
      </Loaded>
    </View>
  );
}

function Facts({ server }: { readonly server: ServerStatus }) {
  const { grove, version, hostname, uptime_secs, listen } = server;
  const { word, tone } = stateWords(grove);
  return (
    <section class="card" aria-label="This node">
      <header class="card-head">
        <h2>
          <bdi>{ownName()}</bdi>
        </h2>
        <span class={`chip ${tone === 'good' ? 'quiet' : tone}`}>{word}</span>
      </header>
      <dl class="details">
        <Fact name="Program">
          Grove {version} on {hostname}, up {spanText(uptime_secs * 1_000, 'fine')}
        </Fact>
        <Fact name="Fingerprint">
          <ShortHex hex={grove.own_fp} what="this node's fingerprint" />
        </Fact>
        <Fact name="Listens on">
          <code class="wrap">{listen.join(', ')}</code>
        </Fact>
        {grove.is_member && (
          <>
            <Fact name="Links">
              with {grove.connected_peers} of {othersCount(grove)} other members ·{' '}
              <a href={addressOf('convergence')}>How a publish spreads</a>
            </Fact>
            <Fact name={`Version ${grove.current_seq}`}>
              <ShortHex hex={grove.payload_hash} what="the hash of the version" />
            </Fact>
            <Fact name="Grove">
              <ShortHex hex={grove.grove_id} what="the grove's id" />
            </Fact>
          </>
        )}
      </dl>
      <div class="card-actions">
        {can('/server/debug') && (
          <a
            class="button"
            href="/api/debug-bundle"
            download
            title="For a bug report: states, events and addresses, and no values of params"
          >
            <Icon name="save" /> Save a debug bundle
          </a>
        )}
        {grove.state === 'outside' && (
          <Opens needs="/grove/join" class="primary" dialog={{ kind: 'join' }}>
            Join with an invite…
          </Opens>
        )}
        {grove.is_member && (
          <Opens needs="/grove/leave" class="quiet-danger" dialog={{ kind: 'leave' }}>
            Leave the grove…
          </Opens>
        )}
      </div>
    </section>
  );
}

/** The node's problems, the removal of the node before all others, and advice for a healthy node. */
import type { GroveStatus, ProblemCode } from '../../contract.ts';
import { can } from '../data/node.ts';
import { Icon } from '../parts/icon.tsx';
import { Sentence, WithCommands } from '../parts/sentence.tsx';
import { openDialog } from './dialog-state.ts';

/** A short title for each problem code. The problem's message contains the advice. */
const titles: { readonly [Code in ProblemCode]: string } = {
  'loopback-only': 'Nobody can reach this node',
  'store-degraded': 'The disk does not take the newest payload',
  revoked: 'This node was removed from the grove',
  'removed-key-can-lead': 'A removed key can still lead',
  'key-mismatch': 'This node has another key than its grove knows',
  'suspected-revoked': 'This node was perhaps removed from the grove',
  'created-in-future': 'The clocks of the leader and a member differ',
  'seq-jump': 'A payload is far ahead',
  fork: 'The leader signed one version twice',
  'changes-undone': 'The grove went on without some changes',
  'unlisted-members': 'Nodes that the backup does not list dial this leader',
  'identity-conflict': 'Two processes use one key',
  'damaged-rows': 'Part of the database cannot be read',
  'store-repaired': 'The disk damaged the stored grove',
  'network-disk': 'The database is on a network disk',
  'events-unreadable': 'The log of events cannot be read',
  'store-unreadable': 'The database cannot be read',
  'app-failing': 'An app does not know its newest values',
  'app-held': 'An app is not tried again',
  'app-rolled-back': 'An app undid a change',
  'file-differs': 'A file is not as its app says',
  'file-shared': 'Two apps write one file',
  'definition-refused': 'An app could not be taken from its file',
  'install-failed': 'An app could not be installed',
  'mapping-incompatible': 'A value does not fit its app',
  'param-missing': 'An app follows a param that does not exist',
  'param-unfit': 'A parameter does not fit its kind',
  'upgrade-needed': 'This node needs an upgrade',
  'keys-unconfirmed': 'A restore brought operator keys back',
  'keys-file': 'A line of authorized_keys cannot be used',
  'no-links': 'No other member is linked',
  'hub-full': 'A hub takes no more members',
  'no-ipv4': 'No IPv4 over UDP',
  'peer-behind': 'A linked member stays behind',
  'tcp-port-taken': 'Members without QUIC cannot link here',
  'no-address-file': 'Commands on this machine do not find the node',
  'not-enrolled': 'This node could not join its grove yet',
  holding: 'The leader waits before it publishes',
};

/** Problems that stop the grove's work on this node. All others are shown as warnings. */
const grave: ReadonlySet<ProblemCode> = new Set([
  'revoked',
  'suspected-revoked',
  'key-mismatch',
  'store-degraded',
  'store-unreadable',
  'fork',
]);

// w[impl view.revoked]
export function Problems({ status }: { readonly status: GroveStatus }) {
  const { problems } = status;
  const sorted = problems.toSorted((a, b) => Number(grave.has(b.code)) - Number(grave.has(a.code)));
  return (
    <div class="problems" role="status" aria-label="Problems">
      {sorted.map(({ code, message }) => (
        <div
          key={`${code} ${message}`}
          class={`problem ${grave.has(code) ? 'grave' : ''}`}
          data-problem={code}
        >
          <Icon name="warning" />
          <div>
            <h2>{titles[code] ?? code}</h2>
            <p>
              <Sentence text={message} />
            </p>
            {code === 'seq-jump' && can('/grove/accept-jump') && (
              <button type="button" onClick={() => (openDialog.value = { kind: 'accept-jump' })}>
                Take that payload…
              </button>
            )}
          </div>
        </div>
      ))}
    </div>
  );
}

// w[impl view.advice]
/** What is worth doing while nothing is wrong. */
export function Advice({ status }: { readonly status: GroveStatus }) {
  const advice = status.is_member ? (status.advice ?? []) : [];
  if (advice.length === 0) return null;
  return (
    <ul class="advice" aria-label="Advice">
      {advice.map(({ code, message }) => (
        <li key={code} data-advice={code}>
          <strong>Advice:</strong> <WithCommands text={message} />.{' '}
          {code === 'no-standby' && can('/grove/standby/add') && (
            <button type="button" class="link" onClick={() => (openDialog.value = { kind: 'leaders' })}>
              Leader and standbys…
            </button>
          )}
        </li>
      ))}
    </ul>
  );
}

/** The node's problems, the removal of the node before all others, and advice for a healthy node. */
import type { GroveStatus, Advice as NodeAdvice, ProblemCode } from '../../contract.ts';
import { addressOf, type View } from '../app/route.ts';
import { Advice } from '../grove/advice.tsx';
import type { Membership } from '../grove/leader-only.tsx';
import { Icon } from '../parts/icon.tsx';

/** A short title for each problem code. The problem's message contains the advice. */
const titles: { readonly [Code in ProblemCode]: string } = {
  'loopback-only': 'Nobody can reach this node',
  'store-degraded': 'The newest version cannot be stored',
  revoked: 'This node was revoked',
  'removed-key-can-lead': 'A revoked key can still lead',
  'key-mismatch': 'This node has another key than its grove knows',
  'suspected-revoked': 'This node was perhaps revoked',
  'created-in-future': 'The clocks of the leader and a member differ',
  'seq-jump': 'A version is far ahead',
  fork: 'The leader signed one version twice',
  'changes-undone': 'The grove went on without some changes',
  'unlisted-members': 'Nodes that the backup does not list dial this leader',
  'identity-conflict': 'Two processes use one key',
  'damaged-rows': 'Part of the database cannot be read',
  'store-repaired': 'The disk damaged the stored grove',
  'network-disk': 'The database is on a network disk',
  'events-unreadable': 'The log of events cannot be read',
  'store-unreadable': 'The database cannot be read',
  'app-failing': 'An app fails',
  'app-held': 'An app takes no change',
  'app-rolled-back': 'An app undid a change',
  'file-differs': 'A file of an app was changed',
  'file-shared': 'Two apps write one file',
  'definition-refused': 'The file of an app was refused',
  'install-failed': 'An app could not be installed',
  'mapping-incompatible': 'A value does not fit its app',
  'param-missing': 'An app follows a param that does not exist',
  'param-unfit': 'A param does not fit its kind',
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
  'trial-paused': 'A trial is paused',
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
              <Advice text={message} />
            </p>
          </div>
        </div>
      ))}
    </div>
  );
}

/** For advice that names no command: where it is followed. */
const places: { readonly [Code in NodeAdvice['code']]?: readonly [View, string] } = {
  'secrets-exposed': ['params', 'Change the secrets'],
  'room-low': ['params', 'Review the params'],
  'single-hub': ['members', 'Review the members'],
};

// w[impl view.advice]
/** What is worth doing while nothing is wrong. */
export function Advices({ status: { advice = [] } }: { readonly status: Membership }) {
  if (advice.length === 0) return null;
  return (
    <section class="card" aria-labelledby="advice-title">
      <h2 id="advice-title">Advice</h2>
      <ul class="advice">
        {advice.map(({ code, message }) => {
          const place = places[code];
          return (
            <li key={`${code} ${message}`} data-advice={code}>
              <Advice text={message} />{' '}
              {place !== undefined && (
                <a class="button inline" href={addressOf(place[0])}>
                  {place[1]}
                </a>
              )}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

/** The tokens with which machines join, who came with each, and withdrawing one. */

import type { TokenRow } from '../../contract.ts';
import { timeZone } from '../data/node.ts';
import { query } from '../data/query.ts';
import { categoryTones } from '../data/verdict.ts';
import type { OpenDialog } from '../grove/dialog-state.ts';
import { Loaded } from '../parts/loaded.tsx';
import { Opens } from '../parts/opens.tsx';
import { Section } from '../parts/section.tsx';
import { localMomentText } from '../parts/time.tsx';

export const tokensQuery = query<readonly TokenRow[]>('/page/tokens', { time_zone: timeZone });

export function Tokens() {
  return (
    <Loaded of={tokensQuery} what="the tokens">
      {(tokens) => {
        const valid = tokens.filter(({ state }) => state === 'valid');
        const ended = tokens.filter(({ state }) => state !== 'valid');
        if (tokens.length === 0) return null;
        return (
          <Section title="Tokens" id="tokens" count={`${valid.length} valid`}>
            <TokenList tokens={valid} />
            {ended.length > 0 && (
              <details class="ended">
                <summary>
                  {ended.length === 1 ? '1 token that has ended' : `${ended.length} tokens that have ended`}
                </summary>
                <TokenList tokens={ended} />
              </details>
            )}
          </Section>
        );
      }}
    </Loaded>
  );
}

function TokenList({ tokens }: { readonly tokens: readonly TokenRow[] }) {
  return (
    <ul class="tokens">
      {tokens.map((token) => {
        const { id, state, used, uses, expires_at, label_prefix, groups, arrivals } = token;
        return (
          <li key={id} data-token={id}>
            <code>{id}</code>
            <span>
              {used} of {uses} used,{' '}
              {state === 'valid' ? `valid until ${localMomentText(expires_at)}` : state.replace('-', ' ')}
              {label_prefix !== null && `, labels ${label_prefix}…`}
              {groups.length > 0 && `, group ${groups.join(', ')}`}
              {arrivals.length > 0 && (
                <span class="faint">
                  ; newest:{' '}
                  {arrivals
                    .slice(0, 3)
                    .map(({ label }) => label)
                    .join(', ')}
                </span>
              )}
            </span>
            {state === 'valid' && (
              <Opens
                needs="/grove/token/withdraw"
                class="quiet-danger"
                aria-label={`Withdraw the token ${id}`}
                dialog={withdrawal(token)}
              >
                Withdraw…
              </Opens>
            )}
          </li>
        );
      })}
    </ul>
  );
}

function withdrawal({ id }: TokenRow): OpenDialog {
  return {
    kind: 'confirm',
    title: 'Withdraw the token',
    method: '/grove/token/withdraw',
    params: { token: id },
    effect: `No further machine can join with the token ${id}. Machines that came with it stay members.`,
  };
}

export function Arrivals({ token: { used, uses, arrivals } }: { readonly token: TokenRow }) {
  return (
    <section class="arrivals" aria-label="Arrivals">
      <h3 aria-live="polite">
        {used === 0 ? 'Waiting for the first machine…' : `${used} of ${uses} arrived`}
      </h3>
      <ul>
        {arrivals.map(({ fingerprint, label, host, stand: category, text }) => (
          <li key={fingerprint}>
            <span class={`dot ${categoryTones[category]}`} /> <bdi>{label}</bdi>{' '}
            <span class="faint">
              {host !== null && host !== label && `on ${host}, `}
              {text}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

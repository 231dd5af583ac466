/** The node's problems, the removal of the node before all others, and advice for a healthy node. */
import type { GroveStatus } from '../../contract.ts';
import { AdviceText } from '../grove/advice.tsx';
import type { StatusInGrove } from '../grove/leader-only.tsx';
import { Icon } from '../parts/icon.tsx';

export function Problems({ status }: { readonly status: GroveStatus }) {
  const { problems } = status;
  const sorted = problems.toSorted((a, b) => Number(b.gravity === 'grave') - Number(a.gravity === 'grave'));
  return (
    <div class="problems" role="status" aria-label="Problems">
      {sorted.map(({ code, message, gravity: severity, title, actions }) => (
        <div
          key={`${code} ${message}`}
          class={`problem ${severity === 'grave' ? 'grave' : ''}`}
          data-problem={code}
        >
          <Icon name="warning" />
          <div>
            <h2>{title}</h2>
            <p>
              <AdviceText text={message} actions={actions} />
            </p>
          </div>
        </div>
      ))}
    </div>
  );
}

/** What is worth doing while nothing is wrong. */
export function Advices({ status: { advice = [] } }: { readonly status: StatusInGrove }) {
  if (advice.length === 0) return null;
  return (
    <section class="card" aria-labelledby="advice-title">
      <h2 id="advice-title">Advice</h2>
      <ul class="advice">
        {advice.map(({ code, title, message, actions }) => (
          <li key={`${code} ${message}`} data-advice={code}>
            <strong>{title}:</strong> <AdviceText text={message} actions={actions} />
          </li>
        ))}
      </ul>
    </section>
  );
}

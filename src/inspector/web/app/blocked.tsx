/** Shown instead of the views when the page cannot work, with the reason and advice. */
import { useState } from 'preact/hooks';
import type { OperatorRefusal } from '../../contract.ts';
import { feedState, reopenFeed } from '../data/feed.ts';
import { loadAbout } from '../data/node.ts';
import { Field } from '../parts/field.tsx';
import { Paragraph, Sentence } from '../parts/sentence.tsx';

export function Blocked({ refusal }: { readonly refusal: OperatorRefusal | null }) {
  if (refusal === null) return <p class="starting">Asking the node…</p>;
  const isSession = refusal.code === 'unauthorized';
  if (refusal.code === 'page_ended')
    return (
      <main class="blocked">
        <h1>The node refuses this page</h1>
        <p>
          <Sentence text={refusal.message} /> <code>seedling-ctl page</code> has ended.
        </p>
      </main>
    );
  return (
    <main class="blocked">
      <h1>{isSession ? 'This page has no session' : 'The node does not answer'}</h1>
      <Paragraph text={refusal.message} />
      {isSession ? (
        <SignIn />
      ) : (
        <p>
          <button type="button" class="primary" onClick={() => location.reload()}>
            Try again
          </button>
        </p>
      )}
    </main>
  );
}

function SignIn() {
  const [token, setToken] = useState('');
  const [isWrong, setWrong] = useState(false);
  async function send(event: Event): Promise<void> {
    event.preventDefault();
    const response = await fetch('/session', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ token: token.trim() }),
    });
    setWrong(!response.ok);
    // The page continues without a reload, so dialogs keep their typed text.
    if (!response.ok || !(await loadAbout())) return;
    if (feedState.value === 'off') location.reload();
    reopenFeed();
  }
  return (
    <form onSubmit={(event) => void send(event)}>
      <p>
        Open the address that <code>seedling-ctl page</code> or <code>seedling-ctl inspect</code> prints, or
        paste its token here.
      </p>
      <Field label="Token" value={token} change={setToken} required monospaced />
      {isWrong && (
        <p class="refusal" role="alert">
          The node does not accept this token.
        </p>
      )}
      <button type="submit" class="primary">
        Open
      </button>
    </form>
  );
}

/** What a form says about a request that did not end it: an earlier text went out, or the answer was lost. */
import type { HistoryChange } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { ChangeList } from '../history/change-list.tsx';
import { useClearOfPointer } from './confirming.ts';
import { LongText } from './long-text.tsx';

export interface Earlier {
  /** Null if the grove had that text already. Absent for a request that publishes no version. */
  readonly seq?: number | null | undefined;
  readonly changes: readonly HistoryChange[];
  /** The texts that the form held then and holds no longer. They are shown if there are no `changes`. */
  readonly texts: readonly string[];
}

export function earlierWords({ seq }: Earlier): string {
  if (seq === null)
    return 'An earlier text was sent, and changed nothing. Your later edits are not published.';
  const went = seq === undefined ? 'was sent, and took effect' : `was published as version ${seq}`;
  return `An earlier text ${went}, without your later edits.`;
}

export function EarlierText({ earlier }: { readonly earlier: Earlier }) {
  const { changes, texts } = earlier;
  return (
    <div ref={useClearOfPointer()} class="warning" role="alert">
      <p>{earlierWords(earlier)}</p>
      <ChangeList changes={changes} />
      {changes.length === 0 &&
        texts.map((text) => (
          <p key={text}>
            <LongText text={text} what="the earlier text" />
          </p>
        ))}
    </div>
  );
}

/** What was typed into a form, except secrets. */
export function textsIn(form: HTMLFormElement | null): readonly string[] {
  const fields = form?.querySelectorAll<HTMLInputElement>('input[type="text"], textarea:not([data-secret])');
  return [...(fields ?? [])].map(({ value }) => value).filter((text) => text !== '');
}

/** Replaces the connection error once the node answers again. */
export function AnswersAgain({ isUnpublished }: { readonly isUnpublished: boolean }) {
  return (
    <p ref={useClearOfPointer()} class="warning" role="alert">
      The node answers again.{' '}
      {isUnpublished ? (
        'This change was not published, so you can send it again.'
      ) : (
        <>
          The page cannot tell whether the request took effect. Check{' '}
          <a href={addressOf('history')}>the history</a> or <a href={addressOf('node')}>this node</a> before
          you send it again.
        </>
      )}
    </p>
  );
}

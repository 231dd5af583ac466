/** The dry run behind a dialog's preview. It is repeated when the request or the dialog's version changes, and not for a colleague's change, which would slip in unseen. */
import { useEffect, useState } from 'preact/hooks';
import type { MethodName, RequestOf, ResultOf } from '../../contract.ts';
import { type Answer, request } from './request.ts';

export function useDryRun<Name extends MethodName>(method: Name, params: RequestOf<Name>, seq: number) {
  const [last, setLast] = useState<{ readonly asked: string; readonly answer: Answer<ResultOf<Name>> }>();
  const asked = JSON.stringify([params, seq]);
  useEffect(() => {
    let isWanted = true;
    void request(method, { ...params, dry_run: true }).then((answer) => {
      if (isWanted) setLast({ asked, answer });
    });
    return () => {
      isWanted = false;
    };
  }, [asked]);
  return {
    preview: last?.answer.ok === true ? last.answer.value : null,
    refusal: last?.answer.ok === false ? last.answer.refusal : null,
    /** The answer on the screen belongs to an earlier request, so the form must not be sent. */
    isStale: last?.asked !== asked,
  };
}

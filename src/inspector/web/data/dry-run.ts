/** The dry run behind a dialog's preview. It is repeated when the request or the grove's version changes. */
import { useEffect, useState } from 'preact/hooks';
import type { MethodName, RequestOf, ResultOf } from '../../contract.ts';
import { status } from './node.ts';
import { type Answer, request } from './request.ts';

export function useDryRun<Name extends MethodName>(method: Name, params: RequestOf<Name>) {
  const [last, setLast] = useState<{ readonly asked: string; readonly answer: Answer<ResultOf<Name>> }>();
  const current = status.value?.is_member === true ? status.value.current_seq : 0;
  const asked = JSON.stringify(params);
  useEffect(() => {
    let isWanted = true;
    void request(method, { ...params, dry_run: true }).then((answer) => {
      if (isWanted) setLast({ asked, answer });
    });
    return () => {
      isWanted = false;
    };
  }, [asked, current]);
  return {
    preview: last?.answer.ok === true ? last.answer.value : null,
    refusal: last?.answer.ok === false ? last.answer.refusal : null,
    /** The answer on the screen belongs to an earlier request, so the form must not be sent. */
    isStale: last?.asked !== asked,
  };
}

/**
 * The text of a file: typed, pasted, chosen or dropped on the page. A form with a refused file cannot be
 * sent.
 */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { decodeText } from '../../../support/text/index.ts';
import { Field } from './field.tsx';
import { useFileDrop } from './file-drop.ts';

interface FileTextProps {
  readonly label: string;
  readonly hint: string;
  readonly text: string;
  /** Of a chosen file. Default: 1 MiB. */
  readonly bytesMax?: number;
  readonly change: (text: string) => void;
}

const mebibyte = 1_048_576;

export function FileText({ label, hint, text, bytesMax = mebibyte, change }: FileTextProps) {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const latest = useRef(change);
  latest.current = change;
  async function take(file: File | undefined): Promise<void> {
    if (file === undefined) return;
    const read = await contentOf(file, bytesMax);
    setProblem(read.problem);
    if (read.text !== null) latest.current(read.text);
    // The same file can be chosen again after it was fixed.
    if (input.current !== null) input.current.value = '';
  }
  useFileDrop((file) => void take(file));
  useLayoutEffect(() => {
    input.current?.setCustomValidity(problem === null ? '' : 'Choose another file, or edit the text.');
  }, [problem]);
  return (
    <>
      <Field
        label={label}
        kind="lines"
        rows={12}
        value={text}
        change={(typed) => {
          setProblem(null);
          change(typed);
        }}
        hint={hint}
        monospaced
        required
      />
      <div class="field">
        <label for={id}>Or take a file, chosen here or dropped on the page</label>
        <input
          id={id}
          ref={input}
          type="file"
          onChange={(event) => void take(event.currentTarget.files?.[0])}
        />
      </div>
      {problem !== null && (
        <p class="refusal" role="alert">
          {problem}
        </p>
      )}
    </>
  );
}

async function contentOf(
  file: File,
  bytesMax: number,
): Promise<{ readonly text: string | null; readonly problem: string | null }> {
  if (file.size > bytesMax)
    return { text: null, problem: `${file.name} is larger than ${bytesMax / mebibyte} MiB.` };
  try {
    const decoded = decodeText(new Uint8Array(await file.arrayBuffer()));
    return decoded.ok
      ? { text: decoded.text, problem: null }
      : { text: null, problem: `${file.name} ${decoded.problem}.` };
  } catch {
    // A folder, or a file that was deleted meanwhile.
    return { text: null, problem: `${file.name} could not be read.` };
  }
}

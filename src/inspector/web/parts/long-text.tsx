/** A value as it is. A long one is folded, and can be read whole and copied, on any node. */
import { useState } from 'preact/hooks';
import { CopyButton } from './copy.tsx';

interface LongTextProps {
  readonly text: string | null;
  /** For the buttons' names: `greeting`. */
  readonly what: string;
}

const charactersMax = 240;
const linesMax = 5;

export function LongText({ text, what }: LongTextProps) {
  const [isWhole, showWhole] = useState(false);
  if (text === null) return <em class="faint">unset</em>;
  if (text === '') return <em class="faint">empty</em>;
  const lines = text.split('\n');
  const isLong = text.length > charactersMax || lines.length > linesMax;
  if (!isLong) return <span class="value">{text}</span>;
  const beginning = lines.slice(0, linesMax).join('\n').slice(0, charactersMax);
  return (
    <span class="long-text">
      <span class="value">{isWhole ? text : `${beginning}…`}</span>
      <span class="long-text-tools">
        <button type="button" class="link" aria-expanded={isWhole} onClick={() => showWhole(!isWhole)}>
          {isWhole ? 'Show less' : `Show all ${text.length} characters`}
          <span class="unseen"> of {what}</span>
        </button>
        {isWhole && <CopyButton text={text} what={what} />}
      </span>
    </span>
  );
}

/** The lines in which two texts differ. */
import { lineDiff } from '../../../deploy/apps/rules/index.ts';
import { comparedValue } from '../../../node/protocol/index.ts';
import { ScrollBox } from './scroll-box.tsx';

/** The difference view truncates longer lines. The editor shows full lines. */
const lineCharactersMax = 400;
/** Lines of a difference that are seen without scrolling, as the style sheet has it. */
const linesSeen = 9;

export function Difference({ from, to }: { readonly from: string; readonly to: string }) {
  // The added newlines prevent a difference that consists only of a missing newline at the end.
  return <DifferenceLines text={lineDiff(`${comparedValue(from)}\n`, `${comparedValue(to)}\n`)} />;
}

/** `text`: lines that begin with `-`, `+` or a space. */
export function DifferenceLines({ text }: { readonly text: string }) {
  const lines = text.split('\n');
  const drawn = lines.map((line, place) => <DifferenceLine key={place} line={line} />);
  // What does not scroll needs no stop of the Tab key.
  if (lines.length <= linesSeen) return <pre class="difference">{drawn}</pre>;
  return (
    <ScrollBox element="pre" class="difference" label="What differs">
      {drawn}
    </ScrollBox>
  );
}

const signs: { readonly [sign: string]: string } = { '-': 'out', '+': 'in' };

function DifferenceLine({ line }: { readonly line: string }) {
  const text = line.length > lineCharactersMax ? `${line.slice(0, lineCharactersMax)}…` : line;
  return <span class={`difference-line ${signs[line[0] ?? ''] ?? ''}`}>{`${text}\n`}</span>;
}

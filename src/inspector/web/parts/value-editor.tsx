/**
 * The one editor for values, of the grove and of apps: the present value in an area that keeps line ends,
 * whether it is new or changes something, what differs, and a warning when it looks like a secret. A secret
 * is masked while it is typed, and the present one is not known to the page.
 */
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { secretIn, withoutByteOrderMark } from '../../../support/text/index.ts';
import { Difference } from './difference.tsx';
import { Icon } from './icon.tsx';
import { Tick } from './tick.tsx';

interface ValueEditorProps {
  readonly label: string;
  /** Of the param; the warning looks at it. */
  readonly name: string;
  readonly value: string;
  readonly change: (value: string) => void;
  /** What the param has now; null when it has nothing. */
  readonly present: string | null;
  /** The reason against publishing a secret as a plain value, shown as a warning. */
  readonly whySecret: string;
  /** Turns the value into a secret; absent where the editor's owner cannot. */
  readonly makeSecret?: () => void;
  /** An empty value is published only when this was ticked. */
  readonly isEmptyMeant: boolean;
  readonly meanEmpty: (isMeant: boolean) => void;
  /** False if the operator may leave the whole row empty. */
  readonly isRequired?: boolean;
}

const rowsMin = 2;
const rowsMax = 14;

interface SecretEditorProps extends Pick<ValueEditorProps, 'label' | 'value' | 'change'> {
  /** Who will know the value. */
  readonly hint: string;
}

/** An area, because a password field would join the lines of a private key. */
export function SecretEditor({ label, value, change, hint }: SecretEditorProps) {
  const id = useId();
  const [isShown, show] = useState(false);
  const area = useRef<HTMLTextAreaElement>(null);
  // A click on “make it a secret” removes that button, and with it the keyboard focus.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) area.current?.focus();
  }, []);
  const refuseCopy = (event: ClipboardEvent) => {
    if (!isShown) event.preventDefault();
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <textarea
        id={id}
        ref={area}
        data-secret
        class={isShown ? 'mono' : 'mono masked'}
        rows={rowsOf(value)}
        value={value}
        required
        aria-describedby={`${id}-hint`}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        onCopy={refuseCopy}
        onCut={refuseCopy}
        onInput={(event) => change(typedIn(event.currentTarget))}
      />
      <Tick text="Show the value" value={isShown} change={show} />
      <p class="hint" id={`${id}-hint`}>
        {hint}
      </p>
    </div>
  );
}

/**
 * The text of the area. A byte order mark that was pasted before it is taken out of the area too, and the
 * cursor stays in its place.
 */
function typedIn(area: HTMLTextAreaElement): string {
  const text = withoutByteOrderMark(area.value);
  if (text !== area.value) area.setRangeText('', 0, area.value.length - text.length, 'preserve');
  return text;
}

function rowsOf(value: string): number {
  return Math.min(rowsMax, Math.max(rowsMin, value.split('\n').length));
}

export function ValueEditor(props: ValueEditorProps) {
  const { label, name, value, change, present, whySecret, isRequired = true } = props;
  const id = useId();
  const secret = secretIn(name, value);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <textarea
        id={id}
        class="mono"
        rows={rowsOf(value)}
        value={value}
        required={isRequired && !props.isEmptyMeant}
        aria-describedby={`${id}-state`}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => change(typedIn(event.currentTarget))}
      />
      {isRequired && value === '' && (
        <Tick text="An empty value is meant" value={props.isEmptyMeant} change={props.meanEmpty} />
      )}
      <div class="value-state" id={`${id}-state`} aria-live="polite">
        <ValueState value={value} present={present} />
      </div>
      {secret !== null && (
        <p class="warning" role="alert">
          <Icon name="warning" /> It looks like {secret}. {whySecret}
          {props.makeSecret !== undefined && (
            <>
              {' '}
              <button type="button" class="link" onClick={props.makeSecret}>
                Make it a secret
              </button>
            </>
          )}
        </p>
      )}
    </div>
  );
}

function ValueState({ value, present }: { readonly value: string; readonly present: string | null }) {
  if (present === null) return <span class="hint">New: there is no value yet.</span>;
  if (present === value) return <span class="hint">The same as the existing value.</span>;
  return (
    <>
      <span class="hint">Changes the existing value:</span>
      <Difference from={present} to={value} />
    </>
  );
}

/** A labelled input, text area or selection with a hint below it. */
import { useId, useState } from 'preact/hooks';

export interface FieldProps {
  readonly label: string;
  readonly value: string;
  readonly change: (value: string) => void;
  readonly hint?: string | undefined;
  readonly kind?: 'line' | 'lines' | 'choice' | 'secret';
  /** Visible height of a `lines` field, in lines. */
  readonly rows?: number;
  readonly choices?: readonly string[];
  /** Offered while typing in a field of one line. */
  readonly suggestions?: readonly string[];
  readonly required?: boolean;
  readonly pattern?: string;
  readonly monospaced?: boolean;
}

export function Field(props: FieldProps) {
  const id = useId();
  const { label, value, change, kind = 'line', choices = [] } = props;
  const [isCut, setCut] = useState(false);
  const hint = isCut ? 'That text has several lines, and this field takes one.' : props.hint;
  /** A browser would join the lines in silence. */
  const refuseLines = (event: ClipboardEvent): void => {
    const hasLines = /[\r\n]/.test((event.clipboardData?.getData('text') ?? '').trim());
    setCut(hasLines);
    if (hasLines) event.preventDefault();
  };
  const shared = {
    id,
    value,
    required: props.required ?? false,
    class: props.monospaced === true ? 'mono' : '',
    'aria-describedby': hint === undefined ? undefined : `${id}-hint`,
    autocomplete: 'off' as const,
    spellcheck: false,
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {kind === 'line' && (
        <input
          {...shared}
          type="text"
          pattern={props.pattern}
          // The browser's message about a pattern ends with the title.
          title={props.pattern === undefined ? undefined : props.hint}
          list={props.suggestions && `${id}-suggestions`}
          onPaste={refuseLines}
          onInput={(event) => change(event.currentTarget.value)}
        />
      )}
      {kind === 'secret' && (
        <input
          {...shared}
          type="password"
          // Prevents the browser from offering to save the value as a password.
          autocomplete="new-password"
          onPaste={refuseLines}
          onInput={(event) => change(event.currentTarget.value)}
        />
      )}
      {kind === 'lines' && (
        <textarea {...shared} rows={props.rows ?? 4} onInput={(event) => change(event.currentTarget.value)} />
      )}
      {kind === 'choice' && (
        <select {...shared} onChange={(event) => change(event.currentTarget.value)}>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      )}
      {props.suggestions !== undefined && (
        <datalist id={`${id}-suggestions`}>
          {props.suggestions.map((text, place) => (
            <option key={place} value={text} />
          ))}
        </datalist>
      )}
      {hint !== undefined && (
        <p class={isCut ? 'warning' : 'hint'} id={`${id}-hint`} role={isCut ? 'alert' : undefined}>
          {hint}
        </p>
      )}
    </div>
  );
}

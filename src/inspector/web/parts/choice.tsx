/** One of a few choices, as radio buttons in a row. */
import { useId } from 'preact/hooks';

interface ChoiceProps<Name extends string> {
  readonly legend: string;
  readonly titles: { readonly [name in Name]: string };
  readonly value: Name;
  readonly change: (name: Name) => void;
}

export function Choice<Name extends string>({ legend, titles, value, change }: ChoiceProps<Name>) {
  const id = useId();
  return (
    <fieldset class="choice">
      <legend>{legend}</legend>
      {(Object.keys(titles) as Name[]).map((name) => (
        <label key={name}>
          <input type="radio" name={id} checked={name === value} onChange={() => change(name)} />
          {titles[name]}
        </label>
      ))}
    </fieldset>
  );
}

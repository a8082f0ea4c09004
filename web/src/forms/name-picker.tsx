/** A field for the names of existing items. Any name can be typed: an unknown one gets a warning, not an error. */
import { Plus, TriangleAlert } from 'lucide-react';
import { type ClipboardEvent, useId } from 'react';
import { type FieldProps, TextField } from '../components/field.tsx';
import { listText } from '../components/time.ts';
import { isMissing, namesIn, suggestionsFor } from './choices.ts';
import type { Reference } from './references.ts';
import { useChoices } from './use-choices.ts';
import './forms.css';

/** The most suggestions that are shown as buttons. The rest are in the field's dropdown. */
const BUTTONS_MAX = 6;

export function NamePicker({
  reference,
  many,
  ...field
}: FieldProps & {
  readonly reference: Reference;
  /** Several names, separated by commas. */
  readonly many: boolean;
  readonly name?: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}) {
  const list = useId();
  const { value, onChange } = field;
  const choices = useChoices(reference);
  const suggestions = suggestionsFor(reference, choices ?? [], value, many);
  const missing =
    choices === undefined ? [] : namesIn(value).filter((name) => isMissing(reference, choices, name));
  const names = listText([...new Set(missing)].map((name) => `"${name}"`));
  const warning = missing.length > 0 && (
    <>
      <TriangleAlert />
      <span>
        There is no {reference.noun} named {names}. Check the spelling, or create it.
      </span>
    </>
  );
  /** The browser would join pasted lines by spaces, into one name. */
  const paste = (event: ClipboardEvent<HTMLInputElement>): void => {
    const pasted = event.clipboardData.getData('text');
    if (!many || !pasted.includes('\n')) return;
    event.preventDefault();
    const { selectionStart, selectionEnd } = event.currentTarget;
    onChange(
      value.slice(0, selectionStart ?? 0) + namesIn(pasted).join(', ') + value.slice(selectionEnd ?? 0),
    );
  };
  return (
    <TextField
      {...field}
      list={list}
      autoCapitalize="off"
      placeholder={many ? 'Names, separated by commas' : undefined}
      onPaste={paste}
      note={
        <>
          <datalist id={list}>
            {suggestions.map(({ text }) => (
              <option key={text} value={text} />
            ))}
          </datalist>
          <p className="name-warning" aria-live="polite">
            {warning}
          </p>
          <div className="name-suggestions">
            {suggestions.slice(0, BUTTONS_MAX).map(({ name, text }) => (
              // The keyboard has the field's own list, so Tab goes straight to the next field.
              <button key={name} type="button" tabIndex={-1} onClick={() => onChange(text)}>
                {many && <Plus />}
                <span className="visually-hidden">Choose </span>
                {name}
              </button>
            ))}
            {suggestions.length > BUTTONS_MAX && <span className="muted">Type to find more</span>}
          </div>
        </>
      }
    />
  );
}

/** Form inputs, each with its label, help text and error. They use native elements, which are accessible by default. */

import {
  type InputHTMLAttributes,
  type ReactNode,
  type Ref,
  type SelectHTMLAttributes,
  type TextareaHTMLAttributes,
  useId,
  useState,
} from 'react';
import { useWhitespaceNote } from './edge-note.tsx';
import { helpBeyond } from './help-text.ts';
import { tokenText } from './pasted.ts';

export type FieldProps = {
  readonly label: string;
  readonly help?: ReactNode;
  readonly error?: string | undefined;
  /** Shown beside the label. */
  readonly optional?: boolean | undefined;
};

type Ids = { readonly id: string; readonly 'aria-describedby': string | undefined };

function Field({
  label,
  help: offered,
  error,
  optional = false,
  note,
  children,
}: FieldProps & { readonly note?: ReactNode; readonly children: (ids: Ids) => ReactNode }) {
  const id = useId();
  const help = shownHelp(label, offered);
  const described = [help !== undefined && `${id}-help`, error !== undefined && `${id}-error`]
    .filter((name) => name !== false)
    .join(' ');
  return (
    <div className={error === undefined ? 'field' : 'field wrong'}>
      <label htmlFor={id}>
        {label}
        {optional && <span className="optional"> (optional)</span>}
      </label>
      {children({ id, 'aria-describedby': described === '' ? undefined : described })}
      {note}
      {error !== undefined && (
        <p id={`${id}-error`} className="field-error">
          {error}
        </p>
      )}
      {help !== undefined && (
        <p id={`${id}-help`} className="help">
          {help}
        </p>
      )}
    </div>
  );
}

type Native<T> = Omit<T, 'id' | 'className' | 'style' | 'value' | 'onChange'>;

type TextProps = FieldProps & { readonly value: string; readonly onChange: (value: string) => void };

export function TextField({
  label,
  help,
  error,
  optional,
  value,
  onChange,
  note,
  ...rest
}: TextProps & Native<InputHTMLAttributes<HTMLInputElement>> & { readonly note?: ReactNode }) {
  return (
    <Field {...{ label, help, error, optional }} note={note}>
      {(ids) => (
        <input
          type="text"
          autoComplete="off"
          spellCheck={false}
          {...rest}
          {...ids}
          aria-invalid={error !== undefined || undefined}
          value={value}
          onChange={(event) => onChange(event.target.value)}
        />
      )}
    </Field>
  );
}

/** A masked input with a reveal button. The browser never offers to save it unless `autoComplete` says so. */
export function SecretField({
  label,
  help,
  error,
  optional,
  value,
  onChange,
  ...rest
}: TextProps & Native<InputHTMLAttributes<HTMLInputElement>> & { readonly ref?: Ref<HTMLInputElement> }) {
  const [shown, setShown] = useState(false);
  const [change, edgeNote] = useWhitespaceNote(value, onChange);
  return (
    <Field {...{ label, help, error, optional }} note={edgeNote}>
      {(ids) => (
        <span className="secret-input">
          <input
            autoComplete="off"
            autoCapitalize="off"
            spellCheck={false}
            {...rest}
            {...ids}
            type={shown ? 'text' : 'password'}
            aria-invalid={error !== undefined || undefined}
            value={value}
            onChange={(event) => change(event.target.value)}
          />
          <button
            type="button"
            className="button quiet"
            aria-label={`${shown ? 'Hide' : 'Show'} ${label}`}
            onClick={() => setShown(!shown)}
          >
            {shown ? 'Hide' : 'Show'}
          </button>
        </span>
      )}
    </Field>
  );
}

/** An input for a token, a key or a one-time password. It strips what a mail or a terminal put around the value. */
export function TokenField({ onChange, ...rest }: Parameters<typeof SecretField>[0]) {
  return <SecretField {...rest} onChange={(text) => onChange(tokenText(text))} />;
}

export function TextArea({
  label,
  help,
  error,
  optional,
  value,
  onChange,
  ...rest
}: TextProps & Native<TextareaHTMLAttributes<HTMLTextAreaElement>>) {
  return (
    <Field {...{ label, help, error, optional }}>
      {(ids) => (
        <textarea
          rows={4}
          autoComplete="off"
          spellCheck={false}
          {...rest}
          {...ids}
          aria-invalid={error !== undefined || undefined}
          value={value}
          onChange={(event) => onChange(event.target.value)}
        />
      )}
    </Field>
  );
}

export type Option = { readonly value: string; readonly label: string };

export function SelectField({
  label,
  help,
  error,
  optional,
  value,
  onChange,
  options,
  ...rest
}: TextProps & { readonly options: readonly Option[] } & Native<SelectHTMLAttributes<HTMLSelectElement>>) {
  return (
    <Field {...{ label, help, error, optional }}>
      {(ids) => (
        <select {...rest} {...ids} value={value} onChange={(event) => onChange(event.target.value)}>
          {options.map((option) => (
            <option key={option.value} value={option.value}>
              {option.label}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function CheckboxField({
  label,
  help: offered,
  checked,
  onChange,
}: {
  readonly label: string;
  readonly help?: ReactNode;
  readonly checked: boolean;
  readonly onChange: (checked: boolean) => void;
}) {
  const id = useId();
  const help = shownHelp(label, offered);
  return (
    <div className="field checkbox">
      <input
        id={id}
        type="checkbox"
        checked={checked}
        aria-describedby={help === undefined ? undefined : `${id}-help`}
        onChange={(event) => onChange(event.target.checked)}
      />
      <label htmlFor={id}>{label}</label>
      {help !== undefined && (
        <p id={`${id}-help`} className="help">
          {help}
        </p>
      )}
    </div>
  );
}

/** A choice among a few options, each with a description. */
export function RadioCards({
  label,
  value,
  onChange,
  options,
}: {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly options: readonly (Option & { readonly text: string; readonly why?: string })[];
}) {
  const name = useId();
  return (
    <fieldset className="radio-cards">
      <legend>{label}</legend>
      {options.map((option) => (
        <label key={option.value} className={option.value === value ? 'radio-card chosen' : 'radio-card'}>
          <input
            type="radio"
            name={name}
            value={option.value}
            checked={option.value === value}
            disabled={option.why !== undefined}
            onChange={() => onChange(option.value)}
          />
          <span>
            <strong>{option.label}</strong>
            <span className="help">{option.text}</span>
            {option.why !== undefined && <span className="reason">{option.why}</span>}
          </span>
        </label>
      ))}
    </fieldset>
  );
}

function shownHelp(label: string, help: ReactNode): ReactNode {
  return typeof help === 'string' ? helpBeyond(label, help) : help;
}

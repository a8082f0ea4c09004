import './daily.css';
import { Eye, EyeOff } from 'lucide-react';
import { type ClipboardEventHandler, useId, useRef, useState } from 'react';
import { useWhitespaceNote } from './edge-note.tsx';
import { withLf } from './line-ends.ts';
import { goToLine, NumberedArea } from './numbered-area.tsx';
import { useExactArea } from './use-exact-area.ts';

/** A multi-line input that is masked until the user reveals it. A password input would lose the line breaks. */
export function SecretArea({
  label,
  value,
  onChange,
  rows = 1,
  help,
  error,
  labelHidden = false,
  startShown = false,
  isDocument = false,
  wrongLines,
  onPaste,
}: {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly rows?: number;
  readonly help?: string;
  readonly error?: string | undefined;
  readonly labelHidden?: boolean;
  readonly startShown?: boolean;
  /** The text is parsed, so its whitespace needs no note. */
  readonly isDocument?: boolean;
  /** The lines that `error` names. With this, even when it is empty, all lines are numbered. */
  readonly wrongLines?: readonly number[];
  /** May take the paste over, with `preventDefault`. */
  readonly onPaste?: ClipboardEventHandler<HTMLTextAreaElement>;
}) {
  const id = useId();
  const [shown, setShown] = useState(startShown);
  const [change, edgeNote] = useWhitespaceNote(value, onChange);
  const exact = useExactArea(value, change);
  const described = [help !== undefined && `${id}-help`, error !== undefined && `${id}-error`]
    .filter((name) => name !== false)
    .join(' ');
  const area = useRef<HTMLTextAreaElement>(null);
  const marked = error === undefined ? [] : (wrongLines ?? []);
  const input = {
    ...exact,
    id,
    className: shown ? 'secret-area' : 'secret-area masked',
    autoComplete: 'off',
    autoCapitalize: 'off',
    autoCorrect: 'off',
    spellCheck: false,
    'aria-describedby': described === '' ? undefined : described,
    'aria-invalid': error !== undefined || undefined,
    onPasteCapture: onPaste,
  };
  const showAt = (line: number): void => {
    setShown(true);
    goToLine(area.current, line);
  };
  return (
    <div className={error === undefined ? 'field' : 'field wrong'}>
      <label htmlFor={id} className={labelHidden ? 'visually-hidden' : undefined}>
        {label}
      </label>
      <span className="secret-input">
        {wrongLines === undefined ? (
          <textarea {...input} rows={Math.max(rows, Math.min(12, withLf(value).split('\n').length))} />
        ) : (
          <NumberedArea {...input} rows={rows} ref={area} marked={marked} />
        )}
        <button
          type="button"
          className="button quiet icon-button"
          title={shown ? 'Hide' : 'Show'}
          aria-label={`${shown ? 'Hide' : 'Show'} ${label}`}
          onClick={() => setShown(!shown)}
        >
          {shown ? <EyeOff /> : <Eye />}
        </button>
      </span>
      {!isDocument && edgeNote}
      {!isDocument && value.includes('\r') && (
        <p className="help">
          {value.includes('\r\n') ? 'CRLF' : 'CR'} line endings are kept.{' '}
          <button type="button" className="link" onClick={() => onChange(withLf(value))}>
            Convert to LF
          </button>
        </p>
      )}
      {error !== undefined && (
        <p id={`${id}-error`} className="field-error">
          {error}{' '}
          {marked.map((line) => (
            <button key={line} type="button" className="link line-link" onClick={() => showAt(line)}>
              {shown ? 'Go to' : 'Show the text at'} line {line}
            </button>
          ))}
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

import './daily.css';
import { Eye, EyeOff } from 'lucide-react';
import {
  type ClipboardEvent,
  type ClipboardEventHandler,
  type RefObject,
  type TextareaHTMLAttributes,
  useEffect,
  useId,
  useRef,
  useState,
} from 'react';
import { useWhitespaceNote } from './edge-note.tsx';
import { edited, selected, spliced, withLf } from './line-ends.ts';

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

// A text area with numbered lines. The policy editor cannot serve here: it neither masks its text nor keeps CRs.

function NumberedArea({
  ref,
  marked,
  ...rest
}: TextareaHTMLAttributes<HTMLTextAreaElement> & {
  readonly ref: RefObject<HTMLTextAreaElement | null>;
  /** The line numbers to highlight, ascending and starting at 1. The cursor moves to the last one. */
  readonly marked: readonly number[];
}) {
  const gutter = useRef<HTMLSpanElement>(null);
  const last = marked.at(-1);
  useEffect(() => {
    if (last !== undefined) goToLine(ref.current, last);
  }, [last, ref]);
  const numbers = String(rest.value)
    .split('\n')
    .map((_, at) => `${at + 1}\n`);
  return (
    <span className="numbered-area">
      <span className="line-numbers" aria-hidden="true" ref={gutter}>
        {marked.flatMap((line, at) => [
          numbers.slice(marked[at - 1], line - 1).join(''),
          <mark key={line}>{line}</mark>,
        ])}
        {numbers.slice(last).join('')}
      </span>
      <textarea
        {...rest}
        ref={ref}
        wrap="off"
        onScroll={({ currentTarget }) => gutter.current?.scrollTo(0, currentTarget.scrollTop)}
      />
    </span>
  );
}

/** Moves the caret to `line`. It selects nothing, so that a stray key cannot replace a masked line. */
function goToLine(area: HTMLTextAreaElement | null, line: number): void {
  if (area === null) return;
  const start = area.value.split('\n', line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  area.setSelectionRange(start, start);
  area.focus();
  area.scrollTo(0, line * Number.parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2);
}

/** Earlier values that are remembered, because the browser's undo restores text without its CRs. */
const UNDO_STEPS_MAX = 200;

/** Returns the props for a text area that preserves every character that the user did not edit, such as CRLF line endings. */
function useExactArea(
  value: string,
  onChange: (value: string) => void,
): Pick<TextareaHTMLAttributes<HTMLTextAreaElement>, 'value' | 'onChange' | 'onPaste' | 'onCopy' | 'onCut'> {
  const earlier = useRef<readonly string[]>([]);
  // The browser would copy the dots of a masked value.
  const copy = (event: ClipboardEvent<HTMLTextAreaElement>): void => {
    const { selectionStart: start, selectionEnd: end } = event.currentTarget;
    if (start === end) return;
    event.preventDefault();
    event.clipboardData.setData('text/plain', selected(value, start, end));
    // Delete through the browser instead of setting the value, so that the user can undo the cut.
    if (event.type === 'cut') document.execCommand('delete');
  };
  return {
    onCopy: copy,
    onCut: copy,
    value: withLf(value),
    onChange: ({ target, nativeEvent }) => {
      const isUndo = nativeEvent instanceof InputEvent && nativeEvent.inputType.startsWith('history');
      const restored = isUndo ? earlier.current.findLast((old) => withLf(old) === target.value) : undefined;
      if (value.includes('\r')) earlier.current = [...earlier.current, value].slice(-UNDO_STEPS_MAX);
      onChange(restored ?? edited(value, target.value, target.selectionEnd));
    },
    onPaste: (event) => {
      const text = event.clipboardData.getData('text/plain');
      if (event.isDefaultPrevented() || text === '' || !/[\r\0]/.test(value + text)) return;
      event.preventDefault();
      const { selectionStart: start, selectionEnd: end } = event.currentTarget;
      event.currentTarget.setRangeText(withLf(text), start, end, 'end');
      onChange(spliced(value, start, end, text));
    },
  };
}

/** A text area with numbered lines. The policy editor cannot serve here: it neither masks its text nor keeps CRs. */
import './daily.css';
import { type RefObject, type TextareaHTMLAttributes, useEffect, useRef } from 'react';

export function NumberedArea({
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
export function goToLine(area: HTMLTextAreaElement | null, line: number): void {
  if (area === null) return;
  const start = area.value.split('\n', line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  area.setSelectionRange(start, start);
  area.focus();
  area.scrollTo(0, line * Number.parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2);
}

/** Warns that a value begins or ends with whitespace or an invisible character, and offers to remove it. */
import { type ReactNode, useState } from 'react';
import { findOuterWhitespace } from './pasted.ts';

/**
 * Returns a replacement for `onChange`, and the note to show below the input. A value is not checked while the user only types
 * it, because typing leaves a trailing blank between two words. One that was stored, pasted or autofilled is, also after edits.
 */
export function useWhitespaceNote(
  value: string,
  onChange: (value: string) => void,
): readonly [(value: string) => void, ReactNode] {
  const [lastInput, setLastInput] = useState<string>();
  const [staysChecked, setStaysChecked] = useState(false);
  const isFromElsewhere = value !== lastInput;
  const edge = isFromElsewhere || staysChecked ? findOuterWhitespace(value) : undefined;
  const change = (next: string): void => {
    const isPaste = next.length > value.length + 1;
    if (isPaste || edge !== undefined) setStaysChecked(true);
    setLastInput(next);
    onChange(next);
  };
  const note = edge !== undefined && (
    <p className="edge-note" role="status">
      This value {edge.text}.{' '}
      <button type="button" className="link" onClick={() => onChange(edge.without)}>
        Remove it
      </button>
    </p>
  );
  return [change, note];
}

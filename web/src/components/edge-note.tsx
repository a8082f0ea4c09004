/** Warns that a value begins or ends with whitespace or an invisible character, and offers to remove it. */
import { type ReactNode, useState } from 'react';
import { findOuterWhitespace } from './pasted.ts';

/**
 * Returns a replacement for `onChange`, and the note to show below the input. Only values that arrive whole (stored, pasted, or
 * autofilled) are checked, because typing leaves a trailing blank between two words.
 */
export function useWhitespaceNote(
  value: string,
  onChange: (value: string) => void,
): readonly [(value: string) => void, ReactNode] {
  const [cameAtOnce, setCameAtOnce] = useState(false);
  const [typed, setTyped] = useState<string>();
  const edge = cameAtOnce || value !== typed ? findOuterWhitespace(value) : undefined;
  const change = (next: string): void => {
    if (next.length - value.length > 1 || edge !== undefined) setCameAtOnce(true);
    setTyped(next);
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

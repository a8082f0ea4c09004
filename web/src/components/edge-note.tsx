/** Says that a value begins or ends with something that nobody sees, and takes it off when asked. */
import { type ReactNode, useState } from 'react';
import { blankEdge } from './pasted.ts';

/**
 * Gives what to call in place of `onChange`, and the note to show below the input. Only what comes at once (stored,
 * pasted, or filled in by the browser) is looked at: between two typed words there is a moment with a blank at the end.
 */
export function useEdgeNote(
  value: string,
  onChange: (value: string) => void,
): readonly [(value: string) => void, ReactNode] {
  const [cameAtOnce, setCameAtOnce] = useState(false);
  const [typed, setTyped] = useState<string>();
  const edge = cameAtOnce || value !== typed ? blankEdge(value) : undefined;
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

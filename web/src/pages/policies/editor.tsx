/** A policy's text with highlighting and numbered lines: to read, or to edit with one line marked as wrong. */
import './policies.css';
import type { EditorView } from '@codemirror/view';
import { useEffect, useLayoutEffect, useRef } from 'react';
import { clearRefusal, openView, showRefusal } from './code-view.ts';

export function CodeText({ label, text }: { readonly label: string; readonly text: string }) {
  const host = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (host.current === null) return;
    const view = openView(host.current, label, text);
    return () => view.destroy();
  }, [label, text]);
  return <div className="code-editor" ref={host} />;
}

export function CodeEditor({
  label,
  initial,
  onChange,
  wrongLine,
  error,
  help,
}: {
  readonly label: string;
  /** The initial text. Later values are ignored, because the editor then holds the text. */
  readonly initial: string;
  readonly onChange: (value: string) => void;
  /** The number of the line with an error, starting at 1. */
  readonly wrongLine: number | undefined;
  readonly error: string | undefined;
  readonly help: string;
}) {
  const host = useRef<HTMLDivElement>(null);
  const notes = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(undefined);
  const changed = useRef(onChange);
  changed.current = onChange;
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new view would lose the cursor and the undo history
  useLayoutEffect(() => {
    if (host.current === null || notes.current === null) return;
    const opened = openView(host.current, label, initial, (text) => changed.current(text));
    // `aria-describedby` cannot refer to an ID outside the shadow root.
    opened.contentDOM.ariaDescribedByElements = [notes.current];
    view.current = opened;
    return () => opened.destroy();
  }, []);
  // The cursor goes to the line that is wrong, once for each refusal.
  useEffect(() => {
    if (view.current === undefined) return;
    if (error === undefined) clearRefusal(view.current);
    else showRefusal(view.current, wrongLine);
  }, [error, wrongLine]);
  return (
    <div className={error === undefined ? 'field' : 'field wrong'}>
      {/* The editor has the same text as its accessible name. */}
      <span className="code-label" aria-hidden="true" onClick={() => view.current?.focus()}>
        {label}
      </span>
      <div className="code-editor" ref={host} />
      <div ref={notes}>
        {error !== undefined && (
          <p className="field-error" role="alert">
            {wrongLine !== undefined && <strong>Line {wrongLine}: </strong>}
            {error}
          </p>
        )}
        <p className="help">{help}</p>
      </div>
    </div>
  );
}

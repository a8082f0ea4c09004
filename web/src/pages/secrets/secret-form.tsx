/** Keys and values of a secret, as rows or as JSON. */

import './value-table.css';
import { ClipboardPaste } from 'lucide-react';
import { type ClipboardEvent, type ReactNode, useEffect, useRef, useState } from 'react';
import type { Json } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { Form } from '../../components/form.tsx';
import { Notice } from '../../components/page.tsx';
import { PairRows } from '../../components/pair-rows.tsx';
import { SecretArea } from '../../components/secret-area.tsx';
import { countedText } from '../../components/time.ts';
import { checkStorable, rowsOf } from './document.ts';
import { holdsKeys, type Remark } from './pasted-keys.ts';
import { type PasteReport, useEditor } from './use-editor.ts';
import { ValueTools } from './value-tools.tsx';

export function SecretForm({
  initial,
  base,
  submit,
  why,
  children,
  cancel,
  act,
}: {
  readonly initial: Json;
  /** The version that the new one replaces: when another one came meanwhile, the server refuses. */
  readonly base?: number | undefined;
  /** The label of the submit button. */
  readonly submit: string;
  readonly why?: string | undefined;
  /** Fields above the values. */
  readonly children?: ReactNode;
  readonly cancel: ReactNode;
  /** Stores it, written by `jsonBody`; what it throws is shown. */
  readonly act: (document: Json, base: number | undefined) => Promise<void>;
}) {
  const editor = useEditor(initial, base);
  const { errors, pasted, set } = editor;
  const [shown, setShown] = useState(false);
  const frame = useRef<HTMLDivElement>(null);
  const [needsJson] = useState(() => rowsOf(initial) === undefined);
  const isPasting = pasted !== undefined;
  useEffect(() => {
    if (isPasting) bringIntoView(frame.current?.querySelector('textarea'));
  }, [isPasting]);
  // In a long secret the wrong row is out of sight.
  useEffect(() => {
    if (Object.keys(errors).length > 0)
      bringIntoView(frame.current?.querySelector<HTMLElement>('[aria-invalid]'));
  }, [errors]);
  useEffect(() => {
    if (editor.report) frame.current?.querySelector('.notice')?.scrollIntoView({ block: 'nearest' });
  }, [editor.report]);

  const pasteAsKey = (event: ClipboardEvent): void => {
    const text = event.clipboardData.getData('text/plain');
    if (!holdsKeys(text)) return;
    event.preventDefault();
    editor.paste(text);
  };
  const pasteAsJson = (event: ClipboardEvent<HTMLTextAreaElement>): void => {
    const text = event.clipboardData.getData('text/plain');
    const { value, selectionStart, selectionEnd } = event.currentTarget;
    const kept = value.slice(0, selectionStart) + value.slice(selectionEnd);
    // A fragment such as "a": 1 belongs between the braces.
    if (!holdsKeys(text) || /^\s*"/.test(text) || !['', '{}'].includes(kept.trim())) return;
    event.preventDefault();
    editor.paste(text, {});
  };
  return (
    <Form
      isPinned
      submit={submit}
      why={why ?? (pasted ? 'Add or discard the pasted text first.' : undefined)}
      failed="It was not saved"
      cancel={cancel}
      act={async () => {
        const document = editor.read();
        if (document === undefined) return;
        checkStorable(document);
        await act(document, editor.base);
      }}
    >
      {children}
      <div className="stack" ref={frame}>
        <ValueTools view={editor.view} onView={editor.switchTo} shown={shown} onShown={setShown}>
          <Button
            kind="quiet"
            aria-expanded={isPasting}
            onClick={() => set({ pasted: pasted === '' ? undefined : (pasted ?? '') })}
          >
            <ClipboardPaste />
            Paste .env or JSON
          </Button>
        </ValueTools>
        {isPasting && (
          <div className="stack paste-box">
            <SecretArea
              key={String(shown)}
              label="Text of a .env or JSON file"
              help="Keys of the same name get the new value; the others stay. You can also paste into any key field."
              rows={8}
              isDocument
              startShown={shown}
              value={pasted}
              onChange={(text) => set({ pasted: text })}
              error={errors.pasted}
              wrongLines={errors.lines ?? []}
            />
            <div className="form-actions">
              <Button onClick={() => editor.paste(pasted)}>Add keys</Button>
              <Button kind="quiet" onClick={() => set({ pasted: undefined })}>
                Discard
              </Button>
            </div>
          </div>
        )}
        {editor.report && <Pasted {...editor.report} onKeep={editor.keepLiteral} />}
        {editor.view === 'JSON' && (needsJson || !shown) && (
          <p className="help">
            {needsJson && 'This secret opens as JSON, because one of its keys is empty or has a line break. '}
            {!shown && 'The text is masked: “Show all values” reveals it.'}
          </p>
        )}
        {editor.view === 'JSON' ? (
          <SecretArea
            key={String(shown)}
            label="Secret as JSON"
            labelHidden
            rows={14}
            isDocument
            startShown={shown}
            value={editor.text}
            onChange={(text) => set({ text })}
            onPaste={pasteAsJson}
            error={errors.text}
            wrongLines={errors.lines ?? []}
          />
        ) : (
          <PairRows
            label="Keys and values"
            pairs={editor.pairs}
            onChange={(pairs) => set({ pairs })}
            errors={errors.keys ?? {}}
            secret={{ shown, valueErrors: errors.values ?? {}, onKeyPaste: pasteAsKey }}
          />
        )}
      </div>
    </Form>
  );
}

/**
 * Focuses an input, and scrolls its error and buttons into view too. Focusing alone would leave them hidden behind the pinned
 * Save bar.
 */
function bringIntoView(input: HTMLElement | null | undefined): void {
  input?.focus();
  (input?.closest('.paste-box') ?? input?.closest('.field'))?.scrollIntoView({ block: 'nearest' });
}

function Pasted({
  count,
  replaced,
  remarks,
  onKeep,
}: PasteReport & { readonly onKeep: (remark: Remark) => void }) {
  return (
    <Notice
      live
      tone={remarks.length > 0 ? 'warning' : 'info'}
      title={`Pasted ${countedText(count, 'key')}.`}
    >
      {replaced.length > 0 && <p>Replaced: {replaced.join(', ')}.</p>}
      {remarks.map((remark) => (
        <p key={remark.text}>
          {remark.text}{' '}
          {remark.literal !== undefined && (
            <button type="button" className="link" onClick={() => onKeep(remark)}>
              Keep {remark.key} as written
            </button>
          )}
        </p>
      ))}
    </Notice>
  );
}

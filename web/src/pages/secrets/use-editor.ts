/** The state and actions of the secret editor. */
import { messageOf } from '@holdfast/api/values';
import { useState } from 'react';
import type { Json } from '../../api/call.ts';
import { jsonText, sameJson } from '../../api/exact-json.ts';
import { LineError } from '../../api/line-error.ts';
import { checkPairs, type Pair, type PairErrors, samePairs } from '../../components/pairs.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { parseDocument, readRows, rowsOf } from './document.ts';
import { parsePasted, type Remark } from './pasted-keys.ts';
import type { View } from './value-tools.tsx';

type EditorInput = {
  readonly view: View;
  readonly pairs: readonly Pair[];
  readonly text: string;
  /** The text of the paste box, while that is open. */
  readonly pasted: string | undefined;
  /**
   * The version that the edit began with. It is stored with the draft, so that the draft cannot replace a version that was
   * written while the user was logged out.
   */
  readonly base: number | undefined;
};

type Errors = {
  readonly keys?: PairErrors;
  readonly values?: PairErrors;
  readonly text?: string;
  readonly pasted?: string;
  /** The line numbers that the error in `text` or `pasted` refers to. */
  readonly lines?: readonly number[];
};

/** The result of the last paste. */
export type PasteReport = {
  readonly count: number;
  readonly replaced: readonly string[];
  readonly remarks: readonly Remark[];
};

export function useEditor(initial: Json, base: number | undefined) {
  const typed = useDraft<EditorInput>(
    'secret',
    () => ({ ...inputFor(initial, 'Rows'), pasted: undefined, base }),
    same,
  );
  const { view, pairs, text } = typed.value;
  const [errors, setErrors] = useState<Errors>({});
  const [report, setReport] = useState<PasteReport>();

  const set = (change: Partial<EditorInput>): void => {
    typed.set((before) => ({ ...before, ...change }));
    setErrors({});
  };
  /** Returns the current document, or undefined after showing the validation errors. */
  const read = (): Json | undefined => {
    if (view === 'Rows') {
      const keys = checkPairs(pairs);
      const { document, errors: values } = readRows(pairs);
      setErrors({ keys, values });
      return Object.keys({ ...keys, ...values }).length > 0 ? undefined : document;
    }
    try {
      return parseDocument(text);
    } catch (error) {
      setErrors({ text: messageOf(error), lines: linesOf(error) });
      return undefined;
    }
  };
  const switchTo = (wanted: View): void => {
    const document = wanted === view ? undefined : read();
    if (document === undefined) return;
    const next = inputFor(document, wanted);
    if (next.view === wanted) set(next);
    else setErrors({ text: 'Rows cannot show a key that is empty or has a line break.' });
  };
  /**
   * Merges pasted keys into `into`, or else into the current document. Text that cannot be parsed stays in the paste box, where
   * it can be corrected.
   */
  const paste = (pasted: string, into?: Json): void => {
    set({ pasted });
    setReport(undefined);
    const before = into ?? read();
    if (before === undefined) return;
    try {
      const { document, remarks } = parsePasted(pasted, before);
      const keys = Object.keys(document);
      const replaced = keys.filter(
        (key) => Object.hasOwn(before, key) && !sameJson(before[key], document[key]),
      );
      set({ ...inputFor({ ...before, ...document }, view), pasted: undefined });
      setReport({ count: keys.length, replaced, remarks });
    } catch (error) {
      setErrors({ pasted: messageOf(error), lines: linesOf(error) });
    }
  };
  const keepLiteral = (remark: Remark): void => {
    const document = read();
    if (document === undefined) return;
    set(inputFor({ ...document, [remark.key]: remark.literal }, view));
    setReport(report && { ...report, remarks: report.remarks.filter((other) => other !== remark) });
  };
  return { ...typed.value, errors, report, set, read, switchTo, paste, keepLiteral };
}

function linesOf(error: unknown): readonly number[] {
  return error instanceof LineError ? error.lines : [];
}

function inputFor(document: Json, wanted: View): Pick<EditorInput, 'view' | 'pairs' | 'text'> {
  const pairs = rowsOf(document);
  return { view: pairs === undefined ? 'JSON' : wanted, pairs: pairs ?? [], text: jsonText(document) };
}

/** Whether the input is unchanged. Empty rows are ignored, and text in the paste box counts as a change. */
function same(now: EditorInput, before: EditorInput): boolean {
  return !now.pasted && (now.view === 'JSON' ? now.text === before.text : samePairs(now.pairs, before.pairs));
}

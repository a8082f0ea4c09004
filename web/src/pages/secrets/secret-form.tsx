/** Keys and values of a secret, as rows or as JSON. */

import '../../components/daily.css';
import { messageOf } from '@holdfast/api/values';
import { type ReactNode, useState } from 'react';
import type { Json } from '../../api/call.ts';
import { Button } from '../../components/button.tsx';
import { Form } from '../../components/form.tsx';
import { PairRows } from '../../components/pair-rows.tsx';
import {
  checkPairs,
  membersOf,
  type Pair,
  type PairErrors,
  pairsOf,
  samePairs,
} from '../../components/pairs.ts';
import { SecretArea } from '../../components/secret-area.tsx';
import { useTyped } from '../../leaving/use-typed.ts';
import { jsonText, parseDocument, textMembers } from './document.ts';

type Typing = {
  readonly json: boolean;
  readonly pairs: readonly Pair[];
  readonly text: string;
  readonly base: number | undefined;
};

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
  /** The word on the button. */
  readonly submit: string;
  readonly why?: string | undefined;
  /** Fields above the values. */
  readonly children?: ReactNode;
  readonly cancel: ReactNode;
  /** Stores it; what it throws is shown. */
  readonly act: (document: Json, base: number | undefined) => Promise<void>;
}) {
  const typed = useTyped<Typing>(
    'secret',
    () => {
      const members = textMembers(initial);
      return { json: members === undefined, pairs: pairsOf(members ?? {}), text: jsonText(initial), base };
    },
    sameDocument,
  );
  const { json, pairs, text } = typed.value;
  const set = (change: Partial<Typing>): void => typed.set((before) => ({ ...before, ...change }));
  const [errors, setErrors] = useState<PairErrors>({});
  const [jsonError, setJsonError] = useState<string | undefined>();

  /** The document as it stands, or undefined after it was said what is wrong. */
  const read = (): Json | undefined => {
    if (!json) {
      const wrong = checkPairs(pairs);
      setErrors(wrong);
      return Object.keys(wrong).length > 0 ? undefined : membersOf(pairs);
    }
    try {
      setJsonError(undefined);
      return parseDocument(text);
    } catch (error) {
      setJsonError(messageOf(error));
      return undefined;
    }
  };
  const toJson = (): void => {
    const document = read();
    if (document === undefined) return;
    set({ text: jsonText(document), json: true });
  };
  const toRows = (): void => {
    const document = read();
    if (document === undefined) return;
    const members = textMembers(document);
    if (members === undefined) {
      setJsonError('Rows support only strings, and this secret has a value of another type.');
      return;
    }
    set({ pairs: pairsOf(members), json: false });
    setErrors({});
  };
  return (
    <Form
      submit={submit}
      why={why}
      failed="It was not saved"
      cancel={cancel}
      act={async () => {
        const document = read();
        if (document !== undefined) await act(document, typed.value.base);
      }}
    >
      {children}
      <div className="view-bar">
        <Button aria-pressed={!json} onClick={() => json && toRows()}>
          Rows
        </Button>
        <Button aria-pressed={json} onClick={() => !json && toJson()}>
          JSON
        </Button>
      </div>
      {json ? (
        <SecretArea
          label="Secret as JSON"
          rows={10}
          value={text}
          onChange={(value) => {
            set({ text: value });
            setJsonError(undefined);
          }}
          error={jsonError}
        />
      ) : (
        <PairRows
          label="Keys and values"
          pairs={pairs}
          onChange={(next) => {
            set({ pairs: next });
            setErrors({});
          }}
          errors={errors}
          secret
        />
      )}
    </Form>
  );
}

/** Empty rows are as good as none. */
function sameDocument(now: Typing, before: Typing): boolean {
  return now.json ? now.text === before.text : samePairs(now.pairs, before.pairs);
}

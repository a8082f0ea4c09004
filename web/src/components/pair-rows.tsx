/** Rows of keys and values that can be added and removed. */
import './daily.css';
import { Plus, Trash2 } from 'lucide-react';
import { type ClipboardEventHandler, useRef } from 'react';
import { flushSync } from 'react-dom';
import { Button } from './button.tsx';
import { SelectField, TextField } from './field.tsx';
import { type Pair, type PairErrors, withNewPair } from './pairs.ts';
import { findOuterWhitespace } from './pasted.ts';
import { SecretArea } from './secret-area.tsx';

/** For the rows of a secret, whose values are masked and have a type. */
type SecretRowOptions = {
  readonly shown: boolean;
  readonly valueErrors: PairErrors;
  readonly onKeyPaste: ClipboardEventHandler<HTMLInputElement>;
};

const TYPES = [
  { value: 'text', label: 'Text' },
  { value: 'json', label: 'JSON' },
];

export function PairRows({
  label,
  pairs,
  onChange,
  errors,
  secret,
}: {
  readonly label: string;
  readonly pairs: readonly Pair[];
  readonly onChange: (pairs: readonly Pair[]) => void;
  readonly errors: PairErrors;
  readonly secret?: SecretRowOptions;
}) {
  const frame = useRef<HTMLFieldSetElement>(null);
  const set = (id: number, change: Partial<Pair>): void =>
    onChange(pairs.map((pair) => (pair.id === id ? { ...pair, ...change } : pair)));
  const changeRows = (next: readonly Pair[], focused: number): void => {
    flushSync(() => onChange(next));
    // Focus the key input of that row, or the add button if the index is past the last row.
    frame.current
      ?.querySelectorAll<HTMLElement>('.pair > :first-child input, .pair-foot button')
      [focused]?.focus();
  };
  return (
    <fieldset className={secret ? 'pairs typed' : 'pairs'} ref={frame}>
      <legend className={secret && 'visually-hidden'}>{label}</legend>
      <div className="pair-table">
        <div className="pair-head" aria-hidden="true">
          <span>Key</span>
          <span>Value</span>
          {secret && <span>Type</span>}
        </div>
        {pairs.map((pair, at) => (
          <div key={pair.id} className="pair">
            <TextField
              label={`Key ${at + 1}`}
              autoCapitalize="off"
              value={pair.key}
              onChange={(key) => set(pair.id, { key })}
              onPaste={secret?.onKeyPaste}
              error={errors[pair.id]}
              note={<KeyNote name={pair.key} />}
            />
            {secret ? (
              <>
                <SecretArea
                  key={String(secret.shown)}
                  label={`Value ${at + 1}`}
                  startShown={secret.shown}
                  isDocument={pair.isJson === true}
                  value={pair.value}
                  onChange={(value) => set(pair.id, { value })}
                  error={secret.valueErrors[pair.id]}
                />
                <SelectField
                  label={`Type ${at + 1}`}
                  title="JSON is for numbers, booleans, null, arrays and objects"
                  options={TYPES}
                  value={pair.isJson ? 'json' : 'text'}
                  onChange={(type) => set(pair.id, { isJson: type === 'json' })}
                />
              </>
            ) : (
              <TextField
                label={`Value ${at + 1}`}
                value={pair.value}
                onChange={(value) => set(pair.id, { value })}
              />
            )}
            <button
              type="button"
              className="button quiet icon-button"
              title="Remove"
              aria-label={`Remove row ${at + 1}`}
              onClick={() => changeRows(pairs.toSpliced(at, 1), at)}
            >
              <Trash2 />
            </button>
          </div>
        ))}
        <div className="pair-foot">
          <Button kind="quiet" onClick={() => changeRows(withNewPair(pairs), pairs.length)}>
            <Plus />
            Add a row
          </Button>
        </div>
      </div>
    </fieldset>
  );
}

function KeyNote({ name }: { readonly name: string }) {
  const edge = findOuterWhitespace(name);
  return edge && <p className="help">This key {edge.text}.</p>;
}

import { pgpKeyFromBytes } from '@holdfast/api/pgp-key';
import { messageOf } from '@holdfast/api/values';
import { useId, useState } from 'react';
import { TextArea } from './field.tsx';

/** An OpenPGP public key, pasted or from a file; `value` is the content of the text field. */
export function PgpKeyField({
  label,
  value,
  onChange,
  error,
}: {
  readonly label: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly error?: string | undefined;
}) {
  const id = useId();
  const [wrong, setWrong] = useState<string | undefined>();
  const load = async (file: File | undefined): Promise<void> => {
    if (file === undefined) return;
    try {
      onChange(pgpKeyFromBytes(new Uint8Array(await file.arrayBuffer())));
      setWrong(undefined);
    } catch (failure) {
      setWrong(messageOf(failure));
    }
  };
  return (
    <div className="stack tight">
      <TextArea
        label={label}
        value={value}
        onChange={onChange}
        error={wrong ?? error}
        help="Paste the public key (armored or base64), or choose its file."
      />
      <label htmlFor={id} className="file">
        <span>File with {label}</span>
        <input id={id} type="file" onChange={(event) => void load(event.target.files?.[0])} />
      </label>
    </div>
  );
}

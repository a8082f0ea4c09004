/** `seal "static"`, as OpenBao has it. */
import { createHash } from 'node:crypto';
import { pastedText, withoutBom } from '@holdfast/api/text';
import type { SealValues } from '../../config/seal-values.ts';
import type { SealType } from '../seal-types.ts';

export type StaticKey = { readonly id: string; readonly key: Buffer };

const KEY_BYTES = 32;

const SETTINGS = {
  current_key: { variables: ['BAO_STATIC_SEAL_CURRENT_KEY', 'VAULT_STATIC_SEAL_CURRENT_KEY'] },
  current_key_id: { variables: ['BAO_STATIC_SEAL_CURRENT_KEY_ID', 'VAULT_STATIC_SEAL_CURRENT_KEY_ID'] },
  previous_key: { variables: ['BAO_STATIC_SEAL_PREVIOUS_KEY', 'VAULT_STATIC_SEAL_PREVIOUS_KEY'] },
  previous_key_id: { variables: ['BAO_STATIC_SEAL_PREVIOUS_KEY_ID', 'VAULT_STATIC_SEAL_PREVIOUS_KEY_ID'] },
} as const;

type Name = keyof typeof SETTINGS;

export const STATIC: SealType<Name> = {
  settings: SETTINGS,
  read(values) {
    const current = readKey(values, 'current_key');
    const hasPrevious = (values.bytes('previous_key') ?? values.text('previous_key_id')) !== undefined;
    const previous = hasPrevious ? readKey(values, 'previous_key') : undefined;
    if (previous?.id === current.id && !previous.key.equals(current.key))
      values.problem('previous_key_id', 'must differ from "current_key_id", because the keys differ');
    return {
      facts: { 'Static KMS Key ID': current.id, 'Static KMS Previous Key ID': previous?.id },
      keyDigest: () => createHash('sha256').update(current.key).update(current.id).digest('hex'),
      open: async () => (await import('./client.ts')).staticKeys(current, previous),
    };
  },
};

function readKey(values: SealValues<Name>, name: 'current_key' | 'previous_key'): StaticKey {
  const written = values.bytes(name) ?? values.missing(name);
  const key = written && decodeKey(written);
  if (key === undefined) values.problem(name, `must be ${KEY_BYTES} bytes: raw, in hex or in base64`);
  return { id: values.required(`${name}_id`), key: key ?? Buffer.alloc(0) };
}

/** A raw key may begin or end with the bytes of white space, so it is never trimmed: only a line end after it is dropped. */
function decodeKey(written: Buffer): Buffer | undefined {
  if (/^(?:\r?\n)?$/.test(written.toString('latin1', KEY_BYTES)))
    return written.length < KEY_BYTES ? undefined : written.subarray(0, KEY_BYTES);
  const text = pastedText(withoutBom(written.toString()));
  if (/^[0-9a-f]{64}$/i.test(text)) return Buffer.from(text, 'hex');
  return /^[\w+/-]{43}=?$/.test(text) ? Buffer.from(text, 'base64') : undefined;
}

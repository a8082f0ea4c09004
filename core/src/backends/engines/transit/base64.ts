import type { Bytes } from '../../../base/bytes.ts';
import { illegalBase64, strictBase64 } from '../../../base/strict-base64.ts';
import { userError } from './failure.ts';

/** Decodes base64, and fails with Go's error message. */
export function base64Bytes(text: string): Bytes {
  const found = strictBase64(text);
  if (typeof found === 'number') throw userError(illegalBase64(found));
  return found;
}

/**
 * Errors as Vault's transit engine reports them. In a batch each item has its own message. For a single item the error is the
 * response: 400 for client errors, and 500 with the message in a list for what Vault considers its own.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { errorList, Refusal } from '../../../base/refusal.ts';
import { illegalBase64, strictBase64 } from '../../../base/strict-base64.ts';

export class ItemFailure extends Refusal {
  /** The message without the list around it. */
  readonly text: string;

  constructor(status: 400 | 500, text: string) {
    super(status, status === 400 ? text : errorList([text]));
    this.text = text;
  }
}

/** A client error: 400. */
export function userError(text: string): ItemFailure {
  return new ItemFailure(400, text);
}

/** An error for which Vault returns 500, although most of these are client errors too. */
export function internalError(text: string): ItemFailure {
  return new ItemFailure(500, text);
}

/** Decodes base64, and fails with Go's error message. */
export function base64Bytes(text: string): Bytes {
  const found = strictBase64(text);
  if (typeof found === 'number') throw userError(illegalBase64(found));
  return found;
}

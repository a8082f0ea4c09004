/**
 * Failures as Vault's transit engine tells them. In a batch each item has its own text; alone, a failure is the answer:
 * 400 for the caller's mistakes, and 500 with the text in a list for what Vault takes for its own.
 */
import { errorList, Refusal } from '../../../base/refusal.ts';

export class ItemFailure extends Refusal {
  /** The text without the list around it. */
  readonly text: string;

  constructor(status: 400 | 500, text: string) {
    super(status, status === 400 ? text : errorList([text]));
    this.text = text;
  }
}

/** The caller's mistake: 400. */
export function userError(text: string): ItemFailure {
  return new ItemFailure(400, text);
}

/** What Vault answers with 500, though mostly it is the caller's mistake too. */
export function internalError(text: string): ItemFailure {
  return new ItemFailure(500, text);
}

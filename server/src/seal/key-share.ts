/** Lets a client tell a key share from other input, by the rules of the server. */
import { Refusal } from '@holdfast/core/base/refusal';
import { checkShareLength, decodeShare } from '@holdfast/core/storage/seal/share-text';

/** Whether `text` is well-formed. Only a quorum shows whether a share is valid. */
export function isKeyShare(text: string): boolean {
  try {
    checkShareLength(decodeShare(text), '');
    return true;
  } catch (error) {
    if (error instanceof Refusal) return false;
    throw error;
  }
}

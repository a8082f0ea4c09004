/** Errors of engines that manage accounts in another system. */
import { messageOf } from '@holdfast/api/values';
import { errorList, Refusal, withoutErrorList } from '../../base/refusal.ts';

/** Builds the error that Vault returns when an engine's operation fails, with the same status and format. */
export function failure(reason: string): Refusal {
  return new Refusal(500, errorList([reason]));
}

/** Returns the bare message of any error. */
export function reasonOf(error: unknown): string {
  return withoutErrorList(messageOf(error));
}

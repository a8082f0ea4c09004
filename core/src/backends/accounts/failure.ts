/** Errors of engines that manage accounts in another system. */
import { messageOf } from '@holdfast/api/values';
import { errorList, Refusal, withoutErrorList } from '../../base/refusal.ts';

/** Vault answers with this status and form when an engine cannot do its work. */
export function failure(reason: string): Refusal {
  return new Refusal(500, errorList([reason]));
}

/** The bare text of any error. */
export function reasonOf(error: unknown): string {
  return withoutErrorList(messageOf(error));
}

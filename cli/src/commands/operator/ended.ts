import { mapOf, type TreeMap, textOf } from '../../output/tree.ts';

/** Explains to a late key holder why the server ended the last attempt of a key ceremony by itself. Empty when a user ended it. */
export function whyEnded(status: TreeMap): string {
  const reason = textOf(mapOf(status.get('last_attempt')).get('reason'));
  return reason === '' ? '' : `The last attempt ended when ${reason}. `;
}

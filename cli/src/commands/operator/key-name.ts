/** The name that prompts use for a key share. */
import type { TreeMap } from '../../output/tree.ts';

export type KeyName = { readonly title: string; readonly words: string };

export const UNSEAL_KEY: KeyName = { title: 'Unseal Key', words: 'unseal key' };
export const RECOVERY_KEY: KeyName = { title: 'Recovery Key', words: 'recovery key' };

/** Derives the name from the status of a key ceremony. */
export function keyNameOf(status: TreeMap): KeyName {
  return status.get('recovery_seal') === true ? RECOVERY_KEY : UNSEAL_KEY;
}

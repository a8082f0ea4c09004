/** Prompts for a key share, under the name that the seal gives it. */
import type { BaseCall } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { askHidden } from '../../input/hidden.ts';
import type { TreeMap } from '../../output/tree.ts';
import { wrap } from '../../output/wrap.ts';

export type KeyName = { readonly title: string; readonly words: string };

export const UNSEAL_KEY: KeyName = { title: 'Unseal Key', words: 'unseal key' };
export const RECOVERY_KEY: KeyName = { title: 'Recovery Key', words: 'recovery key' };

/** Derives the name from the status of a key ceremony. */
export function keyNameOf(status: TreeMap): KeyName {
  return status.get('recovery_seal') === true ? RECOVERY_KEY : UNSEAL_KEY;
}

/** Asks for a key share of a ceremony, below the line that shows its nonce. */
export async function askForKey(call: BaseCall, nonceLine: string, name: KeyName): Promise<string> {
  if (call.nonInteractive) {
    const text =
      'Refusing to read from stdin with -non-interactive specified; specify nonce via the -nonce flag';
    throw new Failure(1, wrap(text));
  }
  call.terminal.write(`${nonceLine}\n`);
  return askHidden(call.host, {
    text: `${name.title} (will be hidden): `,
    to: 'stdout',
    what: `the ${name.words}`,
    instead: 'If you want to pipe the value, pass "-" as the argument to read from stdin.',
  });
}

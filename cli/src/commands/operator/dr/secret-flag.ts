/** Flags whose value is a secret. "-" reads it from stdin, which keeps it out of the process list. */
import { pastedText } from '@holdfast/api/text';
import type { BaseCall } from '../../../command.ts';
import { askHidden } from '../../../input/hidden.ts';

/** The prompt options for a value that can also be piped as one line. */
const LINE = {
  to: 'stderr',
  what: 'a value',
  instead: 'Each value can be piped as one line.',
} as const;

export const DR_TOKEN_FLAG = {
  kind: 'string',
  usage:
    'DR operation token or batch token, for a DR secondary. "-" reads it from stdin. The default is your token.',
} as const;

/** Returns the flag's value, or for "-" prompts for `name` or reads it from stdin. */
export async function secretOf(call: Pick<BaseCall, 'host'>, flag: string, name: string): Promise<string> {
  if (flag !== '-') return pastedText(flag);
  return pastedText(await askHidden(call.host, { ...LINE, text: `${name} (will be hidden): ` }));
}

export type DrTokenCall = BaseCall & { readonly flags: { readonly 'dr-token': string } };

/** Returns the value of -dr-token; '' without the flag. */
export function drTokenOf(call: DrTokenCall): Promise<string> {
  return secretOf(call, call.flags['dr-token'], 'DR operation token');
}

/**
 * Reports whether `token` is a batch token. Of the tokens that a primary issues, only these authorize operations on a DR
 * secondary.
 */
export function isBatchToken(token: string): boolean {
  return /^(?:hv)?b\./.test(token);
}

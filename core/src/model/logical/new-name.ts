/** Vault limits the length of few names. So a limit applies to a new item, and never to one that exists or is being converted. */
import type { Context } from './context.ts';

/** Whether a new item's name exceeds `lengthMax`. `old` is what is stored under the name. */
export function isNewNameTooLong(
  { isConversion }: Pick<Context, 'isConversion'>,
  name: string,
  old: unknown,
  lengthMax: number,
): boolean {
  return name.length > lengthMax && old === undefined && !isConversion;
}

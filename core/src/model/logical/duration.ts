/** Throws Refusal 400 for a negative duration. The message is Vault's, because clients match it. */
import { badRequest } from '../../base/refusal.ts';

export function checkDuration(field: string, ms: number): void {
  if (ms >= 0) return;
  throw badRequest(
    `Field validation failed: error converting input for field "${field}": cannot provide negative value '${Math.trunc(ms / 1000)}'`,
  );
}

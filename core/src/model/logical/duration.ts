/** Durations of a request that Vault takes from 0 on. Clients look for the words of its refusal. */
import { badRequest } from '../../base/refusal.ts';

export function checkDuration(field: string, ms: number): void {
  if (ms >= 0) return;
  throw badRequest(
    `Field validation failed: error converting input for field "${field}": cannot provide negative value '${Math.trunc(ms / 1000)}'`,
  );
}

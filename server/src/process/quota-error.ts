/** Detects EDQUOT, for which Node.js has no name: its code and message say "unknown", and only the number identifies it. */
import { constants } from 'node:os';

export const QUOTA_EXCEEDED = 'disk quota exceeded';

/** Whether `error` or its cause is EDQUOT. */
export function isOverQuota(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ('errno' in error && error.errno === -constants.errno.EDQUOT) || isOverQuota(error.cause);
}

/** Node.js has no name for EDQUOT: code and message say "unknown", and only the number tells. */
import { constants } from 'node:os';

export const QUOTA_EXCEEDED = 'disk quota exceeded';

/** Also when that is the cause of `error`. */
export function isOverQuota(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ('errno' in error && error.errno === -constants.errno.EDQUOT) || isOverQuota(error.cause);
}

/**
 * Guards single-use credentials in the isolated copy of a cluster that a drill or restore test runs. A use there is not counted
 * in the original, where the credential would work once more.
 */
import type { Env } from './env.ts';
import { Refusal } from './refusal.ts';

/**
 * Throws Refusal 403 in an isolated copy, unless the copy created `what` itself. Without a creation time it counts as the
 * original's.
 */
export function refuseSingleUseInCopy({ copiedAt }: Env, what: string, creationTime = 0): void {
  if (copiedAt === undefined || creationTime >= copiedAt) return;
  throw new Refusal(
    403,
    `this server is an isolated copy: it does not accept ${what} of the real cluster, which would stay usable there`,
  );
}

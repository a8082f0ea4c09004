/** Warnings about what a restore does to the token that requests it, whose holder has further steps to take. */
import { Memory } from '../base/memory.ts';
import { Refusal } from '../base/refusal.ts';
import { callerOf } from '../model/logical/caller.ts';
import type { Caller } from '../model/logical/context.ts';
import { storedToken } from '../model/tokens/lookup.ts';
import type { BackupDeps } from './deps.ts';

const PUT_BACK = 'sys/replication/dr/put-back';
const NEXT = 'An administrator who can log in to the restored data must take the next steps';

export const TOKEN_REPLACED =
  'This restore replaces the keys of the server. Your token, and any on-call token, works afterwards only if the restored cluster has issued it.';

/**
 * The warnings of a dry run that restores this cluster's own backup. It reads no files, so it cannot know the policies of the
 * restore point.
 */
export function tokenForecast(caller: Caller | undefined, restoredTo: number): readonly string[] {
  if (caller === undefined || caller.token.creationTime <= restoredTo) return [];
  const { type, parent, policies } = caller.token;
  if (type !== 'batch')
    return [`Your token was created after the restore point, so the restore ends it. ${NEXT}.`];
  const needed = parent === '' ? 'policies' : 'parent token and its policies';
  return [
    `Your token was created after the restore point. It keeps working only if its ${needed} (${policies.join(', ')}) existed then.`,
  ];
}

/** The warnings after a restore in place. */
export async function tokenOutcome(
  { env, barrier }: BackupDeps,
  caller: Caller | undefined,
): Promise<readonly string[]> {
  if (caller === undefined) return [];
  const { tokenText } = caller;
  const restored = await barrier
    .read(async (tx) => {
      const entry = await storedToken(tx, { env, cipher: barrier.cipher }, tokenText);
      return entry && callerOf(tx, new Memory(), entry, tokenText, env);
    })
    .catch((error: unknown) => {
      // The restore has succeeded, whatever keeps this node from checking the token.
      return error instanceof Refusal && error.status === 403 ? undefined : caller;
    });
  if (restored === undefined) return [`The restore has ended your token. ${NEXT}.`];
  const mayPutBack = ({ acl }: Caller) =>
    acl.decide({ operation: 'read', path: PUT_BACK, body: {}, wrapTtlMs: undefined }).allowed;
  return mayPutBack(caller) && !mayPutBack(restored)
    ? [`The restored policies do not let your token put back the later writes. ${NEXT}.`]
    : [];
}

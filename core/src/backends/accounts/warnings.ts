/** Warnings about a password's rotation, returned to clients that read it. */

import { Refusal } from '../../base/refusal.ts';
import type { Context } from '../../model/logical/context.ts';
import { isWritable } from '../../model/mounts/layout.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { getPlan, type Task } from './agenda.ts';
import { isInDoubt, type Password, passwordPolicy } from './password.ts';

const ROTATING_ELSEWHERE =
  'A rotation of this password is due or in progress on the performance primary, so the account may already have a newer one.';

export async function rotationWarnings(view: ReadTx, task: Task): Promise<readonly string[]> {
  const error = (await getPlan(view, task))?.error;
  return error === undefined ? [] : [rotationWarning(error)];
}

export function rotationWarning(reason: string): string {
  return `The engine could not rotate or check this password, and keeps retrying: ${reason}`;
}

/**
 * Returns the warnings for a password read, or undefined if the reader must wait: a rotation is due (`leftMs`, the time until it,
 * has run out), or the external system may have another password than the stored one. A reader never waits for a system that is
 * known to be failing, or for another cluster.
 */
export async function warningsOfPassword(
  call: Pick<Context, 'tx' | 'view' | 'mount' | 'epochs'>,
  task: Task,
  password: Password,
  leftMs: number,
): Promise<readonly string[] | undefined> {
  const warnings = await rotationWarnings(call.view, task);
  if (!(await isWritable(call.tx, call.mount)))
    return leftMs <= 0 || password.pending !== undefined ? [...warnings, ROTATING_ELSEWHERE] : warnings;
  return warnings.length === 0 && (leftMs <= 0 || isInDoubt(call, password)) ? undefined : warnings;
}

/** Warns about a missing password policy. It is not an error, because Terraform may write the policy after the connection. */
export async function missingPolicyWarnings({
  tx,
  fields,
}: Pick<Context, 'tx'> & { readonly fields: { readonly password_policy: string | undefined } }): Promise<
  readonly string[]
> {
  if (!fields.password_policy) return [];
  try {
    await passwordPolicy(tx, fields.password_policy);
    return [];
  } catch (error) {
    if (!(error instanceof Refusal) || error.status !== 400) throw error;
    return [`New credentials and rotations of this connection will fail: ${error.message}`];
  }
}

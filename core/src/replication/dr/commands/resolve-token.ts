/** Resolves a DR activation token to a link: the addresses and credentials with which a secondary connects to its primary. */
import { isJwt } from '../../link/enroll/activation.ts';
import { isRejoinToken } from '../../link/enroll/rejoin-token.ts';
import { type Enrolment, resolveActivation } from '../../link/enroll/resolve.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';
import type { DrContext } from '../context.ts';
import { spentActivation } from '../keys/lost-rekey.ts';
import { type Link, PUBLIC_KEY_KEY } from '../rows.ts';

export const ENROLMENT: Enrolment = { mode: 'dr', mac: 'lineageMac', keyPairKey: PUBLIC_KEY_KEY };

/**
 * Returns the link and the replication set ID of an activation token. A JWT can be unwrapped only once. If an earlier command
 * unwrapped it and then stopped because the primary lacks a rekey, the stored result is returned instead.
 */
export async function resolveToken(
  dr: DrContext,
  options: ConnectOptions & { readonly token: string },
): Promise<{ readonly setId: string; readonly link: Link }> {
  const hasNewKeyPair = isJwt(options.token) || isRejoinToken(options.token);
  const spent = hasNewKeyPair ? await spentActivation(dr, options.token) : undefined;
  return spent ?? resolveActivation(dr.deps, ENROLMENT, options);
}

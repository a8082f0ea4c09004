/**
 * The request steps that reserve lease count quota for the leases that a request creates. A `Pass` is the state of one request. A
 * refusal ends the transaction, so nothing is stored.
 */

import { withoutTrailingSlashes } from '@holdfast/api/text';
import { assert } from '../../../base/assert.ts';
import { base62 } from '../../../base/ids.ts';
import { namespacePath, withNamespaceSuffix } from '../../../base/namespace.ts';
import { authLeaseId } from '../../../model/tokens/keys.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { RANDOM_LENGTH } from '../../../model/tokens/token-text.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { contextOf, type Pass } from '../matrix/pass.ts';
import { mayHaveQuotas } from './in-use.ts';
import type { NewLease } from './lease-quotas.ts';
import { roleOfToken } from './lease-source.ts';

/**
 * Reserves quota in advance, before an effect that cannot be rolled back: a call that creates an external secret, or a request
 * that is forwarded to the performance primary. `intent` is the lease that is stored before such a secret is created. An
 * uncounted lease needs free quota, but uses none.
 */
export function reserveAhead(pass: Pass): Promise<void> | undefined {
  const { intent, forwarding, request, target } = pass;
  const isLogin = forwarding !== undefined && target.declaration.access === 'login';
  const wraps = (intent ?? forwarding) !== undefined && Boolean(request.wrapTtlMs);
  if (intent === undefined && !isLogin && !wraps) return undefined;
  return reserve(pass, request.path, async () => {
    const later = () => placeholder(pass, namespacePath(request.namespace) + request.path);
    // Nobody is authenticated yet, so a login must not reserve quota that others need.
    const role = isLogin ? ((await target.route.roleOf?.(contextOf(pass))) ?? '') : undefined;
    return [
      ...(intent ? [{ id: intent.id, role: '' }] : []),
      ...(role === undefined ? [] : [{ id: later(), role, isUncounted: true }]),
      ...(wraps ? [{ id: later(), role: '', isUncounted: isLogin }] : []),
    ];
  });
}

/** Reserves quota, at the end of the transaction, for the tokens and the secret that it has created. */
export function reserveLeases(pass: Pass): Promise<void> | undefined {
  const { core, request, intent, leaseId, newTokens } = pass;
  const secret = intent === undefined && leaseId !== '';
  if (!secret && newTokens.length === 0) return undefined;
  // Root tokens are exempt, so that an operator can still get in when a quota is full.
  const tokens = newTokens.filter(({ policies }) => !policies.includes('root'));
  return reserve(pass, pass.response?.admitted?.path ?? request.path, async (tx) => {
    const leases: NewLease[] = secret ? [{ id: namespacePath(request.namespace) + leaseId, role: '' }] : [];
    // A batch token does not keep the internal data of its grant.
    const internal = pass.response?.grant?.internal;
    for (const token of tokens)
      leases.push(leaseOfToken(pass, token, await roleOfToken(tx, core.backends, { ...token, internal })));
    return leases;
  });
}

/** Releases the reservations when the request has ended. */
export function releaseLeases({ core, reserved }: Pass): void {
  if (reserved !== undefined) core.leaseQuotas.release(reserved);
}

async function reserve(
  pass: Pass,
  path: string,
  leasesOf: (tx: ReadTx) => Promise<readonly NewLease[]>,
): Promise<void> {
  const { core, tx, request } = pass;
  assert(tx !== undefined, 'leases are reserved in a transaction');
  // An activation token is wrapped, and a full quota must not keep a secondary from joining.
  if (request.path.startsWith('sys/replication/') || !(await mayHaveQuotas(tx, 'lease-count'))) return;
  const leases = await leasesOf(tx);
  await core.leaseQuotas.reserve(leases, pass.reserved ?? [], path);
  pass.reserved = leases;
}

function leaseOfToken(pass: Pass, token: TokenEntry, role: string): NewLease {
  return token.type === 'batch'
    ? { id: placeholder(pass, token.path), role, isUncounted: true }
    : { id: authLeaseId(token), role };
}

/** An ID that no stored lease has. `path` is relative to the root namespace. */
function placeholder({ core, request }: Pass, path: string): string {
  return withNamespaceSuffix(
    `${withoutTrailingSlashes(path)}/${base62(core.env.entropy, RANDOM_LENGTH)}`,
    request.namespace,
  );
}

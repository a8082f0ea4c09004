/** sys/leases/revoke-prefix and revoke-force, and their old paths. */
import {
  sysLeasesRevokeForce,
  sysLeasesRevokePrefix,
  sysRevokeForce,
  sysRevokePrefix,
} from '@holdfast/api/endpoints/sys-leases';
import { namespacePath, sameNamespace } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import { secretsBelow, secretsLeftBy } from '../../../model/leases/owned.ts';
import { servedChildAt, storedLeasePrefix } from '../../../model/leases/resolve-id.ts';
import { loggedCause, noteRevokeError, revokeLease } from '../../../model/leases/revoke.ts';
import { revokePrefix } from '../../../model/leases/revoke-prefix.ts';
import { REMOVED_BY_FORCE } from '../../../model/leases/secret-revoker.ts';
import { endedLease, nothingEndedWarning } from '../../../model/logical/ended.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { namespaceOwner } from '../../../model/tokens/owner.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type SystemContext, systemRoutes, tokenDeps, withSystemExternalCall } from '../../kernel/core.ts';
import { AWAITED_SECRETS_MAX, awaitedAmong, revokeAwaited } from './awaited.ts';
import { revocationRefusal } from './revoke.ts';

type Call = SystemContext & { readonly fields: { readonly prefix: string; readonly sync?: boolean } };

async function prepare({ core, tx, fields: { prefix: given, sync = true } }: Call, force: boolean) {
  if (given === '') throw badRequest('prefix must be specified');
  const prefix = await storedLeasePrefix(tx, given);
  const owner = namespaceOwner(tx);
  const secrets = sync
    ? [...(await secretsBelow(tx, owner, prefix, AWAITED_SECRETS_MAX)), ...(await leftBelow(tx, given))]
    : [];
  return { core, prefix, force, owner, secrets: awaitedAmong(secrets) };
}

/**
 * Returns the secrets that the mount issued before it was moved, and whose lease IDs would be below the prefix had they moved
 * with it.
 */
async function leftBelow(tx: ReadTx, given: string): Promise<readonly SecretLease[]> {
  const found = await findMount(tx, given.replace(/\/?$/, '/'));
  if (found === undefined) return [];
  return (await secretsLeftBy(tx, found.mount.uuid, AWAITED_SECRETS_MAX)).filter(
    ({ id, mountPath, namespace }) =>
      sameNamespace(namespace, tx.namespace) && id.startsWith(mountPath + found.rest),
  );
}

async function callEngines(
  revocation: Awaited<ReturnType<typeof prepare>>,
  external: ExternalContext,
): Promise<string> {
  const { core, prefix, force, owner } = revocation;
  await revokeAwaited(revocation, external, async (secret, failure) => {
    if (!force) {
      await external.writeAll(async (tx) => {
        await noteRevokeError(tx, secret.id, failure);
        await revokePrefix(tx, tokenDeps(core), prefix, { force, owner });
      });
      throw revocationRefusal(failure);
    }
    external.env.log
      .named('expiration')
      .write('error', REMOVED_BY_FORCE, { lease_id: secret.id, error: loggedCause(failure) });
    return 'remove the lease';
  });
  return prefix;
}

/**
 * Returns 204 if all are revoked, or 202 if the expiry job continues with them. `hasRevoked` means that the external call has
 * already revoked some.
 */
async function handle(
  { tx, core, fields, markEnded }: Call,
  prefix: string,
  force: boolean,
  hasRevoked: boolean,
): Promise<Response> {
  const { revoked, more } = await revokePrefix(tx, tokenDeps(core), prefix, {
    force,
    owner: namespaceOwner(tx),
  });
  await markEnded(endedLease(namespacePath(tx.namespace), 'prefix', fields.prefix));
  const left = await leftBelow(tx, fields.prefix);
  for (const { id } of left) await revokeLease(tx, tokenDeps(core), id, force);
  const continues = more || left.length > 0 || fields.sync === false;
  const child = await servedChildAt(tx, fields.prefix);
  const status = continues ? 202 : 204;
  if (child === undefined) {
    const isIdle = !hasRevoked && revoked === 0 && !more && left.length === 0;
    return isIdle ? { status, warnings: [nothingEndedWarning('lease')] } : { status };
  }
  const warning = `The leases of the namespace "${child.path}" were not revoked, only others that are stored below its path`;
  return { status, warnings: [warning] };
}

/**
 * Builds the handler that revokes all leases below a prefix. With `force`, a lease is removed even if its engine fails to revoke
 * it.
 */
function revokeBelow({ force }: { readonly force: boolean }) {
  return withSystemExternalCall({
    async tryLocal(call: Call) {
      const { secrets, prefix } = await prepare(call, force);
      return secrets.length > 0 ? undefined : handle(call, prefix, force, false);
    },
    prepare: (call: Call) => prepare(call, force),
    call: callEngines,
    handle: (call, prefix: string) => handle(call, prefix, force, true),
  });
}

export const revokePrefixRoutes = [
  ...systemRoutes([sysLeasesRevokeForce, sysRevokeForce], { update: revokeBelow({ force: true }) }),
  ...systemRoutes([sysLeasesRevokePrefix, sysRevokePrefix], { update: revokeBelow({ force: false }) }),
];

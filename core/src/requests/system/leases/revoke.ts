/** sys/leases/revoke, and its old path sys/revoke. */

import {
  sysLeasesRevoke,
  sysLeasesRevokeId,
  sysRevoke,
  sysRevokeId,
} from '@holdfast/api/endpoints/sys-leases';
import { namespacePath, relativeTo } from '../../../base/namespace.ts';
import { badRequest, type Refusal } from '../../../base/refusal.ts';
import { stopwatch } from '../../../base/stopwatch.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import { storedLease } from '../../../model/leases/lookup.ts';
import { ownsAnyBelow } from '../../../model/leases/owned.ts';
import { storedLeasePrefix } from '../../../model/leases/resolve-id.ts';
import {
  claimRevocation,
  dropLease,
  noteRevokeError,
  revokeErrorOf,
  revokeLease,
} from '../../../model/leases/revoke.ts';
import { endedLease, nothingEndedWarning } from '../../../model/logical/ended.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { namespaceOwner } from '../../../model/tokens/owner.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { EXTERNAL_CALL_MS_MAX } from '../../kernel/bulkheads/external-runner.ts';
import { revokeSecret } from '../../kernel/bulkheads/lease-runner.ts';
import { type SystemContext, systemRoutes, tokenDeps, withSystemExternalCall } from '../../kernel/core.ts';
import { type LeaseCall, leaseIdOf } from './lookup.ts';

type Call = SystemContext & LeaseCall & { readonly fields: { readonly sync: boolean } };

/** Returns the secret to revoke synchronously, if the request asks for that and the lease has one. */
async function prepare(call: Call) {
  const lease = await storedLease(call.tx, await leaseIdOf(call));
  return { core: call.core, secret: call.fields.sync && !lease?.unconfirmed ? lease : undefined };
}

async function callEngine(
  { core, secret }: Awaited<ReturnType<typeof prepare>>,
  external: ExternalContext,
): Promise<SecretLease | undefined> {
  if (secret === undefined) return undefined;
  await external.writeAll((tx) =>
    claimRevocation(tx, tokenDeps(core), secret.id, false, EXTERNAL_CALL_MS_MAX),
  );
  try {
    const revoked = stopwatch(core.env, 'vault.expire.revoke');
    await revokeSecret(core, secret);
    revoked();
  } catch (failure) {
    // The expiry job keeps retrying.
    await external.writeAll(async (tx) => {
      await noteRevokeError(tx, secret.id, failure);
      await revokeLease(tx, tokenDeps(core), secret.id);
    });
    throw revocationRefusal(failure);
  }
  return secret;
}

/** Returns the 400 for a secret that its engine failed to revoke. */
export function revocationRefusal(failure: unknown): Refusal {
  return badRequest(`failed to revoke lease: ${revokeErrorOf(failure)}`);
}

/** 204 when it is done, 202 when the expiry job does it next. As in Vault, an unknown lease is no error. */
async function handle(call: Call, revoked: SecretLease | undefined): Promise<Response> {
  const { tx, core, fields } = call;
  const id = await leaseIdOf(call);
  if (revoked !== undefined) {
    await dropLease(tx, id);
    return NO_CONTENT;
  }
  if ((await revokeLease(tx, tokenDeps(core), id)) === undefined) {
    await refusePrefix(tx, id);
    await call.markEnded(endedLease(namespacePath(tx.namespace), 'id', relativeTo(tx.namespace, id)));
    return { status: fields.sync ? 204 : 202, warnings: [nothingEndedWarning('lease')] };
  }
  return fields.sync ? NO_CONTENT : { status: 202 };
}

async function refusePrefix(tx: ReadTx, id: string): Promise<void> {
  const folder = await storedLeasePrefix(tx, relativeTo(tx.namespace, id).replace(/\/?$/, '/'));
  if (await ownsAnyBelow(tx, namespaceOwner(tx), folder))
    throw badRequest('nothing was revoked: this is a prefix of lease IDs; use sys/leases/revoke-prefix');
}

export const revokeRoutes = systemRoutes([sysLeasesRevoke, sysLeasesRevokeId, sysRevoke, sysRevokeId], {
  update: withSystemExternalCall({ prepare, call: callEngine, handle }),
});

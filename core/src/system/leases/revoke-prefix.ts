/** sys/leases/revoke-prefix and its old path. */

import { sysLeasesRevokePrefix, sysRevokePrefix } from '@holdfast/api/endpoints/sys-leases';
import { badRequest } from '../../base/refusal.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { tokenDeps } from '../../kernel/steps.ts';
import { storedLeasePath } from '../../leases/list.ts';
import { loggedCause, noteRevokeError } from '../../leases/revoke.ts';
import { revokePrefix } from '../../leases/revoke-prefix.ts';
import { REMOVED_BY_FORCE } from '../../leases/secret-revoker.ts';
import { reaching, type World } from '../../logical/reach.ts';
import { NO_CONTENT, type Response } from '../../logical/request.ts';
import { awaitedBelow, revokeAwaited } from './awaited.ts';
import { revocationRefusal } from './revoke.ts';

type Call = SystemContext & { readonly fields: { readonly prefix: string; readonly sync?: boolean } };

async function ask({ core, tx, fields: { prefix: given, sync = true } }: Call, force: boolean) {
  if (given === '') throw badRequest('prefix must be specified');
  const prefix = await storedLeasePath(tx, given);
  return { core, prefix, force, secrets: sync ? await awaitedBelow(tx, prefix) : [] };
}

function reach(order: Awaited<ReturnType<typeof ask>>, world: World): Promise<true> {
  const { core, prefix, force } = order;
  return revokeAwaited(order, world, async (secret, failure) => {
    if (!force) {
      await world.writeAll(async (tx) => {
        await noteRevokeError(tx, secret.id, failure);
        await revokePrefix(tx, tokenDeps(core), prefix, { force });
      });
      throw revocationRefusal(failure);
    }
    world.env.log
      .named('expiration')
      .write('error', REMOVED_BY_FORCE, { lease_id: secret.id, error: loggedCause(failure) });
    return 'remove the lease';
  });
}

/** 204 when all are revoked, 202 when the expiry job goes on with them. */
async function handle({ tx, core, fields }: Call, force: boolean): Promise<Response> {
  const { more } = await revokePrefix(tx, tokenDeps(core), await storedLeasePath(tx, fields.prefix), {
    force,
  });
  return more || fields.sync === false ? { status: 202 } : NO_CONTENT;
}

export function revokeBelow({ force }: { readonly force: boolean }) {
  // The kernel passes a SystemContext to every sys route.
  return reaching({
    async atOnce(context) {
      const { secrets } = await ask(context as Call, force);
      return secrets.length > 0 ? undefined : handle(context as Call, force);
    },
    ask: (context) => ask(context as Call, force),
    reach,
    handle: (context) => handle(context as Call, force),
  });
}

const update = revokeBelow({ force: false });

export const leasesRevokePrefixRoute = systemRoute(sysLeasesRevokePrefix, { update });
export const revokePrefixRoute = systemRoute(sysRevokePrefix, { update });

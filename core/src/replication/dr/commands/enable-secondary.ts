/**
 * The command that enables this cluster as a DR secondary and starts its initial sync (the bootstrap). The cluster keeps its own
 * data until it has all of the primary's data. A `link` holds the addresses and credentials for connecting to the primary. If the
 * primary's seal is `strict`, recovery keys cannot open the data, so this cluster needs an auto seal.
 */

import { wipe } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { rootKeyId } from '../../../storage/barrier/root-keys.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';
import { accepted, refuseConnection, requireActivationToken } from '../../skeleton/commands.ts';
import { hasAutoSeal, isStrict } from '../../skeleton/own-seal.ts';
import { rootKeyIdsOf } from '../../skeleton/root-key/entries.ts';
import { isRotationLost, LOST_ROTATION_WARNING } from '../../skeleton/root-key/lost-rotation.ts';
import { WARNING } from '../../skeleton/texts.ts';
import { compareHistories } from '../../sync/lineage.ts';
import type { DrContext } from '../context.ts';
import type { Dr } from '../dr.ts';
import { activationOf, checkSharesAt } from '../keys/lost-rekey.ts';
import type { ChangeRole } from '../plan.ts';
import { helloOf } from '../protocol/greeting.ts';
import { mustAllow } from '../role.ts';
import { type Link, PUBLIC_KEY_KEY } from '../rows.ts';
import { fetchPackage } from '../secondary/fetch-package.ts';
import { TEXT } from '../texts.ts';
import { replacedDataWarning } from './replaced-data.ts';
import { resolveToken } from './resolve-token.ts';

/** An activation token, and what it was resolved to. */
type Activated = { readonly token: string; readonly setId: string; readonly link: Link };

export function enableSecondary(dr: Dr, options: ConnectOptions): Promise<Response> {
  return dr.roles.command(async (change) => {
    mustAllow(dr.state.role(), 'enable-secondary');
    const token = await requireActivationToken(dr.deps, options, dr.state.signal());
    const resolved = await resolveToken(dr, { ...options, token });
    return beginBootstrap(dr, change, 'enable-secondary', { ...resolved, token });
  });
}

/**
 * Fetches the primary's root key, then commits the start of the initial sync. On failure it throws Refusal 400 and changes
 * nothing.
 */
export async function beginBootstrap(
  dr: DrContext,
  change: ChangeRole,
  transition: 'enable-secondary' | 'join-other-set',
  activated: Activated,
): Promise<Response> {
  const { setId } = activated;
  const { link, rootKey, history, strict } = await fetchChecked(dr, activated).catch(refuseConnection);
  const { seal } = dr.deps;
  if (strict && !hasAutoSeal(seal)) {
    wipe(rootKey);
    throw badRequest(TEXT.strictNeedsAutoSeal);
  }
  const keys = hasAutoSeal(seal) ? TEXT.recoveryKeysReplaced : undefined;
  const strictness = isStrict(seal) && !strict ? TEXT.strictnessLost : undefined;
  const isKeyRetired = isRotationLost(
    [rootKeyId(dr.deps.env.crypto, rootKey)],
    rootKeyIdsOf(dr.deps.barrier),
  );
  const replaced = await replacedDataWarning(dr, history);
  await change({
    transition,
    reason: 'enabled as DR secondary',
    rootKey,
    commit: (setRole) =>
      dr.deps.barrier.transact(async (tx) => {
        tx.delete(PUBLIC_KEY_KEY);
        setRole(tx, { mode: 'bootstrapping', setId, link });
      }),
    undo: () => wipe(rootKey),
  });
  dr.log.write('info', 'this cluster is becoming a secondary', { set: setId, secondary: link.secondaryId });
  return accepted(
    WARNING.enableSecondary,
    replaced,
    keys,
    strictness,
    isKeyRetired ? LOST_ROTATION_WARNING : undefined,
  );
}

/** Fetches the primary's root key and history. Refuses if following this primary would undo a rekey (R35). */
async function fetchChecked(dr: DrContext, { token, setId, link }: Activated) {
  const { env, network, barrier } = dr.deps;
  const { ledger } = barrier;
  const identity = dr.self.identity(setId);
  const fetched = await fetchPackage(env, network, identity, link, ledger, dr.state.signal());
  // A cluster that shares no history with the primary always gives up its key shares here, and the response says so.
  if (compareHistories({ epochs: ledger.epochs(), head: ledger.head() }, fetched.history).shared === 0)
    return fetched;
  try {
    const hello = {
      ...helloOf(env, identity, link.secondaryId, 'bootstrap', ledger),
      rootKeyIds: rootKeyIdsOf(barrier),
    };
    await checkSharesAt(dr, fetched.link, hello, activationOf(dr, setId, token));
    return fetched;
  } catch (error) {
    wipe(fetched.rootKey);
    throw error;
  }
}

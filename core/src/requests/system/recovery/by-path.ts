/**
 * Vault's way to recover one item from a loaded snapshot: a write to the item's own path with `recover_snapshot_id`. The pipeline
 * has already authorized the source and the destination path. `prepare` finds the item (`recovery`), the external call reads the
 * writes made since the snapshot (`later`) and checks the caller's rights, and `handle` stores the item. `past` refers to the
 * snapshot, and `now` to the live data.
 */

import { plainSecrets } from '../../../backends/engines/kv/recovery.ts';
import { assert } from '../../../base/assert.ts';
import { relativeTo } from '../../../base/namespace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { WritesSinceSnapshot } from '../../../model/logical/recovery.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { snapshotUseOf } from '../../../model/logical/snapshot-use.ts';
import { type MountEntry, pathInNamespace } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { cubbyholePrefix, tokenKey } from '../../../model/tokens/keys.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { SystemContext } from '../../kernel/core.ts';
import { counterpart, tenantOf } from '../../kernel/snapshots/counterparts.ts';
import { type Comparison, comparisonOf } from './comparison.ts';
import {
  enableSnapshotFeatures,
  type ItemRecovery,
  isFolderName,
  itemAt,
  itemRecovery,
  notInSnapshot,
  planItem,
  recoveryContextFor,
  remarksOf,
} from './item.ts';
import { checkItemRights } from './item-rights.ts';
import { jobOwnerOf } from './jobs.ts';
import { LaterWrites } from './later-writes.ts';
import { Permits } from './permits.ts';
import { admitLaterWrites } from './provenance.ts';
import { checkedPath, inSameMount } from './selection.ts';
import { settingAt } from './settings.ts';

type Found = { readonly id: string; readonly recovery: ItemRecovery; readonly later: WritesSinceSnapshot };

async function prepare(call: SystemContext) {
  const { core, request, tx } = call;
  const use = snapshotUseOf(request);
  assert(use?.kind === 'recover', 'only a recovery gets here');
  const { caller } = jobOwnerOf(call);
  const source = checkedPath('path', use.sourcePath ?? request.path);
  const recovery = await core.backups.loaded.use(use.id, async (snapshot) => {
    const comparison = { ...comparisonOf(core, snapshot), live: inNamespace(tx, undefined) };
    const now = (await findMount(tx, request.path))?.mount;
    const tenant = await tenantOf(comparison, tx.namespace);
    const past = now && tenant && (await counterpart(comparison.past, tenant.past, now));
    if (now === undefined || past === undefined) throw notInSnapshot();
    const below = request.path.slice(pathInNamespace(now).length);
    const isSetting = source === request.path && now.type !== 'cubbyhole' && !itemAt(core, now, below);
    const setting = isSetting && (await settingAt(comparison, { past, now }, below));
    if (setting) return setting;
    const [from, to] = [
      await itemPath(comparison, now, source),
      await itemPath(comparison, now, request.path),
    ];
    if (now.type !== 'cubbyhole') return itemRecovery(core, { past, now }, from, to);
    if (caller.token.type === 'batch' || caller.token.id === '')
      throw badRequest("cubbyhole operations are only supported by 'service' type tokens");
    // A root token may choose the ID of an earlier token.
    const earlier = await getJson<TokenEntry>(comparison.past, tokenKey(caller.token.id));
    if (earlier?.accessor !== caller.token.accessor) throw notInSnapshot();
    return { mounts: { past, now }, rule: plainSecrets(cubbyholePrefix(caller.token.id)), from, to };
  });
  if (isFolderName(recovery.from) || isFolderName(recovery.to))
    throw badRequest('a folder is recovered with sys/recovery/recover');
  return { core, id: use.id, recovery, caller, request };
}

/**
 * Returns the item's path below the mount. A versioned secret must be named by its `data/` path, so that the right to read its
 * metadata cannot be used to copy its data.
 */
async function itemPath(comparison: Comparison, mount: MountEntry, path: string): Promise<string> {
  const below = await inSameMount(comparison, mount, path);
  if (mount.type === 'kv' && pathInNamespace(mount) + below !== path)
    throw badRequest('a versioned secret is recovered at its path below data/');
  return below;
}

function handle(call: SystemContext, { id, recovery, later }: Found): Promise<Response> {
  const { core, tx } = call;
  return core.backups.loaded.use(id, async (snapshot) => {
    const warnings = new Set<string>();
    const run = {
      ...comparisonOf(core, snapshot),
      caller: jobOwnerOf(call).caller,
      note: (_path: string, text: string) => warnings.add(text),
    };
    const plan = await planItem(await recoveryContextFor(run, tx, recovery.mounts, later), recovery);
    const remarks = remarksOf(recovery, plan).map(({ path, effect, reason }) => ({
      effect,
      text: `${relativeTo(tx.namespace, path)}: ${reason}`,
    }));
    // This response has no way to say that a recovery is incomplete.
    const missing = remarks.find(({ effect }) => effect === 'unrecoverable');
    if (missing)
      throw badRequest(`nothing was recovered: ${missing.text} Use sys/recovery/recover for the rest.`);
    if (!plan.isSame) {
      await enableSnapshotFeatures(run, tx, recovery.mounts.past);
      await plan.apply();
    }
    return warnedWith200(
      [...warnings],
      remarks.map(({ text }) => text),
    );
  });
}

export const recoverPath: NonNullable<Route['recoverPath']> = withExternalCall({
  // The kernel passes a SystemContext to this handler.
  prepare: (context) => prepare(context as SystemContext),
  call: ({ core, id, recovery, caller, request }, { signal }) =>
    core.backups.loaded.use(id, async (snapshot): Promise<Found> => {
      const { past, now } = recovery.mounts;
      const run = { ...comparisonOf(core, snapshot, signal), caller, request, note: () => undefined };
      const history = new LaterWrites(run, [past]);
      const later = await history.of(recovery.rule.needsLater && past, now);
      const planIn = async (tx: Tx) =>
        planItem(await recoveryContextFor(run, tx, recovery.mounts, later), recovery);
      await checkItemRights(run, new Permits(core, caller), recovery, planIn);
      const below = recovery.rule.folder + recovery.from;
      await admitLaterWrites({ ...run, history }, recovery.mounts, later, { below, planIn });
      return { id, recovery, later };
    }),
  handle: (context, found: Found) => handle(context as SystemContext, found),
});

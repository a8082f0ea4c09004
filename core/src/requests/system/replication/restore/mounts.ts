/**
 * Applies the restore rules of the backends (model/logical/restore.ts) to each restored mount, and keeps the later mounts that
 * hold keys.
 *
 * The rules get the history since the restore point. Unlike the live data, it has what was revoked in a mount that was then
 * disabled, and it tells a deletion from the effect of an earlier restore. Where it is incomplete, each difference from the live
 * data counts as one later write, which errs on the side of revoking.
 */

import { type Namespace, namespacePath } from '../../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { familyOf, type KeyFamily } from '../../../../model/logical/key-table.ts';
import type { LaterWrite, MountRecoveryContext } from '../../../../model/logical/recovery.ts';
import { type RestoreContext, restoreContext } from '../../../../model/logical/restore.ts';
import { cancelDeletion } from '../../../../model/mounts/deletions.ts';
import { checkFree } from '../../../../model/mounts/lifecycle.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { MOUNT_TABLES } from '../../../../model/mounts/part-search.ts';
import { mountByUuid, storeMount } from '../../../../model/mounts/table.ts';
import { eachMountInCluster, identityMountsInUse } from '../../../../model/mounts/walk.ts';
import { childNamespace, descend, nameOf } from '../../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Store, Tx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { createNamespace } from '../../namespaces/create.ts';
import { ownerFor, viewFor } from '../../recovery/comparison.ts';
import { recoveryOf } from '../../recovery/item.ts';
import { locateKey, trackingKeyOf } from '../../recovery/later-writes.ts';
import { keyTableOf } from '../../storage-keys.ts';
import { PutBackRules } from '../put-back/rules.ts';
import { type Restoring, writeEach } from './restoring.ts';

/** A restored mount, and the mount of the live data whose writes it gets. */
type Pair = {
  readonly past: MountEntry;
  readonly now: MountEntry | undefined;
  /** The keys of the mount at which the restored and the live data differ. */
  readonly differing: ReadonlySet<string>;
};

type Writes = ReadonlyMap<string, readonly LaterWrite[]>;

const STRANDED = 'They are in the stranded set: see "holdfast operator dr put-back".';
const OF_PLUGIN =
  'keeps its last state, because any write of its plugin may be a revocation. To read its earlier data, restore on a spare server.';
export const HISTORY_UNREAD =
  'A part of the history since the restore point is unknown. Repeat the revocations in the mounts that this restore has brought back.';
const allowed = async () => true;
/** A restore is not limited by the caller's policies. */
const RIGHTS = { maySee: allowed, mayWrite: allowed, mayRecover: allowed, isForbidden: async () => false };

/** The mounts of all namespaces in which a restore may keep something. */
export async function mountsWithRules(core: Core, tx: ReadTx, pace: Pace): Promise<readonly MountEntry[]> {
  const mounts = new Map<string, MountEntry>();
  const store: Pick<Store, 'read'> = { read: (work) => work(tx) };
  for (const source of [
    ...MOUNT_TABLES.map((table) => eachMountInCluster(store, pace, table)),
    identityMountsInUse(store),
  ]) {
    for await (const mount of source) {
      if (keyTableOf(core.backends, mount)?.families.some(({ restore }) => restore))
        mounts.set(trackingKeyOf(mount), mount);
    }
  }
  return [...mounts.values()];
}

/** Returns whether a revocation or a replaced credential was kept. */
export async function keepInMounts(restoring: Restoring, restored: readonly MountEntry[]): Promise<boolean> {
  const { core, live, pace, warn } = restoring;
  const differing = new Map<string, Set<string>>();
  for (const key of restoring.differing) {
    const { owner, below } = locateKey(key);
    differing.getOrInsertComputed(owner, () => new Set()).add(below);
    await pace();
  }
  const keysOf = (mount: MountEntry) => differing.get(trackingKeyOf(mount)) ?? new Set<string>();
  const later = new Map((await mountsWithRules(core, live, pace)).map((one) => [trackingKeyOf(one), one]));
  let hasRevoked = false;
  for (const past of restored) {
    const now = later.get(trackingKeyOf(past)) ?? (await mountByUuid(live, past, past.uuid));
    const pair = { past, now, differing: keysOf(past) };
    later.delete(trackingKeyOf(past));
    const writes = restoring.history?.writesTo(past) ?? (await netWrites(restoring, pair));
    await keepKeys(restoring, pair, writes);
    if (!restoring.revives) {
      const isKept = await applyRules(restoring, pair, writes, (family) => !family.holdsKeys);
      if (isKept && past.plugin) warn(`${mountRequestPath(past)} ${OF_PLUGIN}`);
      if (now === undefined && restoring.history === undefined) warn(HISTORY_UNREAD);
      hasRevoked ||= isKept;
    }
  }
  for (const now of later.values()) {
    const path = mountRequestPath(now);
    if (now.plugin) warn(`The later mount ${path} is gone, with any keys of its plugin. ${STRANDED}`);
    if (!holdsKeys(core, now, keysOf(now))) continue;
    const namesake = restored.find((one) => one.type === 'transit' && mountRequestPath(one) === path);
    // A transit key can hold the versions of another key of its name, so the later mount's ciphertexts decrypt at their path.
    const pair = namesake && now.type === 'transit' && { past: namesake, now, differing: keysOf(now) };
    if (pair) await keepKeys(restoring, pair, await netWrites(restoring, pair));
    else await keepMount(restoring, now, [...keysOf(now)]).catch(warnOfKeys(restoring, path));
  }
  return hasRevoked;
}

async function keepKeys(restoring: Restoring, pair: Pair, writes: Writes): Promise<void> {
  const { past, now, differing } = pair;
  const isAtHome = now === undefined || namespacePath(now.namespace) === namespacePath(past.namespace);
  if (isAtHome && !restoring.history?.hasLeft(past, now))
    await applyRules(restoring, pair, writes, ({ holdsKeys }) => holdsKeys);
  else if (now !== undefined && holdsKeys(restoring.core, now, differing))
    restoring.warn(
      `The later keys of ${mountRequestPath(now)} may be another tenant's, so ${mountRequestPath(past)} lacks them. ${STRANDED}`,
    );
}

/** A key that has no place in the restored data does not prevent the restore: its stranded set cannot be dropped. */
function warnOfKeys({ warn }: Restoring, path: string): (error: unknown) => void {
  return (error) => {
    if (!(error instanceof Refusal)) throw error;
    warn(`Later keys of ${path} could not be kept: ${error.message}. ${STRANDED}`);
  };
}

/** Whether some of `keys` hold keys that clients encrypt or sign with. */
function holdsKeys(core: Core, mount: MountEntry, keys: ReadonlySet<string>): boolean {
  const table = keyTableOf(core.backends, mount);
  return (
    recoveryOf(core, mount)
      ?.items(mount)
      .some(({ isKey }) => isKey) === true && keys.values().some((key) => familyOf(table, key)?.holdsKeys)
  );
}

/** Whether the storage of a mount has a local part that needs a view of its own. */
function viewsOf(core: Core, mount: MountEntry): readonly boolean[] {
  const hasOneView =
    mount.local || ownerFor(core, mount).prefix === '' || keyTableOf(core.backends, mount)?.localPaths;
  return hasOneView ? [false] : [false, true];
}

async function netWrites({ core, live, past, pace }: Restoring, pair: Pair): Promise<Writes> {
  const writes = new Map<string, readonly LaterWrite[]>();
  if (pair.now === undefined) return writes;
  const table = keyTableOf(core.backends, pair.past);
  for (const isLocal of viewsOf(core, pair.past)) {
    const [then, here] = [
      await viewFor(core, past, pair.past, isLocal),
      await viewFor(core, live, pair.now, isLocal),
    ];
    for (const key of pair.differing) {
      const family = familyOf(table, key);
      if (!family?.restore && (family?.class === 'data' || !family?.recover)) continue;
      const value = await here.get(key);
      if ((value ?? (await then.get(key))) !== undefined) writes.set(key, [{ index: 0, value }]);
      await pace();
    }
  }
  return writes;
}

/** Runs the chosen families' rules on each key that was written later. Returns whether they have changed anything. */
async function applyRules(
  restoring: Restoring,
  pair: Pair,
  writes: Writes,
  isChosen: (family: KeyFamily) => boolean,
): Promise<boolean> {
  const { core } = restoring;
  const table = keyTableOf(core.backends, pair.past);
  const lost = restoring.lostRevocations?.(pair.past)?.keys() ?? [];
  const ruled = [...new Set([...writes.keys(), ...lost, ...pair.differing])].sort().flatMap((key) => {
    const family = familyOf(table, key);
    return family?.restore && isChosen(family) ? [{ key, family, restore: family.restore }] : [];
  });
  const rules = new PutBackRules(restoring.staged);
  const path = mountRequestPath(pair.past);
  let hasWritten = false;
  for (const isLocal of viewsOf(core, pair.past)) {
    const isWritten = await writeEach(restoring, ruled, async (tx, { key, family, restore }) => {
      const at = await contextOf(restoring, tx, { ...pair, writes, rules, isLocal });
      const value = await at.view.get(key);
      if (isLocal && value === undefined) return;
      try {
        await restore(at, key, value);
      } catch (error) {
        if (family.holdsKeys || !(error instanceof Refusal)) return warnOfKeys(restoring, path)(error);
        throw badRequest(`${path}: ${error.message}`);
      }
    });
    hasWritten ||= isWritten;
  }
  return hasWritten;
}

async function contextOf(
  { core, live, revives, history, lostRevocations }: Restoring,
  tx: Tx,
  source: Pair & { readonly writes: Writes; readonly rules: PutBackRules; readonly isLocal: boolean },
): Promise<RestoreContext> {
  const { past: mount, now, writes, rules, isLocal } = source;
  const view = await viewFor(core, tx, mount, isLocal);
  const at: MountRecoveryContext = {
    env: core.env,
    tx: inNamespace(tx, mount.namespace),
    view,
    mount,
    past: { view, mount, time: core.env.clock.now() },
    later: { isKnown: true, writes, elsewhere: lostRevocations?.(mount) ?? new Map(), notes: [] },
    revives,
    caller: undefined,
    sharesCredentials: core.config.sharesCredentials,
    isCopy: false,
    isGrantedByRoot: allowed,
    isPlanned: () => false,
    rights: RIGHTS,
    note() {},
  };
  const inLive = now && { tx: live, view: await viewFor(core, live, now, isLocal) };
  const isDisplaced = now
    ? namespacePath(now.namespace) !== namespacePath(mount.namespace)
    : history?.hasMoved(mount) === true;
  return { ...restoreContext(at, rules.of(ownerFor(core, mount)), inLive), isDisplaced };
}

/** Copies a mount that was enabled after the restore point, as it is now. `keys` are all its keys. */
async function keepMount(restoring: Restoring, mount: MountEntry, keys: readonly string[]): Promise<void> {
  const { core, staged, live, warn } = restoring;
  await staged.store.transact(async (tx) => {
    await keepNamespace(restoring, tx, mount.namespace);
    await checkFree(
      inNamespace(tx, mount.namespace),
      mount,
      mount.path,
      (used) => `the path ${used} is in use`,
    );
    // A recovery may have been filling it at the restore point.
    cancelDeletion(tx, mount);
    await storeMount(tx, mount, paceOf(staged.env));
  });
  const from = await viewFor(core, live, mount);
  await writeEach(restoring, keys, async (tx, key) => {
    const value = await from.get(key);
    if (value !== undefined) (await viewFor(core, tx, mount)).put(key, value);
  });
  warn(
    `The mount ${mountRequestPath(mount)} was enabled after the restore point, and stays because it holds keys.`,
  );
}

/** Creates a later namespace and its ancestors, without their policies, identities and other mounts. */
async function keepNamespace(
  { staged, live }: Restoring,
  tx: Tx,
  namespace: Namespace | undefined,
): Promise<void> {
  let parent: Namespace | undefined;
  for (const entry of (await descend(live, undefined, namespacePath(namespace))).chain) {
    const restored = await childNamespace(tx, parent, nameOf(entry));
    if (restored === undefined) await createNamespace(inNamespace(tx, parent), staged, entry);
    else if (restored.id !== entry.id) throw badRequest(`another namespace has the path ${entry.path}`);
    parent = entry;
  }
}

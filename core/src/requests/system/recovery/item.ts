/**
 * Recovers one item of an existing mount from a snapshot, in one transaction, by the recovery rule of its backend. A `Pair` holds
 * the mount as it is in the snapshot (`past`) and in the live data (`now`). `later` has the writes since the snapshot, so that a
 * rule can keep later revocations and rotations. A plan's `here` is the item's live value. A remark is a line of the report:
 * `regains` for access that works again, `kept` for something that stays as it is now.
 */

import { toBase64 } from '../../../base/bytes.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type {
  Recoverable,
  Recovery,
  RecoveryContext,
  RecoveryPlan,
  Remark,
  WritesSinceSnapshot,
} from '../../../model/logical/recovery.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath, pathInNamespace } from '../../../model/mounts/mount.ts';
import { backendOf, mountAt } from '../../../model/mounts/table.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import type { Core } from '../../kernel/core.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { policyPathOf } from '../capabilities-on.ts';
import { type Comparison, rolledBack, viewFor } from './comparison.ts';
import { identityItems } from './identity-items.ts';
import { checkItemRights } from './item-rights.ts';
import { IS_SET_BACK, RESTRICTING_KINDS, RETURNS } from './later-changes.ts';
import { WAL_IS_INCOMPLETE } from './later-writes.ts';
import { type Permit, Permits } from './permits.ts';
import { admitLaterWrites } from './provenance.ts';
import { systemRecovery } from './system-items.ts';
import type { Outcome, RecoveryRun, Task } from './task.ts';

/** An item's recovery rule, and its name below the rule's folder. */
export type Item = { readonly rule: Recoverable; readonly name: string };

/** The item to recover, by its rule, its name in the snapshot (`from`) and its name in the live data (`to`). */
export type ItemRecovery = {
  readonly mounts: Pair<MountEntry>;
  readonly rule: Recoverable;
  readonly from: string;
  readonly to: string;
};

/** The reason reported for an item that `missing_only` skips. */
export const EXISTS =
  'It exists, and keeps its later changes. To set it back, name its path, or add -overwrite.';

/** Returns the recovery rules of a mount's backend, or undefined if it has none. */
export function recoveryOf(core: Core, mount: MountEntry): Recovery | undefined {
  if (mount.type === 'system') return systemRecovery(core);
  const own = backendAt(core.backends, mount)?.recovery;
  return own && mount.type === 'identity'
    ? { ...own, items: () => [...identityItems(core), ...own.items(mount)] }
    : own;
}

/** Normalizes a path below `mount` as its rules expect it: aliases are resolved, and the letter case is the stored one. */
export async function canonicalPath(
  { core, live }: Comparison,
  mount: MountEntry,
  given: string,
): Promise<string> {
  const path = recoveryOf(core, mount)?.canonical?.(mount, given) ?? given;
  if (path === '' || path.endsWith('/')) return path;
  const base = pathInNamespace(mount);
  return (await policyPathOf({ core, tx: inNamespace(live, mount.namespace) }, base + path)).path.slice(
    base.length,
  );
}

/** The item or folder at a canonical path. */
export function itemAt(core: Core, mount: MountEntry, path: string): Item | undefined {
  const rule = recoveryOf(core, mount)
    ?.items(mount)
    .find(({ folder }) => path.startsWith(folder));
  return rule && { rule, name: path.slice(rule.folder.length) };
}

/** Builds the recovery of an item. Throws Refusal 400 unless both canonical paths name recoverable items of the same kind. */
export function itemRecovery(core: Core, mounts: Pair<MountEntry>, path: string, to: string): ItemRecovery {
  const [source, target] = [itemAt(core, mounts.now, path), itemAt(core, mounts.now, to)];
  if (source === undefined) {
    const folders = recoveryOf(core, mounts.now)
      ?.items(mounts.now)
      .map(({ folder }) => folder);
    throw badRequest(
      `this path cannot be recovered${folders ? `: the mount recovers its settings and what is below ${folders.join(', ')}` : ''}`,
    );
  }
  if (target?.rule.folder !== source.rule.folder || isFolderName(source.name) !== isFolderName(target.name))
    throw badRequest('the new name must be a path of the same kind in the same mount');
  return { mounts, rule: source.rule, from: source.name, to: target.name };
}

export function isFolderName(name: string): boolean {
  return name === '' || name.endsWith('/');
}

/** Builds the context in which recovery rules see a mount in `tx`. */
export async function recoveryContextFor(
  {
    core,
    past,
    snapshot,
    note,
    caller,
    planned,
    revives = false,
  }: Comparison & Pick<RecoveryRun, 'note' | 'caller'> & Partial<Pick<RecoveryRun, 'planned' | 'revives'>>,
  tx: Tx,
  mounts: Pair<MountEntry>,
  later: WritesSinceSnapshot,
  isLocal = false,
): Promise<RecoveryContext> {
  const mount = mounts.now;
  const permits = new Permits(core, caller);
  const at = (below: string) => ({ namespace: mount.namespace, path: pathInNamespace(mount) + below });
  for (const text of later.notes) note(mountRequestPath(mount), text);
  return {
    env: core.env,
    tx: inNamespace(tx, mount.namespace),
    view: await viewFor(core, tx, mount, isLocal),
    mount,
    caller,
    sharesCredentials: core.config.sharesCredentials,
    isGrantedByRoot: (item) => permits.areGrantedBy(undefined, { namespace: mount.namespace, mount, item }),
    past: { view: await viewFor(core, past, mounts.past, isLocal), mount: mounts.past, time: snapshot.time },
    later,
    revives,
    isPlanned: (path) => planned?.has(mountRequestPath(mount) + path) === true,
    rights: {
      mayWrite: (path) => permits.mayWrite(at(path)),
      maySee: (path) => permits.maySee(at(path)),
      isForbidden: (path) => permits.forbids(at(path), []),
      mayRecover: async (path) =>
        (await permits.allow([{ ...at(path), needs: ['recover'] }])) &&
        !(await permits.forbids(at(path), [])),
    },
    note(text) {
      if (!later.isKnown) note(mountRequestPath(mount), WAL_IS_INCOMPLETE);
      note(mountRequestPath(mount), text);
    },
  };
}

/** Sets the flag `plugins` if the recovered data may need it. After a restore or a failover, only the snapshot may have it. */
export async function enableSnapshotFeatures(
  { core, past }: Comparison,
  tx: Tx,
  mount: MountEntry,
): Promise<void> {
  if (mount.plugin || (mount.type === 'database' && (await past.get(featureKey('plugins')))))
    await core.replication.versionGate.use(tx, 'plugins');
}

export function notInSnapshot(): Refusal {
  return new Refusal(
    404,
    'the snapshot has nothing at this path: check the path, or choose a time at which it existed',
  );
}

/** Plans the recovery of an item. Throws Refusal 409 if the path no longer leads to the mount that was authorized. */
export async function planItem(at: RecoveryContext, { rule, from, to }: ItemRecovery): Promise<RecoveryPlan> {
  const { tx, mount } = at;
  const present = await mountAt(tx, mount.table, mount.path);
  if (present?.uuid !== mount.uuid || backendOf(present) !== backendOf(mount))
    throw new Refusal(409, 'the mount was disabled, moved or upgraded during the recovery');
  const plan = await rule.plan(at, from, to);
  if (plan === undefined) throw notInSnapshot();
  return plan;
}

/**
 * Returns the remarks on an item for the report. Any recovered item, except a secret or a restriction, grants again what it
 * granted in the snapshot.
 */
export function remarksOf(
  { mounts, rule, from, to }: ItemRecovery,
  plan: RecoveryPlan,
): readonly Required<Remark>[] {
  const { here, isSame, remarks = [] } = plan;
  const isSilent =
    isSame ||
    rule.kind === 'secret' ||
    (here === undefined && RESTRICTING_KINDS.includes(rule.kind)) ||
    remarks.some(({ effect, path }) => effect === 'regains' && path === undefined);
  const reason =
    from !== to ? 'The copy allows what its original allowed in the snapshot.' : here ? IS_SET_BACK : RETURNS;
  const all: readonly Remark[] = isSilent ? remarks : [{ effect: 'regains', reason }, ...remarks];
  return all.map(({ path = rule.folder + to, kind = rule.kind, ...rest }) => ({
    ...rest,
    kind,
    path: mountRequestPath(mounts.now) + path,
  }));
}

/**
 * Creates the task for one item. With `isDifferent` the item is known to differ from the snapshot, so it is reported even if
 * there is nothing to write.
 */
export function itemTask(recovery: ItemRecovery, isDifferent = false): Task {
  const { mounts, rule, from, to } = recovery;
  const permit = (name: string, ...needs: Permit['needs']): Permit => ({
    namespace: mounts.now.namespace,
    path: pathInNamespace(mounts.now) + rule.folder + name,
    needs,
  });
  const follows = rule.needsLater && mounts.past;
  /**
   * A digest of the live value that the dry run found, or '' if it found none. The real run reports a conflict if the value has
   * changed since.
   */
  let dryRunDigest: string | undefined;
  let staysDifferent = false;
  const kept = (reason: string) =>
    [
      { path: mountRequestPath(mounts.now) + rule.folder + to, kind: rule.kind, effect: 'kept', reason },
    ] as const;
  return {
    kind: rule.kind,
    path: mountRequestPath(mounts.now) + rule.folder + from,
    to: mountRequestPath(mounts.now) + rule.folder + to,
    permits: from === to ? [permit(to, 'recover')] : [permit(from, 'read'), permit(to, 'recover')],
    target: mounts.now,
    follows: follows ? [follows] : [],
    async perform(run, permits) {
      const { core } = run;
      if (run.isDry) dryRunDigest = '';
      const later = await run.history.of(follows, mounts.now);
      const planIn = async (tx: Tx) => planItem(await recoveryContextFor(run, tx, mounts, later), recovery);
      await checkItemRights(run, permits, recovery, planIn);
      await admitLaterWrites(run, mounts, later, { below: rule.folder + from, planIn });
      let remarks: readonly Required<Remark>[] = [];
      const work = async (tx: Tx): Promise<Outcome> => {
        const at = await recoveryContextFor(run, tx, mounts, later);
        const plan = await planItem(at, recovery);
        const { here, isSame } = plan;
        const digest = here === undefined ? '' : toBase64(core.env.crypto.sha256(here));
        remarks = remarksOf(recovery, plan);
        if (run.isDry)
          [dryRunDigest, staysDifferent] = [digest, isDifferent && isSame && remarks.length === 0];
        if (isSame)
          return {
            result: 'same',
            remarks: staysDifferent ? kept('Its later versions and credentials stay.') : remarks,
          };
        if (
          run.isMissingOnly &&
          dryRunDigest !== '' &&
          here &&
          (await rule.exists?.({ ...at, time: core.env.clock.now() }, to)) !== false
        )
          return { remarks: kept(EXISTS) };
        if (dryRunDigest !== undefined && dryRunDigest !== digest)
          return { result: 'conflict', reason: 'it was written after the dry run' };
        await enableSnapshotFeatures(run, tx, mounts.past);
        await plan.apply();
        tx.afterCommit(() => run.writes.countOwn());
        return { result: here === undefined ? 'create' : 'update', remarks };
      };
      if (!run.isDry) return core.store.transact(work);
      return rolledBack(core, work).catch((error: unknown) => {
        // The dry run may have failed only because it lacks an item that the real run writes first. So the report still lists
        // what this item would grant.
        if (isDifferent && error instanceof Refusal && error.status === 400)
          return { result: 'refused', reason: error.message, remarks };
        throw error;
      });
    },
  };
}

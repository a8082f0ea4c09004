/**
 * Recovers a whole mount from a snapshot. The mount gets a new UUID, so no token, lease or purge of the former mount affects it,
 * on any cluster. If the original mount still exists, the result is a copy. Otherwise it keeps the prefix (stem) of its former
 * UUID, and its accessor, by which aliases, MFA enforcements and policies refer to it. `past` is the mount in the snapshot, `now`
 * the recovered one, and `later` has the writes since the snapshot. The data is staged: copied in small transactions before the
 * mount enters the mount table.
 */

import { isObject } from '@holdfast/api/values';
import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import type { Slot } from '../../../base/memory.ts';
import {
  BUILTIN_TYPES,
  type Namespace,
  namespaceId,
  namespacePath,
  sameNamespace,
} from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, deniedByPolicy, Refusal } from '../../../base/refusal.ts';
import { allEnforcements, type Enforcement } from '../../../model/identity/mfa/enforcements.ts';
import { needsStorage } from '../../../model/leases/owned.ts';
import { familyToRecover } from '../../../model/logical/key-table.ts';
import { admitPlugins, pluginsOfMount } from '../../../model/logical/plugin-admission.ts';
import type {
  Recovery,
  RecoveryContext,
  Remark,
  WritesSinceSnapshot,
} from '../../../model/logical/recovery.ts';
import type { Json } from '../../../model/logical/request.ts';
import { builtinMount } from '../../../model/mounts/builtin.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { accessorType, checkFree } from '../../../model/mounts/lifecycle.ts';
import {
  isSameMount,
  type MountEntry,
  mountPrefix,
  mountRequestPath,
  publicType,
  uuidStem,
} from '../../../model/mounts/mount.ts';
import { checkMountPath, PROTECTED_MOUNTS, quoted } from '../../../model/mounts/mount-path.ts';
import { movesOf, recordMove } from '../../../model/mounts/moves.ts';
import { refuseFilterEscape } from '../../../model/mounts/staging.ts';
import {
  backendOf,
  freeAccessor,
  mountAt,
  mountByAccessorInCluster,
  storeMount,
} from '../../../model/mounts/table.ts';
import { inAncestors } from '../../../model/namespaces/lineage.ts';
import { descend, isSameTenant, liveChain, namespaceById } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import { movePosition } from '../../kernel/mounts/deps.ts';
import { type Pair, relativeOf } from '../../kernel/snapshots/counterparts.ts';
import { configLists, lockoutInfo } from '../mount-info.ts';
import { keyTableOf } from '../storage-keys.ts';
import { mountsOfNamespace, viewFor } from './comparison.ts';
import { refuseMountEscape } from './copy-rights.ts';
import { enableSnapshotFeatures, recoveryContextFor, recoveryOf } from './item.ts';
import { laterChanges, staysDeleted } from './later-changes.ts';
import { MOVED_AWAY } from './later-writes.ts';
import { mountPermit, refuseLocked } from './permits.ts';
import { admitLaterWrites } from './provenance.ts';
import { recoverQuotas } from './quotas.ts';
import { copyKeys, pagesOf, type StagedWrite, stage } from './staged.ts';
import { confirmPermits, type RecoveryRun, type Task } from './task.ts';

/**
 * UUID stems of the mounts that are being recovered. Two concurrent recoveries of one mount would not see each other's
 * revocations.
 */
const BUSY: Slot<Set<string>> = { create: () => new Set() };

/** Of its former UUIDs a mount keeps the first, and this many of the latest. */
const LATEST_UUIDS_MAX = 7;

type Prepared = {
  readonly mounts: Pair<MountEntry>;
  readonly original: MountEntry | undefined;
  readonly recovery: Recovery;
};

/**
 * Returns the accessor of a mount in a namespace that is recovered under a new name. It is derived from the IDs, so the
 * namespace's aliases can name it before it is mounted.
 */
export function accessorIn({ crypto }: Env, namespace: Namespace | undefined, past: MountEntry): string {
  if (namespacePath(namespace) === namespacePath(past.namespace)) return past.accessor;
  const digits = toHex(crypto.sha256(utf8(`${namespaceId(namespace)}/${past.accessor}`)).subarray(0, 4));
  return past.accessor.replace(/[^_]*$/, digits);
}

/**
 * Creates the task that recovers the mount `past` to `path` in the namespace `home`. If it is recovered as part of a namespace,
 * `within` holds the permissions needed for that namespace.
 */
export function mountTask(
  core: Core,
  past: MountEntry,
  home: Namespace | undefined,
  path: string,
  within?: Task['permits'],
): Task {
  const namespace = home && { id: home.id, path: home.path };
  const target = { ...past, namespace, path, accessor: accessorIn(core.env, home, past) };
  const permits = within ?? [mountPermit(home, past), mountPermit(home, target)];
  return {
    kind: 'mount',
    path: mountRequestPath(past),
    to: mountRequestPath(target),
    permits,
    target,
    follows: [past, ...builtinsIfRecovered(past, home)],
    async perform(run) {
      const existing = await mountAt(inNamespace(run.live, home), past.table, path);
      if (existing && (isSameMount(existing, past) || (within && existing.accessor === target.accessor)))
        return { result: 'same' };
      const [busy, stem] = [core.memory.of(BUSY), uuidStem(past.uuid)];
      if (busy.has(stem)) throw new Refusal(409, 'another recovery of this mount is running');
      busy.add(stem);
      try {
        const prepared = await prepare(run, past, target);
        const later = await run.history.of(past, target);
        await checkRights(run, prepared, permits);
        await admitLaterWrites(run, prepared.mounts, later);
        const remarks = await recoverMount(run, prepared, later, permits);
        return { result: 'create', remarks };
      } finally {
        busy.delete(stem);
      }
    },
  };
}

/**
 * Returns the built-in mounts of the snapshot's namespace if the mount is recovered into another one. A recovered namespace has
 * the snapshot's policies, which may never have applied to the mount's later keys.
 */
function builtinsIfRecovered({ namespace }: MountEntry, home: Namespace | undefined): readonly MountEntry[] {
  if (namespace === undefined || sameNamespace(namespace, home)) return [];
  return BUILTIN_TYPES.map((type) => builtinMount(namespace, type));
}

function hasKeysNeedingLaterWrites({ backends }: Core, mount: MountEntry): boolean {
  return keyTableOf(backends, mount)?.families.some(({ needsLaterWrites }) => needsLaterWrites) === true;
}

async function prepare(run: RecoveryRun, past: MountEntry, target: MountEntry): Promise<Prepared> {
  const { core, live } = run;
  const recovery = recoveryOf(core, past);
  if (recovery === undefined || SINGLETON_TYPES.has(past.type))
    throw badRequest(`a mount of the type ${quoted(past.type)} cannot be recovered as a whole`);
  if (!(await isWritable(live, past))) throw new SharedWrite();
  const original = await relativeOf(live, past);
  if (original !== undefined) await checkCopyAllowed(run, past, original, recovery);
  else if (
    hasKeysNeedingLaterWrites(core, past) &&
    (await needsStorage(live, mountPrefix(past), mountRequestPath(past)))
  )
    throw new Refusal(
      409,
      'the leases of the disabled mount are not revoked yet: try again, or remove them with sys/leases/revoke-force',
    );
  const fresh = uuid(core.env.entropy);
  const isTaken = (await mountByAccessorInCluster(live, target.accessor)) !== undefined;
  const isSuccessor = !original && namespacePath(target.namespace) === namespacePath(past.namespace);
  const uuids = [...(past.formerUuids ?? []), past.uuid];
  const now = {
    ...target,
    formerUuids: isSuccessor
      ? uuids.filter((_, at) => at === 0 || at >= uuids.length - LATEST_UUIDS_MAX)
      : undefined,
    uuid: original ? fresh : uuidStem(past.uuid) + fresh.slice(uuidStem(fresh).length),
    accessor: isTaken
      ? await freeAccessor(live, core.env.entropy, accessorType(past.table, publicType(past)))
      : target.accessor,
  };
  const prepared = { mounts: { past, now }, original, recovery };
  await checkRecoverable(run, live, prepared);
  return prepared;
}

async function checkCopyAllowed(
  { past, live }: RecoveryRun,
  mount: MountEntry,
  original: MountEntry,
  { accounts }: Recovery,
): Promise<void> {
  const then = mount.namespace && (await namespaceById(past, mount.namespace.id));
  const now = original.namespace && (await namespaceById(live, original.namespace.id));
  if (then && now ? !isSameTenant(then, now) : !sameNamespace(mount.namespace, original.namespace))
    throw badRequest(MOVED_AWAY);
  if (now?.isDeleting) throw new Refusal(409, 'its former namespace is still being deleted; try again');
  if (accounts !== undefined)
    throw badRequest(
      'the mount still exists, and a copy would rotate the same credentials: recover its items instead',
    );
}

async function checkRights(
  run: RecoveryRun,
  { mounts, original }: Prepared,
  needed: Task['permits'],
): Promise<void> {
  const { past, now } = mounts;
  const permits = await confirmPermits(run, needed);
  if (await permits.forbids(mountPermit(now.namespace, now), enablingBodies(now)))
    throw deniedByPolicy('a policy of this token forbids enabling such a mount');
  // The snapshot may hold what was deleted before the original moved.
  const last = original ?? run.history.lastOf(past);
  for (const from of new Set([last, past].map(mountRequestPath)))
    await refuseMountEscape(run, permits, mounts, from);
}

/** The shortest requests that would enable a mount with these settings. */
function enablingBodies(mount: MountEntry): readonly Json[] {
  const given = (fields: Json) =>
    Object.fromEntries(
      Object.entries(fields).filter(([, value]) => (isObject(value) ? Object.keys(value).length > 0 : value)),
    );
  const { description, local, options, config } = mount;
  const common = {
    description,
    local,
    seal_wrap: mount.sealWrap,
    config: given({
      ...configLists(config),
      ...lockoutInfo(config),
      default_lease_ttl: config.defaultLeaseTtlMs / 1000,
      max_lease_ttl: config.maxLeaseTtlMs / 1000,
      token_type: config.tokenType !== 'default-service' && config.tokenType,
    }),
  };
  return [
    given({ ...common, type: publicType(mount), options }),
    ...(mount.type === 'kv' ? [given({ ...common, type: backendOf(mount) })] : []),
  ];
}

/** Checks that the mount may be recovered: before the first write, and again in the commit that mounts it. */
async function checkRecoverable(run: RecoveryRun, whole: Tx, prepared: Prepared): Promise<void> {
  const { mounts, original } = prepared;
  const { past, now } = mounts;
  const tx = inNamespace(whole, now.namespace);
  if (!run.isDry && !(await liveChain(tx, now.namespace))) throw badRequest('its namespace does not exist');
  checkMountPath(now.path);
  if (now.table === 'mounts' && PROTECTED_MOUNTS.some((taken) => now.path.startsWith(taken)))
    throw badRequest(`cannot mount ${quoted(now.path)}`);
  await checkFree(
    tx,
    now,
    now.path,
    (used) => `choose a new name with "to": path is already in use at ${used}`,
  );
  if (
    (await mountByAccessorInCluster(tx, now.accessor)) ||
    (await relativeOf(whole, past))?.uuid !== original?.uuid
  )
    throw new Refusal(409, 'the mount table has changed during the recovery; try again');
  await refuseLocked(whole, original?.namespace);
  await refuseFilterEscape(whole, now, original ? [original] : [past]);
  if (now.table === 'auth') await checkEnforcements(run, tx, mounts);
  await refuseSecondManager(run, prepared);
}

/**
 * Refuses an auth method that would escape an MFA login enforcement. With a new accessor its logins get new entities, so
 * enforcements that name the old accessor or the old entities no longer match.
 */
async function checkEnforcements(
  run: RecoveryRun,
  tx: ReadTx,
  { past, now }: Pair<MountEntry>,
): Promise<void> {
  const enforcementsOver = async (home: ReadTx) =>
    (await Promise.all([home, ...(await inAncestors(home))].map(allEnforcements))).flat();
  const names = ({ accessors }: Enforcement) => accessors.includes(past.accessor);
  const present = await enforcementsOver(tx);
  const hasAliases = now.accessor === accessorIn(run.core.env, now.namespace, past);
  const isEscaped = (one: Enforcement) =>
    !one.types.includes(publicType(now)) &&
    (names(one) || (!hasAliases && one.entityIds.length + one.groupIds.length > 0));
  if (now.accessor !== past.accessor && present.some(isEscaped))
    throw badRequest('an MFA login enforcement covers this auth method, and would not cover the copy');
  if (
    sameNamespace(past.namespace, now.namespace) &&
    !present.some(names) &&
    (await enforcementsOver(inNamespace(run.past, past.namespace))).some(names)
  )
    run.note(mountRequestPath(now), 'An MFA login enforcement named it in the snapshot, and none does now.');
}

/** Refuses if another mount manages the same external accounts, which an operator may have set up again. */
async function refuseSecondManager(
  { core, past, live, pace }: RecoveryRun,
  { mounts, recovery: { accounts } }: Prepared,
): Promise<void> {
  const own = new Set(await accounts?.(await viewFor(core, past, mounts.past)));
  if (accounts === undefined || own.size === 0) return;
  const namesake = (await descend(live, undefined, namespacePath(mounts.past.namespace))).chain.at(-1);
  for (const namespace of [mounts.now.namespace, namesake]) {
    for await (const other of mountsOfNamespace(live, namespace, pace)) {
      if (backendOf(other) !== backendOf(mounts.past)) continue;
      if ((await accounts(await viewFor(core, live, other))).some((account) => own.has(account)))
        throw badRequest(
          'another mount rotates one of its accounts now: delete that static role or library set first',
        );
    }
  }
}

/** If the mount is recovered at a path other than its last one, records that as a move, for the put-back of its stranded writes. */
async function recordReturn(
  run: RecoveryRun,
  tx: Tx,
  { past, now }: Pair<MountEntry>,
  later: WritesSinceSnapshot,
): Promise<void> {
  const { core, history } = run;
  const last = later.isKnown
    ? history.lastOf(past)
    : ((await movesOf(tx, core.env, past.uuid)).at(-1)?.to ?? past);
  if (mountRequestPath(last) !== mountRequestPath(now))
    await recordMove(tx, core.env, await movePosition(core, tx), last, now);
}

async function recoverMount(
  run: RecoveryRun,
  prepared: Prepared,
  later: WritesSinceSnapshot,
  permits: Task['permits'],
): Promise<readonly Required<Remark>[]> {
  const { mounts, original, recovery } = prepared;
  const contextIn = async (tx: Tx, isLocal = false) => ({
    ...(await recoveryContextFor(run, tx, mounts, later, isLocal)),
    isCopy: original !== undefined,
  });
  const admit = async (at: RecoveryContext, view: ReadTx) => {
    for (const warning of await admitPlugins(at, pluginsOfMount(run.core.backends, at.mount, view)))
      at.note(warning);
  };
  const preview = await contextIn(run.live);
  await admit(preview, preview.past.view);
  const remarks = [...(await laterChanges(run, preview))];
  if (mounts.now.table === 'auth')
    remarks.push({
      path: mountRequestPath(mounts.now),
      kind: 'mount',
      effect: 'regains',
      reason: 'Its users and roles can log in again.',
    });
  const caveat = await recovery.caveat?.(preview);
  if (caveat !== undefined) preview.note(caveat);
  if (original !== undefined)
    run.note(
      mountRequestPath(mounts.now),
      'It is a copy: the policies and quotas of the original path do not apply to it.',
    );

  const fill = async (write?: StagedWrite) => {
    const table = keyTableOf(run.core.backends, mounts.past);
    const copy = async (keys: readonly string[], isLocal: boolean) => {
      const recoverable = keys.filter((key) => familyToRecover(table, key).recover !== undefined);
      if (write === undefined) return;
      await copyKeys(run, write, recoverable, async (tx) => {
        const at = await contextIn(tx, isLocal);
        return async (key) => {
          const family = familyToRecover(table, key);
          if (!staysDeleted(at, family, key)) await family.recover?.(at, key, await at.past.view.get(key));
          await run.pace();
        };
      });
    };
    const added = new Set([...later.writes.keys(), ...later.elsewhere.keys()]);
    // If the backend declares local paths, one view covers both the shared and the local prefix.
    const hasOneView = mounts.past.local || table?.localPaths !== undefined;
    for (const isLocal of hasOneView ? [false] : [false, true]) {
      for await (const keys of pagesOf(run, await viewFor(run.core, run.past, mounts.past, isLocal))) {
        for (const key of keys) added.delete(key);
        await copy(keys, isLocal);
      }
    }
    await copy([...added], false);
    await checkRights(run, prepared, permits);
  };
  if (run.isDry) return fill().then(() => remarks);
  await stage(run, [mounts.now], {
    fill,
    async mount(tx) {
      await checkRecoverable(run, tx, prepared);
      await enableSnapshotFeatures(run, tx, mounts.past);
      await storeMount(tx, mounts.now, paceOf(run.core.env));
      if (original === undefined) await recordReturn(run, tx, mounts, later);
      const at = await contextIn(tx);
      // Later writes may have brought other plugins than the snapshot has.
      await admit(at, at.view);
      await recovery.finish?.(at);
      await recoverQuotas(run, tx, { past: mounts.past.namespace, now: mounts.now.namespace }, mounts);
    },
  });
  return remarks;
}

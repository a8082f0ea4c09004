/**
 * Resolves the `path` and `to` of a recovery to an item, a folder, a mount or a namespace. `past` and `then` refer to the
 * snapshot, and `now` and `here` to the live data.
 */

import { utf8 } from '../../../base/bytes.ts';
import { PATH_BYTES_MAX } from '../../../base/limits.ts';
import { isPrintable } from '../../../base/printable.ts';
import { badRequest } from '../../../base/refusal.ts';
import { isServed } from '../../../model/mounts/builtin.ts';
import {
  type MountEntry,
  mountRequestPath,
  pathInNamespace,
  splitTable,
} from '../../../model/mounts/mount.ts';
import { mountPath, quoted } from '../../../model/mounts/mount-path.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { checkNamespaceName, isNamespaceName } from '../../../model/namespaces/names.ts';
import { childNamespace, isSameTenant } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { counterpart, type Pair, type Tenant } from '../../kernel/snapshots/counterparts.ts';
import { type Comparison, viewFor } from './comparison.ts';
import {
  type Differences,
  differencesInChild,
  differencesInMount,
  differencesInTuning,
} from './differences.ts';
import {
  canonicalPath,
  type ItemRecovery,
  isFolderName,
  itemAt,
  itemRecovery,
  itemTask,
  notInSnapshot,
} from './item.ts';
import { settingAt } from './settings.ts';
import type { Task } from './task.ts';
import { mountTask } from './whole-mount.ts';
import { namespaceTasks } from './whole-namespace.ts';

export type RecoverySelection =
  | { readonly kind: 'item'; readonly task: Task }
  /** The first task is the mount or the namespace itself. */
  | { readonly kind: 'whole'; readonly tasks: AsyncIterable<Task> | Iterable<Task> }
  | { readonly kind: 'folder'; readonly differences: Differences };

const SYS_PATH_PREFIX = /^sys\/(?:mounts\/|namespaces\/|(?=auth\/))(?=.)(?!.+\/tune$)/;

/** Validates a path. Throws Refusal 400 for one that no request could have. */
export function checkedPath(field: string, given: string): string {
  const path = given.replace(/^\//, '');
  const segments = path.replace(/\/$/, '').split('/');
  if (
    !isPrintable(path) ||
    utf8(path).length > PATH_BYTES_MAX ||
    segments.some((one) => /^\.{0,2}$/.test(one))
  )
    throw badRequest(`"${field}" is not a valid path`);
  return path;
}

/** Resolves what to recover. Both paths are inside `tenant`. Throws Refusal 404 if the snapshot lacks the mount. */
export async function selectRecovery(
  comparison: Comparison,
  tenant: Tenant,
  typed: string,
  typedTo: string,
): Promise<RecoverySelection> {
  const [path, to] = [typed.replace(SYS_PATH_PREFIX, ''), typedTo.replace(SYS_PATH_PREFIX, '')];
  const [name = ''] = path.split('/');
  const past = isNamespaceName(name) ? await childNamespace(comparison.past, tenant.past, name) : undefined;
  if (past === undefined || !(await isServed(comparison.past, past)))
    return selectInMount(comparison, tenant, path, to);
  const now = await childNamespace(comparison.live, tenant.now, name);
  const child =
    now && isSameTenant(past, now) && (await isServed(comparison.live, now)) ? { past, now } : undefined;
  const rest = path.slice(name.length + 1);
  if (rest !== '') {
    if (child === undefined)
      throw badRequest(
        `the namespace ${quoted(`${name}/`)} of the snapshot was deleted: recover the whole namespace`,
      );
    if (!to.startsWith(`${name}/`)) throw badRequest('the new name must be in the same namespace');
    return selectRecovery(comparison, child, rest, to.slice(name.length + 1));
  }
  const newName = to.replace(/\/$/, '');
  checkNamespaceName(newName);
  if (child !== undefined && newName === name)
    return { kind: 'folder', differences: differencesInChild(comparison, tenant, child, '') };
  return { kind: 'whole', tasks: namespaceTasks(comparison, past, tenant.now, newName) };
}

async function selectInMount(
  comparison: Comparison,
  tenant: Tenant,
  path: string,
  to: string,
): Promise<RecoverySelection> {
  const { core, live } = comparison;
  const here = await findMount(inNamespace(live, tenant.now), path);
  const then = await findMount(inNamespace(comparison.past, tenant.past), path);
  const past = here && (await counterpart(comparison.past, tenant.past, here.mount));
  const isInPlace = mountPath(path) === mountPath(to);
  const whole = then?.rest === '' ? then.mount : here?.rest === '' ? past : undefined;
  if (whole !== undefined && !(isInPlace && whole.uuid === past?.uuid)) {
    const target = splitTable(mountPath(to));
    if (target.table !== whole.table)
      throw badRequest('the new name of an auth method begins with auth/, and no other does');
    const moved = isInPlace ? await counterpart(live, tenant.now, whole) : undefined;
    if (moved !== undefined)
      throw badRequest(
        `the mount is at ${quoted(pathInNamespace(moved))} now: move it back with sys/remount`,
      );
    return { kind: 'whole', tasks: [mountTask(core, whole, tenant.now, target.path)] };
  }
  if (here === undefined || past === undefined) {
    if (then === undefined) throw notInSnapshot();
    throw badRequest(
      `the mount ${quoted(pathInNamespace(then.mount))} of the snapshot was disabled or moved: recover the whole mount`,
    );
  }
  const mounts = { past, now: here.mount };
  const below = await canonicalPath(comparison, here.mount, here.rest);
  if (isInPlace && isFolderName(below))
    return { kind: 'folder', differences: inFolder(comparison, mounts, below) };
  const setting = isInPlace ? await settingFor(comparison, mounts, here.rest, below) : undefined;
  if (setting !== undefined) return { kind: 'item', task: itemTask(setting) };
  const recovery = itemRecovery(
    core,
    mounts,
    below,
    await inSameMount(comparison, here.mount, isFolderName(below) ? mountPath(to) : to),
  );
  return isFolderName(recovery.from)
    ? { kind: 'folder', differences: differencesForCopy(comparison, recovery) }
    : { kind: 'item', task: itemTask(recovery) };
}

/**
 * Returns the canonical path below `mount`. Refuses a path outside the mount, so that a copy of an item cannot leave its
 * namespace or escape its paths filter.
 */
export function inSameMount(comparison: Comparison, mount: MountEntry, path: string): Promise<string> {
  const base = pathInNamespace(mount);
  if (!path.startsWith(base)) throw badRequest('an item is recovered only within its mount');
  return canonicalPath(comparison, mount, path.slice(base.length));
}

/**
 * Returns the recovery of the mount setting at a path, unless the snapshot has an item there. For example, `config` can also be
 * the name of a secret.
 */
async function settingFor(
  comparison: Comparison,
  mounts: Pair<MountEntry>,
  typed: string,
  canonical: string,
): Promise<ItemRecovery | undefined> {
  const { core, past, snapshot } = comparison;
  const item = itemAt(core, mounts.now, canonical);
  if (item === undefined) return settingAt(comparison, mounts, canonical);
  const then = { view: await viewFor(core, past, mounts.past), mount: mounts.past, time: snapshot.time };
  return (await item.rule.exists?.(then, item.name)) === false
    ? settingAt(comparison, mounts, typed)
    : undefined;
}

async function* inFolder(comparison: Comparison, mounts: Pair<MountEntry>, below: string): Differences {
  if (below === '') yield* differencesInTuning(comparison, mounts);
  // Entities and groups are listed by ID, and their aliases with them.
  const listed =
    mounts.now.type === 'identity'
      ? below.replace(/^(entity|group)(?:\/name|-alias(?:\/id)?)\/$/, '$1/')
      : below;
  yield* differencesInMount(comparison, mounts, listed);
}

async function* differencesForCopy(comparison: Comparison, recovery: ItemRecovery): Differences {
  const { mounts, rule, from, to } = recovery;
  for await (const difference of differencesInMount(comparison, mounts, rule.folder + from, true)) {
    if (difference?.tasks === undefined) continue;
    const name = difference.path.slice((mountRequestPath(mounts.now) + rule.folder + from).length);
    yield {
      ...difference,
      change: 'deleted',
      tasks: () => [itemTask({ ...recovery, from: from + name, to: to + name })],
    };
  }
}

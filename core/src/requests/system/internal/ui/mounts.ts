/** sys/internal/ui/mounts: the mounts a caller can see, and the one that serves a path. */

import { sysInternalUiMount, sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { namespacePath, relativeTo } from '../../../../base/namespace.ts';
import { badRequest, notFound, permissionDenied, Refusal } from '../../../../base/refusal.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import { snapshotUseOf } from '../../../../model/logical/snapshot-use.ts';
import { shownType } from '../../../../model/mounts/closed.ts';
import type { CatalogEntry } from '../../../../model/mounts/external-plugins.ts';
import { lackingMountOver } from '../../../../model/mounts/hidden.ts';
import { type MountEntry, pathInNamespace } from '../../../../model/mounts/mount.ts';
import { mountPath, quoted } from '../../../../model/mounts/mount-path.ts';
import { runningPlugin } from '../../../../model/mounts/plugin-choice.ts';
import { EVERY_MOUNT, type MountSelection, PUBLIC_MOUNTS } from '../../../../model/mounts/sort-orders.ts';
import { findMount } from '../../../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { removedMount } from '../../../kernel/snapshots/snapshot-mount.ts';
import { readSnapshot } from '../../../kernel/snapshots/target.ts';
import { mountInfo, shownOptions } from '../../mount-info.ts';
import { mountListing } from '../../mount-listing.ts';

/** Whether `caller` (undefined if anonymous) may see `mount`. */
export function isVisible(mount: MountEntry, caller: Caller | undefined): boolean {
  return mount.config.listingVisibility === 'unauth' || caller?.acl.reaches(pathInNamespace(mount)) === true;
}

/** Selects the part of the mount table that can have visible mounts, so that a request without a token never scans a large table. */
export function selectionFor(caller: Caller | undefined): MountSelection {
  return caller === undefined ? PUBLIC_MOUNTS : EVERY_MOUNT;
}

function shown(mount: MountEntry, caller: Caller | undefined, running?: CatalogEntry): Json {
  if (caller !== undefined) return mountInfo(mount, running);
  return { description: mount.description, options: shownOptions(mount), type: shownType(mount) };
}

const readAll = mountListing<typeof sysInternalUiMounts>(({ caller }) => ({
  tables: { auth: 'auth', secret: 'mounts' },
  selection: selectionFor(caller),
  shown: (mount, running) => (isVisible(mount, caller) ? shown(mount, caller, running) : undefined),
}));

const NOTHING_MOUNTED = 'no secrets engine is mounted there; "secrets list" shows those that are';

function mayList({ acl }: Caller): boolean {
  return acl.capabilities('sys/mounts').some((capability) => capability === 'root' || capability === 'read');
}

/**
 * A missing mount and a hidden one get the same response, so that mounts cannot be guessed. Callers who may list mounts are told
 * which it is.
 */
async function readOne({
  core,
  tx,
  caller,
  fields,
  request,
}: SystemContext<typeof sysInternalUiMount>): Promise<Response> {
  if (fields.path === '') throw badRequest('path not set');
  if (caller === undefined) throw permissionDenied();
  const path = mountPath(fields.path);
  const found = await findMount(tx, path);
  // The client has named the namespace as a part of the mount's path.
  const above = request.isRedirected ? (tx.namespace?.path ?? '') : '';
  const use = snapshotUseOf(request);
  if (found === undefined && use?.kind === 'read') {
    const removed = await readSnapshot(core, use.id, (past) => removedMount(tx, past, tx.namespace, path));
    if (removed?.isGranted(caller.acl)) {
      const { mount } = removed;
      return {
        data: {
          ...mountInfo(mount, await runningPlugin(tx, mount)),
          path: above + relativeTo(tx.namespace, namespacePath(mount.namespace)) + mount.path,
        },
      };
    }
  }
  // After a 404 the kv commands go on, and report that a filtered mount has no value.
  const filtered = found === undefined ? await lackingMountOver(tx, path) : undefined;
  if (filtered !== undefined && caller.acl.reaches(pathInNamespace(filtered))) throw notFound();
  if (found === undefined || !caller.acl.reaches(pathInNamespace(found.mount))) {
    const denied = `preflight capability check returned 403, please ensure client's policies grant access to path ${quoted(path)}`;
    throw new Refusal(403, found === undefined && mayList(caller) ? [denied, NOTHING_MOUNTED] : denied);
  }
  return {
    data: { ...mountInfo(found.mount, await runningPlugin(tx, found.mount)), path: above + found.mount.path },
  };
}

export const internalUiMountsRoute = systemRoute(sysInternalUiMounts, { read: readAll });
export const internalUiMountRoute = systemRoute(sysInternalUiMount, { read: readOne });

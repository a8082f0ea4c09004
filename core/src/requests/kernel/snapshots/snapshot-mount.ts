/**
 * Resolves a request path to a mount of a loaded snapshot (`past`). Policies grant access by path, and the same path may have
 * belonged to another mount then. So a snapshot's mount is used only if it is the same mount as the live one, or if nothing has
 * replaced it and the caller may recover all of it (`isGranted`).
 */

import { type Namespace, relativeTo } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { type FoundMount, findMount } from '../../../model/mounts/table.ts';
import { descend } from '../../../model/namespaces/registry.ts';
import type { Acl } from '../../../model/policy/acl.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { counterpart, relativeOf, tenantOf } from './counterparts.ts';

export type RemovedMount = FoundMount & { readonly isGranted: (acl: Acl) => boolean };

export function notInSnapshot(): Refusal {
  return new Refusal(
    404,
    'the snapshot does not contain this mount or namespace. An earlier one of the same name is not shown',
  );
}

/**
 * Returns the live `mount` with the storage and the path that it has in the snapshot. Throws Refusal 404 if `past` lacks it, or
 * has it in another namespace.
 */
export async function sameMount(
  live: ReadTx,
  past: ReadTx,
  namespace: Namespace | undefined,
  mount: MountEntry,
): Promise<MountEntry> {
  const tenant = await tenantOf({ past, live }, namespace);
  const then = tenant && (mount === SYSTEM_MOUNT ? mount : await counterpart(past, tenant.past, mount));
  if (then === undefined) throw notInSnapshot();
  return { ...mount, uuid: then.uuid, path: then.path, namespace: tenant?.past };
}

/**
 * Returns the snapshot's mount for a path that has no live mount. Undefined for a mount that was only moved, or is filtered out
 * here.
 */
export async function removedMount(
  now: ReadTx,
  past: ReadTx,
  namespace: Namespace | undefined,
  path: string,
): Promise<RemovedMount | undefined> {
  const tenant = await tenantOf({ past, live: now }, namespace);
  if (tenant === undefined) return undefined;
  const { chain, rest } = await descend(past, tenant.past, path);
  const found = await findMount(inNamespace(past, chain.at(-1) ?? tenant.past), rest);
  if (found === undefined || (await descend(now, namespace, path)).chain.length > 0) return undefined;
  const { mount } = found;
  // A performance secondary cannot tell whether its paths filter withheld a mount that is gone.
  if (!mount.local && (await isSetReadOnly(now))) return undefined;
  if (!SINGLETON_TYPES.has(mount.type) && (await relativeOf(now, mount)) !== undefined) return undefined;
  const whole = chain[0]
    ? `sys/namespaces/${relativeTo(namespace, chain[0].path)}`
    : `sys/${mount.table}/${mount.path}`;
  const isGranted = (acl: Acl) => {
    const { allowed, sudo } = acl.decide({
      operation: 'recover',
      path: whole.slice(0, -1),
      body: {},
      wrapTtlMs: undefined,
    });
    return allowed && sudo;
  };
  return { ...found, isGranted };
}

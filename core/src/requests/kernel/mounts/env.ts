/** The `Env` of a mount. Work that it submits to the key, password and library threads is queued per tenant. */
import type { Env } from '../../../base/env.ts';
import type { Slot } from '../../../base/memory.ts';
import { type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { type MountInstance, ownerOfMount } from '../../../model/logical/instance.ts';

const MOUNT_ENV: Slot<{ env?: Env; namespace?: Namespace | undefined }> = { create: () => ({}) };

export function envOf(env: Env, instance: MountInstance): Env {
  if (env.threadsOf === undefined) return env;
  const kept = instance.memory(MOUNT_ENV);
  if (kept.env === undefined || !sameNamespace(kept.namespace, instance.namespace)) {
    kept.env = { ...env, ...env.threadsOf(ownerOfMount(instance)) };
    kept.namespace = instance.namespace;
  }
  return kept.env;
}

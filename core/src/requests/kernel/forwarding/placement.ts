/**
 * The request steps that enforce a request's placement in a performance replication set, on the secondary and again on the
 * primary. On a secondary, `local` runs here, `serve` runs here unless it writes shared data, `forward` runs on the primary, and
 * `refuse` is not allowed. A route's `subject` is the mount or audit device that a sys/ request names: a request about a local
 * one is not forwarded.
 */

import { assert } from '../../../base/assert.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { builtinMount } from '../../../model/mounts/builtin.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { includesMount, type MountSet } from '../../../model/mounts/mount-set.ts';
import { isSetReadOnly, SharedWrite } from '../../../storage/barrier/set-keys.ts';
import { contextOf, type Pass } from '../matrix/pass.ts';
import { placementOf } from '../routing/route-request.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { FORWARDING_TEXT as TEXT } from './texts.ts';

const UNFILTERED_TYPES: ReadonlySet<string> = new Set(['system', 'identity', 'token']);

/** On a secondary: refuses the request, or ends its transaction so that it is forwarded. */
export function enforcePlacement(pass: Pass): Promise<void> | undefined {
  if (pass.placement === 'refuse') throw badRequest(TEXT.primaryOnly);
  return pass.placement === 'forward' ? forwardUnlessSubjectIsLocal(pass) : undefined;
}

async function forwardUnlessSubjectIsLocal(pass: Pass): Promise<void> {
  const subject = await pass.target.route.subject?.(contextOf(pass));
  if (!subject?.isLocal) throw new SharedWrite();
  pass.placement = 'local';
}

/**
 * On the primary: checks that the mount is replicated to the secondary. It runs before anything of the mount is read, because
 * even a denial could reveal whether an entry exists.
 */
export async function confirmReplicated({ core, request, target: { mount }, tx }: Pass): Promise<void> {
  const { forwarded } = request;
  assert(forwarded !== undefined && tx !== undefined, 'a forwarded request is in a transaction');
  if (core.replication.performance.mode() !== 'primary' || (await isSetReadOnly(tx)))
    throw new Refusal(503, TEXT.notPrimary);
  const { namespace } = request;
  const named = [mount, ...(namespace ? [builtinMount(namespace, 'system')] : [])];
  if (!named.every((one) => isReplicatedIn(forwarded.mounts, one))) throw badRequest(TEXT.notReplicated);
  if (forwarded.kind === 'request' && mount !== SYSTEM_MOUNT && mount.uuid !== forwarded.mountUuid)
    throw new Refusal(503, TEXT.mountChanged);
}

/** On the primary, which does not trust the secondary's decision: refuses a request that may not be forwarded. */
export async function admitForwarded(pass: Pass): Promise<void> {
  const { forwarded, operation } = pass.request;
  assert(forwarded !== undefined, 'a secondary has sent the request');
  const { route } = pass.target;
  const placement = placementOf(pass.target, operation);
  // The lease of a dynamic secret would be on the wrong cluster.
  const makesLease = route.handlers[operation]?.externalSteps?.leaseData !== undefined;
  if ((placement !== 'forward' && placement !== 'serve') || makesLease) throw badRequest(TEXT.notForwardable);
  const subject = await route.subject?.(contextOf(pass));
  if (subject?.isLocal || subject?.mounts.some((named) => !isReplicatedIn(forwarded.mounts, named)))
    throw badRequest(TEXT.notReplicated);
}

/** Whether `mount` is replicated to a secondary whose paths filter selects `mounts`. */
export function isReplicatedIn(mounts: MountSet, mount: MountEntry): boolean {
  return (
    !mount.local &&
    ((UNFILTERED_TYPES.has(mount.type) && !mount.namespace) || includesMount(mounts, mount.uuid))
  );
}

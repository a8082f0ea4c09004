/**
 * Per-tenant concurrency limits. Each tenant gets a share of the request slots, and of the calls, which are requests that wait
 * for an external system or for long work. `request-charge.ts` has its memory. A `Pass` is the state of one request.
 */

import type { Env } from '../../../base/env.ts';
import { CALLS_MAX, MAIN_REQUESTS_MAX } from '../../../base/limits.ts';
import type { Slot } from '../../../base/memory.ts';
import { namespaceLabel, namespacePath, sameNamespace } from '../../../base/namespace.ts';
import { OverShare, type Owner, ownerOf, type Release, Shares } from '../../../base/shares.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import type { Capacity, Core } from '../core.ts';
import type { Pass } from '../matrix/pass.ts';
import { isOperatorPath } from './operator-paths.ts';
import { Stalls, type Wait } from './stalls.ts';

const RESOURCE_NAMES = {
  requests: 'requests in flight',
  calls: 'requests that wait for an external system or for long work',
} as const;

/** A single error instance for all requests, which avoids the cost of a stack trace. */
const STALLED = new OverShare(
  'calls',
  429,
  'requests to this path are timing out, and too many are still waiting; try again',
);

/**
 * Thrown to end the transaction of a request that must wait because its external system is slow. The transaction runs again after
 * `awaitTurn`.
 */
export const HELD: Error = new Error('the request is held back');

type Pools = Readonly<Record<keyof typeof RESOURCE_NAMES, Shares>> & {
  /** The number of slots handed out without regard to the tenant, so that a lightly loaded node never has to determine an owner. */
  unowned: number;
  readonly releaseUnowned: Release;
  readonly stalls: Stalls;
};

const DEFAULT: Capacity = { requests: MAIN_REQUESTS_MAX, calls: CALLS_MAX };
const UNOWNED_FRACTION = 1 / 16;

const POOLS: Slot<{ pools?: Pools }> = { create: () => ({}) };

/** Takes a request slot, or throws OverShare. The caller must call `releaseShares` in either case. */
export function takeSlot(pass: Pass): void {
  const pools = poolsOf(pass.core);
  if (pools.unowned > 0) {
    pools.unowned -= 1;
    pass.slot = pools.releaseUnowned;
  } else {
    pass.slot = take(pass, 'requests', [pass.target.mount.uuid]);
  }
}

/**
 * Takes a call share, before the handler has stored anything. Endpoint and path have their own limits: if the database of one
 * role hangs, the mount still serves its other roles, and its configuration can be repaired.
 */
export async function takeCall(pass: Pass): Promise<void> {
  const { target, request } = pass;
  const mount = (await issuerOf(pass)) ?? target.mount;
  pass.callShare ??= take(pass, 'calls', [mount.uuid, target.route.endpoint.path, request.path]);
  // The path of a login may name the user, and all users wait for one server.
  const path = target.declaration.access === 'login' ? target.route.endpoint.path : request.path;
  pass.attempt ??= poolsOf(pass.core).stalls.enter(
    `${namespacePath(request.namespace)}${mount.uuid}/${path}`,
    mountRequestPath({ ...mount, namespace: request.namespace }),
    waitOf(pass, mount),
  );
  if (pass.attempt === undefined) throw STALLED;
  if (pass.attempt.isHeld) throw HELD;
}

/** Waits until a held request may proceed. Throws OverShare, or Refusal 503 if this node leaves its role. */
export async function awaitTurn({ core, target, attempt }: Pass): Promise<void> {
  const mayCall = await core.mounts
    .of(target.mount)
    .runExternal(async ({ signal }) => attempt?.awaitTurn(signal), { isReadOnly: true });
  if (!mayCall) throw STALLED;
}

export function releaseShares({ slot, callShare, attempt }: Pass): void {
  slot?.();
  callShare?.();
  attempt?.leave();
}

/** Counts a request that was refused for exceeding a share in the metrics. */
export function countOverShare(
  { core, request: { namespace }, target }: Pass,
  { resource }: OverShare,
): void {
  core.env.metrics.increment('holdfast.share.refused', 1, {
    resource,
    namespace: namespaceLabel(namespace),
    mount_point: mountRequestPath({ ...target.mount, namespace }),
  });
}

function take(
  { core, request }: Pass,
  resource: keyof typeof RESOURCE_NAMES,
  inNamespace: Owner,
): Release | undefined {
  if (request.namespace === undefined && isOperatorPath(request.path)) return undefined;
  const release = poolsOf(core)[resource].take(ownerOf(request.namespace, ...inNamespace));
  if (release !== undefined) return release;
  throw new OverShare(
    resource,
    429,
    `this mount or its namespace has used its share of ${RESOURCE_NAMES[resource]}; try again`,
  );
}

function waitOf({ core, target, request, forwarding }: Pass, mount: MountEntry): Wait {
  if (!backendAt(core.backends, mount)?.callsPerRequest) return 'work';
  return forwarding === undefined && target.route.handlers[request.operation]?.externalSteps?.leaseData
    ? 'secret'
    : 'call';
}

/**
 * Returns the mount that issued the lease or token that a request is about. Lease requests and the renewal of the caller's token
 * wait for that mount.
 */
async function issuerOf({
  tx,
  request: { namespace, path },
  validated,
  caller,
}: Pass): Promise<MountEntry | undefined> {
  const id =
    path === 'auth/token/renew-self'
      ? caller?.token.path
      : validated?.fields['lease_id'] || validated?.fields['url_lease_id'];
  if (typeof id !== 'string' || tx === undefined) return undefined;
  const found =
    (await findMountInCluster(tx, namespacePath(namespace) + id)) ?? (await findMountInCluster(tx, id));
  return sameNamespace(found?.mount.namespace, namespace) ? found?.mount : undefined;
}

function poolsOf({ memory, config, env }: Core): Pools {
  const kept = memory.of(POOLS);
  kept.pools ??= createPools(config.capacity ?? DEFAULT, env);
  return kept.pools;
}

function createPools({ requests, calls }: Capacity, env: Env): Pools {
  const unowned = Math.floor(requests * UNOWNED_FRACTION);
  const pools: Pools = {
    requests: new Shares(requests - unowned),
    calls: new Shares(calls),
    stalls: new Stalls(env),
    unowned,
    releaseUnowned: () => {
      pools.unowned += 1;
    },
  };
  return pools;
}

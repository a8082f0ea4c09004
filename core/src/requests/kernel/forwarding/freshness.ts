/**
 * Decides when a performance secondary must not serve from its own data: during its initial sync, while that data is a mixture of
 * older and newer entries, and for a client whose forwarded write has not arrived yet.
 */
import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Slot } from '../../../base/memory.ts';
import { Refusal } from '../../../base/refusal.ts';
import { SharedCache } from '../../../base/shared-cache.ts';
import { ownerOf } from '../../../base/shares.ts';
import { isRead, type Request } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { TEXT as DR_TEXT } from '../../../replication/dr/texts.ts';
import { PERFORMANCE_TEXT } from '../../../replication/performance/texts.ts';
import type { Core } from '../core.ts';
import type { Pass } from '../matrix/pass.ts';
import type { StepAside } from '../routing/gate.ts';
import { isClusterLocal, type RoutedRequest } from '../routing/route-request.ts';
import { FORWARDING_TEXT } from './texts.ts';

/** Vault's default of `best_effort_wal_wait_duration`. */
const WAL_WAIT_MS = 2000;
const SYNC_WAIT_MS_MAX = 2000;
const POLL_MS = 25;
const WRITERS_MAX = 10_000;

/** Whether the last write of a token has arrived, by the UUID of the mount. */
type OwnWrites = Map<string, () => boolean>;

/**
 * Late writes, by the hash of the token. A late write was forwarded to the primary and acknowledged, but had not been replicated
 * back here when its request stopped waiting.
 */
const WRITERS: Slot<{ byToken?: SharedCache<OwnWrites> }> = { create: () => ({}) };

/**
 * For each late write of any token, a function that says whether it has arrived, oldest first. Writes arrive in order, so the
 * oldest can be dropped when the list is full.
 */
const LATE_WRITES: Slot<(() => boolean)[]> = { create: () => [] };

/** Returns how long a request waits for a forwarded write to be replicated back here. */
export function walWaitMs(core: Core): number {
  return core.config.walWaitMs ?? WAL_WAIT_MS;
}

/** Records a late write: a forwarded write of this token that was acknowledged before it was replicated here. */
export function noteOwnWrite(
  core: Core,
  { token, namespace }: Request,
  mount: MountEntry,
  hasArrived: () => boolean,
): void {
  if (token === undefined) return;
  const writers = core.memory.of(WRITERS);
  writers.byToken ??= new SharedCache(WRITERS_MAX);
  const key = writerKey(core, token);
  writers.byToken.set(
    ownerOf(namespace, mount.uuid),
    key,
    (writers.byToken.get(key) ?? new Map()).set(mount.uuid, hasArrived),
  );
  const late = core.memory.of(LATE_WRITES);
  if (hasLateWrites(core) && late.length === WRITERS_MAX) late.shift();
  late.push(hasArrived);
  core.workers?.reviewGrant();
}

/** Whether a late write is pending. Only the main thread knows which token made it, so request workers serve nothing meanwhile. */
export function hasLateWrites({ memory }: Core): boolean {
  const late = memory.of(LATE_WRITES);
  while (late[0]?.()) late.shift();
  return late.length > 0;
}

/** Before a request is routed: waits a bounded time for data that it may need. Undefined when there is nothing to wait for. */
export function awaitFreshData(
  core: Core,
  request: Request,
  declaration: RoutedRequest['declaration'],
  stepAside: StepAside,
): Promise<void> | undefined {
  const { performance } = core.replication;
  const mode = performance.mode();
  if (
    (mode !== 'secondary' && mode !== 'bootstrapping') ||
    isClusterLocal({ path: request.path, declaration })
  )
    return;
  if (unservable(core, request) !== undefined) {
    const ended = stepAside(() =>
      until(core, SYNC_WAIT_MS_MAX, () => unservable(core, request) === undefined),
    );
    return ended.then(() => refuseUnservable(core, request));
  }
  if (pendingMounts(core, request).length === 0 || !performance.isConnected()) return;
  return stepAside(() => until(core, walWaitMs(core), () => pendingMounts(core, request).length === 0));
}

/**
 * Throws Refusal 412 if this cluster would serve the request from its own data, although an earlier write of the same token to
 * that mount has not arrived yet.
 */
export function refuseStale({ core, request, target, placement }: Pass): void {
  if (placement === undefined || isClusterLocal({ path: request.path, declaration: target.declaration }))
    return;
  const mayMiss = placement === 'serve' || (placement === 'local' && isRead(request));
  if (mayMiss && pendingMounts(core, request).includes(target.mount.uuid))
    throw new Refusal(412, FORWARDING_TEXT.ownWritePending);
}

/** Checks again after a handler that the data is consistent: a resynchronization may have begun while it ran. */
export function confirmConsistent({ core, request, target, placement }: Pass): void {
  if (placement !== undefined && !isClusterLocal({ path: request.path, declaration: target.declaration }))
    refuseUnservable(core, request);
}

/** Returns why the request cannot be served now, if so. During the initial sync the data here is about to be replaced. */
function unservable(core: Core, request: Request): string | undefined {
  const { performance } = core.replication;
  // A DR secondary must be able to unwrap its activation token: a resynchronization lasts as long as the primary is away.
  if (performance.isPartial() && request.path !== 'sys/wrapping/unwrap') return PERFORMANCE_TEXT.partial;
  return performance.roles.running()?.kind === 'bootstrapping' ? DR_TEXT.bootstrapping : undefined;
}

function refuseUnservable(core: Core, request: Request): void {
  const reason = unservable(core, request);
  if (reason !== undefined) throw new Refusal(503, reason);
}

/** The mounts at which a write of this token has not arrived. */
function pendingMounts(core: Core, { token }: Request): readonly string[] {
  const { byToken } = core.memory.of(WRITERS);
  if (byToken === undefined || token === undefined) return [];
  const key = writerKey(core, token);
  const pending = [...(byToken.get(key) ?? [])].filter(([, hasArrived]) => !hasArrived());
  if (pending.length === 0) byToken.delete(key);
  return pending.map(([uuid]) => uuid);
}

function writerKey({ env }: Core, token: string): string {
  return toHex(env.crypto.sha256(utf8(token)));
}

async function until({ env: { clock, timers } }: Core, waitMs: number, holds: () => boolean): Promise<void> {
  const deadline = clock.monotonic() + waitMs;
  while (!holds() && clock.monotonic() < deadline) await timers.sleep(POLL_MS);
}

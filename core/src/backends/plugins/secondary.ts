/** A shared mount on a performance secondary. Its plugin runs here too, and reports when a call needs the primary. */
import type { Signal } from '../../base/env.ts';
import type { PluginBackend, PluginReply, PluginRequest } from '../../base/plugins.ts';
import { Refusal } from '../../base/refusal.ts';
import { orAborted, withDeadline } from '../../base/scope.ts';
import type { Hosting } from '../../model/logical/delegate.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import { heldMounts, includesMount } from '../../model/mounts/mount-set.ts';
import { WrongCredentials } from '../auth/lockout/wrong-credentials.ts';
import { RAW_ENTRIES } from './entries.ts';
import { refusalIn } from './errors.ts';
import { LOCAL_ENTRIES } from './storage-paths.ts';

/** The SDK's `ErrReadOnly`. Plugins compare this text, and return it to have a request forwarded. */
export const READ_ONLY = 'cannot write to readonly storage';

/** Beyond either limit the session is replaced, which drops all that the plugin has cached. */
const PENDING_KEYS_MAX = 1000;
const BATCH_MS_MAX = 10_000;

export function isReplica({ hosting, local }: MountInstance): boolean {
  return !local && hosting?.performance.mode() === 'secondary';
}

export function needsPrimary(instance: MountInstance, reply: PluginReply): boolean {
  const refusal = isReplica(instance) ? refusalIn(reply) : undefined;
  // An error may repeat the client's words, and the primary counts no failed login.
  if (refusal === undefined || refusal instanceof WrongCredentials) return false;
  return [refusal.message, reply.error?.message].some((text) => text?.includes(READ_ONLY));
}

/**
 * Throws if the mount's data is missing here. A plugin that finds none of its data could report a secret as revoked, so the lease
 * waits instead.
 */
export async function mustHaveData(hosting: Hosting, { store, local, uuid }: MountInstance): Promise<void> {
  if (local || hosting.performance.mode() === 'disabled') return;
  if (hosting.performance.isPartial())
    throw new Refusal(503, 'the data of this mount is being resynchronized; try again');
  if (!includesMount(await store.read(heldMounts), uuid))
    throw new Refusal(503, 'a paths filter keeps the data of this mount from this cluster');
}

/**
 * Whether only the primary can revoke a secret, because a paths filter has taken the mount. An allow list also does that at a
 * disable. The primary's plugin lacks this cluster's local entries, and without them could report the secret as revoked.
 */
export async function revokesOnPrimary(instance: MountInstance, isOfPrimary: boolean): Promise<boolean> {
  if (!isReplica(instance)) return false;
  return instance.store.read(async (tx) => {
    if (includesMount(await heldMounts(tx), instance.uuid)) return false;
    return isOfPrimary || (await (await instance.view(tx)).scan(LOCAL_ENTRIES + RAW_ENTRIES, 1)).length === 0;
  });
}

/** Renews or revokes, on the primary if that writes shared data or the primary has issued the secret. */
export async function handleLease(
  instance: MountInstance,
  backend: PluginBackend,
  request: PluginRequest,
  signal: Signal,
  isOfPrimary = false,
): Promise<PluginReply> {
  const { hosting } = instance;
  if (hosting === undefined || !isReplica(instance)) return backend.handle(request, signal);
  const reply = isOfPrimary ? undefined : await backend.handle(request, signal);
  if (reply !== undefined && !needsPrimary(instance, reply)) return reply;
  const connection = { ...request.connection, peerCertificates: undefined };
  return orAborted(hosting.callPrimary(instance, { ...request, connection }), signal);
}

/**
 * Notifies a plugin of the keys that the primary has changed.
 *
 * Invariant: `done` resolves only when the plugin has been notified of every earlier commit, so no call is served from a stale
 * cache.
 */
export class Invalidations {
  readonly #hosting: Hosting;
  readonly #backend = Promise.withResolvers<PluginBackend>();
  #pending: Set<string> | undefined;
  #last: Promise<void> = Promise.resolve();

  /** It starts before the plugin's setup, which may read already. */
  constructor(hosting: Hosting, instance: MountInstance, until: Signal) {
    this.#hosting = hosting;
    const prefix = instance.prefix + RAW_ENTRIES;
    const replace = () => (until.aborted ? undefined : instance.plugins.release());
    hosting.watch(until, (keys) => {
      for (const key of keys) {
        if (!key.startsWith(prefix)) continue;
        if (this.#pending === undefined) {
          const batch = new Set<string>();
          this.#pending = batch;
          this.#last = this.#last.then(() => this.#send(batch));
          this.#last.catch(replace);
        }
        if (this.#pending.size <= PENDING_KEYS_MAX) this.#pending.add(key.slice(prefix.length));
      }
    });
  }

  start(backend: PluginBackend): void {
    this.#backend.resolve(backend);
  }

  done(): Promise<void> {
    return this.#last;
  }

  async #send(batch: ReadonlySet<string>): Promise<void> {
    const backend = await this.#backend.promise;
    const behind = () =>
      new Refusal(503, 'the plugin is catching up with the performance primary; try again');
    this.#pending = undefined;
    if (batch.size > PENDING_KEYS_MAX) throw behind();
    await withDeadline(this.#hosting.env.timers, BATCH_MS_MAX, 'timed out', async (signal) => {
      for (const key of batch) await backend.invalidate(key, signal);
    }).catch(() => Promise.reject(behind()));
  }
}

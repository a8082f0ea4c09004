/**
 * Plugin support for a shared mount on a performance secondary. The plugin runs on the secondary too, and returns a read-only
 * error when a call must go to the primary.
 */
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

/** Limits on pending cache invalidations. Beyond either, the plugin session is replaced, which drops the plugin's whole cache. */
const PENDING_KEYS_MAX = 1000;
const BATCH_MS_MAX = 10_000;

/** Whether this is a shared mount on a performance secondary. */
export function isReplica({ hosting, local }: MountInstance): boolean {
  return !local && hosting?.performance.mode() === 'secondary';
}

/** Whether the reply says that the plugin tried to write shared data, so that the request must be forwarded. */
export function needsPrimary(instance: MountInstance, reply: PluginReply): boolean {
  const refusal = isReplica(instance) ? refusalIn(reply) : undefined;
  // A failed login is never forwarded: its error may quote the client's input, and the primary would not count the failure.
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
 * Whether a secret must be revoked on the primary, because a paths filter has removed the mount's data from this cluster. An
 * allow list also does that when the mount is disabled. A secret that this cluster issued stays here if the mount has local
 * entries: the primary's plugin lacks them, and could wrongly report the secret as revoked.
 */
export async function revokesOnPrimary(instance: MountInstance, isOfPrimary: boolean): Promise<boolean> {
  if (!isReplica(instance)) return false;
  return instance.store.read(async (tx) => {
    if (includesMount(await heldMounts(tx), instance.uuid)) return false;
    return isOfPrimary || (await (await instance.view(tx)).scan(LOCAL_ENTRIES + RAW_ENTRIES, 1)).length === 0;
  });
}

/**
 * Sends a lease renewal or revocation to the plugin. It goes to the primary if it writes shared data, or if the primary issued
 * the secret (`isOfPrimary`).
 */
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

  /** Supplies the plugin's backend once it is set up. Changed keys are queued until then. */
  start(backend: PluginBackend): void {
    this.#backend.resolve(backend);
  }

  /** Resolves when the plugin has been notified of all changes so far. */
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

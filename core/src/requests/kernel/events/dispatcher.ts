/**
 * Turns commits into events and delivers them to the subscribers (`Audience`), in order. It runs while the active node has
 * subscribers.
 *
 * Invariants
 *   -   A commit is only queued, and never waits for delivery.
 *   -   An open subscription has missed no event. If an event would be lost, the subscription is ended.
 */
import { uuid } from '../../../base/ids.ts';
import { Jobs } from '../../../base/jobs.ts';
import { adaptivePace, type Pace } from '../../../base/pace.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Owner } from '../../../base/shares.ts';
import type { SubscriptionEnd } from '../../../model/events/event.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import type { MountEvent } from '../../../model/logical/mount-events.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { StoredWrite } from '../../../storage/barrier/barrier.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { EncodedRecord, LogRecord } from '../../../storage/ledger/ledger.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { indexHeader } from '../consistency/headers.ts';
import type { Core } from '../core.ts';
import { Audience, type NewSubscriber, type Recipients } from './audience.ts';
import { CatchUps } from './catch-up.ts';
import { type ClusterEvent, eventFromHistory } from './cluster-events.ts';
import { committedWrites, ENGINE_PREFIX_PATTERN, plaintextOf } from './committed-writes.ts';
import { engineEvent } from './engine-event.ts';
import { isSecretLeaseKey, LeaseWatch, leaseEvent } from './lease-events.ts';
import { MountWatch } from './mount-watch.ts';

type Item =
  | {
      readonly kind: 'commit';
      readonly records: readonly EncodedRecord[];
      readonly replicated: readonly StoredWrite[] | undefined;
    }
  | { readonly kind: 'mount-table'; readonly records: readonly EncodedRecord[] }
  | { readonly kind: 'of-mount'; readonly prefix: string; readonly event: MountEvent }
  | { readonly kind: 'of-cluster'; readonly event: ClusterEvent }
  | { readonly kind: 'resync'; readonly mount: MountEntry | undefined };

/** `queued` is on the monotonic clock. */
type Queued = {
  readonly item: Item;
  readonly sequence: number;
  readonly bytes: number;
  readonly queued: number;
};

/** State shared by the items that are taken from the queue together. */
type Round = { readonly pace: Pace; index?: string | undefined };

const QUEUE_BYTES_MAX: number = 128 * 1024 * 1024;
/** Counted for each item, beside its WAL entries. */
const ITEM_BYTES = 256;
const BACKLOG_MS_MAX = 5000;
/** How soon an expired token, a backlog and a node that has stopped serving are noticed. */
const CHECK_INTERVAL_MS = 500;
/** From this many commits a second on, events are sent in batches, which take less CPU time from the writers. */
const BUSY_COMMITS_MIN = 100;
const BATCH_MS = 100;
const DRAIN_MS_MAX = 1000;
/** How long the dispatcher outlives its last subscriber, so that a reconnect needs no new scan of the mount table. */
const IDLE_MS_MAX = 60_000;

export const NOT_SERVING: SubscriptionEnd = { kind: 'unavailable', reason: 'this node has stopped serving' };
const REPLACED: SubscriptionEnd = { kind: 'resync', reason: 'the data of this cluster is being replaced' };
const LOST: SubscriptionEnd = { kind: 'resync', reason: 'the server could not send all events' };

/**
 * Whether this node may have event subscribers: it is active, reaches its storage, is in service, and is not in the middle of a
 * Merkle sync with a performance primary.
 */
export function isServing(core: Core): boolean {
  const { replication, ha } = core;
  if (core.nodeState() !== 'active' || ha.database.isUnreachable()) return false;
  return !replication.isOutOfService() && !replication.performance.isPartial();
}

export class Dispatcher {
  readonly #core: Core;
  readonly #source: string;
  readonly #scope: Scope = createScope();
  readonly #audience: Audience;
  readonly #mounts: MountWatch;
  readonly #catchUps: CatchUps;
  /** Defined only while a subscriber wants lease events. It must see every write of a lease. */
  #leases: LeaseWatch | undefined;
  readonly #unwatch: readonly (() => void)[];
  readonly #queue: Queued[] = [];
  #bytes = 0;
  #sequence = 0;
  #isDraining = false;
  /** The item that is being delivered. */
  #current: Queued | undefined;
  #idleMs = 0;
  /** WAL entries since the last check. */
  #commits = 0;
  #isBusy = false;
  /** Once it is set, nothing joins the queue. */
  #ending: SubscriptionEnd | undefined;

  constructor(core: Core) {
    const { barrier, replication, config, env } = core;
    this.#core = core;
    this.#source = `vault://${encodeURIComponent(config.raftNodeId || (core.identity()?.clusterName ?? ''))}`;
    this.#audience = new Audience(core);
    this.#mounts = new MountWatch(core, this.#scope, {
      changed: (mount, sequence) => this.enqueue({ kind: 'resync', mount }, sequence),
      failed: this.#fail,
    });
    this.#catchUps = new CatchUps(core, this.#scope, this.#source, this.#fail);
    this.#unwatch = [
      barrier.ledger.onChange((keys, _head, records) => this.#committed(keys, records)),
      barrier.ledger.onReplace(() => this.#end(REPLACED)),
      barrier.onRootKey(() => {
        this.#audience.invalidateBatchTokens();
        this.#wake();
      }),
      replication.history.watch((notice) =>
        this.enqueue({ kind: 'of-cluster', event: eventFromHistory('dr', notice) }),
      ),
      replication.performanceMonitor.history.watch((notice) =>
        this.enqueue({ kind: 'of-cluster', event: eventFromHistory('performance', notice) }),
      ),
    ];
    new Jobs(env, undefined, this.#scope).every(CHECK_INTERVAL_MS, {
      name: 'check event subscriptions',
      run: async () => this.#check(),
      failure: (error) => void this.#fail(error),
    });
  }

  get isOpen(): boolean {
    return this.#ending === undefined;
  }

  /** Whether `owner` may open another subscription. */
  hasCapacity(owner: Owner): boolean {
    return this.#audience.hasCapacity(owner);
  }

  /** Registers a subscriber, and returns the function that removes it. */
  add(joining: NewSubscriber): () => void {
    const membership = this.#audience.add(joining, this.#sequence);
    if (joining.catchUp) this.#catchUps.add({ ...joining, ...membership }, joining.catchUp);
    this.#wake();
    return membership.remove;
  }

  /** Queues an item for delivery. If the queue overflows, all subscriptions end. */
  enqueue(item: Item, sequence: number = ++this.#sequence): void {
    if (!this.isOpen || (this.#audience.size === 0 && item.kind !== 'mount-table')) return;
    const bytes = bytesOf(item);
    this.#queue.push({ item, sequence, bytes, queued: this.#core.env.clock.monotonic() });
    this.#bytes += bytes;
    if (this.#bytes > QUEUE_BYTES_MAX) this.#end(LOST);
    else this.#wake();
  }

  /**
   * Ends all subscriptions, after delivering the queued events, any role change that has not been reported yet, and `last`. It
   * returns without waiting for that.
   */
  close(ending: SubscriptionEnd, last?: ClusterEvent): void {
    if (!this.isOpen) return;
    const { replication, env } = this.#core;
    replication.history.sample();
    replication.performanceMonitor.history.sample();
    if (last !== undefined) this.enqueue({ kind: 'of-cluster', event: last });
    this.#ending = ending;
    this.#wake();
    this.#scope.run(
      (signal) => env.timers.sleep(DRAIN_MS_MAX, signal).then(() => this.#end(ending)),
      this.#fail,
    );
  }

  #committed(keys: readonly string[], records: readonly EncodedRecord[]): void {
    const role = this.#core.replication.performance.roles.running();
    const applier = role?.kind === 'secondary' ? role.applier : undefined;
    // During a Merkle sync, tokens and policies are a mix of old and new entries too, so nothing more is delivered.
    if (applier?.isPartial) this.#end(REPLACED);
    this.#audience.invalidate(keys);
    if (!this.isOpen) return;
    this.#commits += records.length;
    if (this.#mounts.committed(keys, ++this.#sequence)) this.enqueue({ kind: 'mount-table', records });
    const { wantsEngines, wantsLeases } = this.#audience;
    this.#leases = wantsLeases ? (this.#leases ?? new LeaseWatch(this.#core.store)) : undefined;
    if (
      keys.some(
        (key) => (wantsEngines && ENGINE_PREFIX_PATTERN.test(key)) || (wantsLeases && isSecretLeaseKey(key)),
      )
    )
      this.enqueue({ kind: 'commit', records, replicated: applier?.uncommitted });
    else if (this.#audience.hasStale) this.#wake();
  }

  #check(): void {
    const now = this.#core.env.clock.monotonic();
    this.#idleMs = this.#audience.size === 0 ? this.#idleMs + CHECK_INTERVAL_MS : 0;
    if (!isServing(this.#core) || this.#idleMs >= IDLE_MS_MAX) this.close(NOT_SERVING);
    this.#isBusy = (this.#commits * 1000) / CHECK_INTERVAL_MS >= BUSY_COMMITS_MIN;
    this.#commits = 0;
    const backlogMs = now - (this.#current?.queued ?? now);
    if (backlogMs > BACKLOG_MS_MAX || this.#bytes > QUEUE_BYTES_MAX / 4) this.#audience.shed();
    else this.#audience.forgetWork();
    // The previous dispatcher may have set the gauge last.
    this.#audience.publishSize();
    this.#audience.invalidateExpired();
    if (this.#audience.hasStale) this.#wake();
  }

  #wake(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    this.#scope.run(() => this.#drain(), this.#fail);
  }

  async #drain(): Promise<void> {
    const { env } = this.#core;
    const { signal } = this.#scope;
    while (this.#queue.length > 0 || (this.isOpen && this.#audience.hasStale)) {
      // Yield, so that the writers get their responses first, and the barrier loads any key that the commit added.
      await env.timers.sleep(this.#isBusy && this.isOpen ? BATCH_MS : 0, signal);
      const round: Round = { pace: adaptivePace(env) };
      const batch = this.#queue.splice(0).reverse();
      await this.#audience.refresh(round.pace);
      for (this.#current = batch.pop(); this.#current && !signal.aborted; this.#current = batch.pop()) {
        await this.#dispatch(this.#current, round);
        this.#bytes -= this.#current.bytes;
      }
    }
    this.#isDraining = false;
    if (this.#ending !== undefined) this.#end(this.#ending);
  }

  async #dispatch({ item, sequence }: Queued, round: Round): Promise<void> {
    const { barrier, backends, env } = this.#core;
    if (item.kind === 'resync') return this.#audience.resync(item.mount, sequence, round.pace);
    if (item.kind === 'mount-table') return this.#mounts.review(item.records, round.pace);
    if (item.kind === 'of-cluster') {
      const event = {
        ...item.event,
        id: uuid(env.entropy),
        source: this.#source,
        time: env.clock.now(),
        namespace: '',
      };
      return this.#audience.deliver(event, undefined, sequence, round.pace);
    }
    if (item.kind === 'of-mount') {
      const mount = await this.#mounts.find(item.prefix);
      if (mount === undefined || !(mount.plugin ?? backendAt(backends, mount)?.events)) return;
      return this.#deliver(mount, item.event, env.clock.now(), sequence, round);
    }
    for (const { bytes } of item.records) {
      const record = decodeRecord(bytes);
      const { time } = record;
      for (const write of committedWrites(barrier, record, item.replicated)) {
        await round.pace();
        const mount = await this.#mounts.ownerOf(write.prefix);
        if (mount === undefined) continue;
        const source = backendAt(backends, mount)?.events;
        for (const event of source?.eventsOf(write, mount) ?? [])
          await this.#deliver(mount, event, time, sequence, round);
        if (!this.#audience.hasVersionCaches) continue;
        for (const event of source?.versionEventsOf?.(write, env.clock.now()) ?? []) {
          const details = { ...event.details, cache_invalidation: 'true' };
          await this.#deliver(mount, { ...event, details }, time, sequence, round, 'version-caches');
        }
      }
      await this.#deliverLeases(record, sequence, round);
      await round.pace();
    }
  }

  async #deliverLeases({ ops, time }: LogRecord, sequence: number, round: Round): Promise<void> {
    const { barrier, env } = this.#core;
    for (const { key, value } of ops) {
      if (this.#leases === undefined || !isSecretLeaseKey(key)) continue;
      const row = value && parseJsonEntry<SecretLease>(plaintextOf(barrier, key, value));
      const change = await this.#leases.changeOf(key, row);
      await round.pace();
      if (change === undefined) continue;
      round.index ??= await indexHeader(this.#core, 0);
      const event = leaseEvent(env.entropy, change, { source: this.#source, time, index: round.index });
      await this.#audience.deliver(event, change.namespace, sequence, round.pace);
    }
  }

  async #deliver(
    mount: MountEntry,
    given: MountEvent,
    time: number,
    sequence: number,
    round: Round,
    to?: Recipients,
  ): Promise<void> {
    round.index ??= await indexHeader(this.#core, 0);
    const origin = { source: this.#source, time, index: round.index };
    const event = engineEvent(this.#core.env.entropy, mount, given, origin);
    await this.#audience.deliver(event, mount.namespace, sequence, round.pace, to);
  }

  readonly #fail = (error: unknown): void => {
    if (this.isOpen)
      this.#core.env.log
        .named('core')
        .write('warn', 'failed to send events; closing all subscriptions', { reason: String(error) });
    this.#end(LOST);
  };

  #end(ending: SubscriptionEnd): void {
    this.#ending ??= ending;
    this.#queue.length = 0;
    for (const unwatch of this.#unwatch) unwatch();
    void this.#scope.end();
    this.#audience.endAll(this.#ending);
  }
}

function bytesOf(item: Item): number {
  if (!('records' in item)) return ITEM_BYTES;
  const writes = item.kind === 'commit' ? item.replicated : undefined;
  const replicated = writes?.reduce((sum, { value }) => sum + (value?.length ?? 0), 0) ?? 0;
  return item.records.reduce((sum, { bytes }) => sum + bytes.length, ITEM_BYTES + replicated);
}

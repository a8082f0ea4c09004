/**
 * Keeps the event subscribers of a node, and decides which of them gets each event. A subscriber's rights are its token's
 * policies, with one grant (ACL) for each namespace. Its owner is the namespace and user whose share of the subscription limit it
 * uses. One task calls the asynchronous methods, one at a time.
 *
 * Invariants
 *   -   Rights are cached with the keys that they were read from. A commit of such a key makes them stale at once, and stale or
 *       expired rights are loaded again before the next event.
 *   -   The indexes only find candidates. The Acl decides each event.
 *   -   A filter sees only allowed events, or its running time would tell of hidden paths.
 */

import { matchesAny } from '@holdfast/api/glob';
import { parsePattern, reachesBelow } from '@holdfast/api/policy-pattern';
import {
  isWithin,
  type Namespace,
  namespacePath,
  relativeTo,
  sameNamespace,
} from '../../../base/namespace.ts';
import type { Pace } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { type Owner, Shares } from '../../../base/shares.ts';
import type { Event, EventSink, SubscriptionEnd } from '../../../model/events/event.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { isBatchText } from '../../../model/tokens/token-text.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';
import { LEASE_EVENT_TYPES } from './lease-events.ts';
import { PathIndex } from './path-index.ts';
import {
  allows,
  type Grant,
  hasExpired,
  type Interest,
  loadGrant,
  loadRights,
  type Rights,
} from './rights.ts';

export type NewSubscriber = Interest & { readonly owner: Owner; readonly sink: EventSink };

/** Who gets an event: all subscribers, or only those that cache individual secret versions. */
export type Recipients = 'all' | 'version-caches';

/** A subscriber's handle on its registration. */
export type Membership = {
  readonly engines: readonly string[];
  isOpen(): boolean;
  /** Runs its filter, for an event that it may see. */
  wants(shown: Event): boolean;
  /** Ends the subscription. */
  fail(failure: unknown): void;
  /** Removes the subscriber without calling its sink. */
  remove(): void;
};

type Subscriber = NewSubscriber & {
  /** The subscriber gets the events with a higher sequence number. */
  readonly since: number;
  /** The engines that have events of its type. */
  readonly engines: readonly string[];
  rights: Rights | undefined;
  /**
   * The policy path patterns before the last reload. Deleting a namespace removes the rights in it before its mounts, and the
   * subscriber must still be told that those mounts are gone.
   */
  former: readonly string[];
};

const SUBSCRIPTIONS_MAX = 16_384;
/** One tenant's share of the subscriptions. It is less than one listener accepts, so that no tenant can fill a listener either. */
const TENANT_FRACTION = 1 / 8;
/** Maximum number of grants cached for one subscriber. */
const GRANTS_MAX = 64;
/** With fewer candidates for the average event, no subscriber is the cause of a backlog. */
const COSTLY_FAN_OUT_MIN = 8;
/** Time spent matching is converted to cost at this rate: so many ms count as one more candidate. */
const CANDIDATE_MS = 0.1;

const LOCKED: SubscriptionEnd = { kind: 'resync', reason: 'data has changed in a locked namespace' };
const MOUNT_CHANGED: SubscriptionEnd = {
  kind: 'resync',
  reason: 'a secrets engine was disabled, moved or replaced',
};
const TOO_COSTLY: SubscriptionEnd = {
  kind: 'resync',
  reason: 'this subscription matches more events than the server can send',
};
const FILTER_FAILED: SubscriptionEnd = {
  kind: 'resync',
  reason: 'the filter is too costly for an event; simplify it',
};
const UNCHECKED: SubscriptionEnd = { kind: 'unavailable', reason: 'the token could not be checked' };

export class Audience {
  readonly #core: Core;
  readonly #all = new Set<Subscriber>();
  readonly #stale = new Set<Subscriber>();
  readonly #ofEngines = new Set<Subscriber>();
  readonly #ofLeases = new Set<Subscriber>();
  readonly #versionCaches = new Set<Subscriber>();
  readonly #shares = new Shares(SUBSCRIPTIONS_MAX, TENANT_FRACTION);
  /** The subscribers whose filter names its data paths. The others are in `#byPolicy`. Paths are relative to the root namespace. */
  readonly #byFilter = new PathIndex<Subscriber>();
  readonly #byPolicy = new PathIndex<Subscriber>();
  readonly #byStorageKey = new PathIndex<Subscriber>();
  /** The cost of each subscriber since `forgetWork`, in candidates, and the number of events in that time. */
  readonly #work = new Map<Subscriber, number>();
  #events = 0;

  constructor(core: Core) {
    this.#core = core;
  }

  get size(): number {
    return this.#all.size;
  }

  get hasStale(): boolean {
    return this.#stale.size > 0;
  }

  get wantsEngines(): boolean {
    return this.#ofEngines.size > 0;
  }

  get wantsLeases(): boolean {
    return this.#ofLeases.size > 0;
  }

  get hasVersionCaches(): boolean {
    return this.#versionCaches.size > 0;
  }

  publishSize(): void {
    this.#core.env.metrics.gauge('vault.events.subscriptions', this.size);
  }

  /** Whether `owner` may open another subscription. */
  hasCapacity(owner: Owner): boolean {
    return this.#shares.available(owner) > 0;
  }

  /** Registers a subscriber for the events with a sequence number above `since`. */
  add(joining: NewSubscriber, since: number): Membership {
    const engines = this.#core.backends
      .filter(({ events }) => events?.types.some((type) => matchesAny([joining.type], type)))
      .map(({ name }) => name);
    const subscriber: Subscriber = { ...joining, since, engines, rights: undefined, former: [] };
    this.#all.add(subscriber);
    this.#stale.add(subscriber);
    if (engines.length > 0) this.#ofEngines.add(subscriber);
    if (asksForLeases(joining)) this.#ofLeases.add(subscriber);
    if (joining.cachesVersions) this.#versionCaches.add(subscriber);
    for (const path of joining.filter.dataPaths ?? []) this.#byFilter.add(subscriber, path);
    this.#count(subscriber, 1);
    return {
      engines,
      isOpen: () => this.#all.has(subscriber),
      wants: (shown) => this.#wants(subscriber, shown),
      fail: (failure) => this.#end(subscriber, endingFor(failure)),
      remove: () => this.#remove(subscriber),
    };
  }

  /** Marks the rights that were read from these storage keys as stale. */
  invalidate(keys: readonly string[]): void {
    for (const key of keys) this.#byStorageKey.collect(key, this.#stale);
  }

  /**
   * Marks the rights of batch tokens as stale. Batch tokens have no storage key to watch, and a root key rotation may revoke
   * them.
   */
  invalidateBatchTokens(): void {
    for (const subscriber of this.#all)
      if (isBatchText(subscriber.request.token ?? '')) this.#stale.add(subscriber);
  }

  invalidateExpired(): void {
    for (const subscriber of this.#all)
      if (subscriber.rights && hasExpired(this.#core, subscriber.rights)) this.#stale.add(subscriber);
  }

  /** Loads the rights that are stale now. What becomes stale meanwhile waits, so that no token can hold up the events of others. */
  async refresh(pace: Pace): Promise<void> {
    for (const subscriber of [...this.#stale]) {
      await this.#reload(subscriber);
      await pace();
    }
  }

  /** Sends an event to the subscribers that may see it. `event.namespace` is relative to the root. */
  async deliver(
    event: Event,
    namespace: Namespace | undefined,
    sequence: number,
    pace: Pace,
    to: Recipients = 'all',
  ): Promise<void> {
    let delivered = 0;
    this.#events += 1;
    for (const subscriber of this.#candidatesFor(event)) {
      if (subscriber.since >= sequence || !mayCover(subscriber, namespace)) continue;
      if (to === 'version-caches' && !subscriber.cachesVersions) continue;
      await pace();
      const isAsked = () => covers(subscriber, namespace) && matchesAny([subscriber.type], event.type);
      if (!this.#charged(subscriber, 1, isAsked)) continue;
      const grant =
        this.#cachedGrant(subscriber, namespace) ?? (await this.#loadGrant(subscriber, namespace));
      if (grant === undefined) continue;
      const shown = shownTo(subscriber, event);
      if (
        !this.#charged(
          subscriber,
          0,
          () => this.#allows(subscriber, grant, event) && this.#wants(subscriber, shown),
        )
      )
        continue;
      if (!grant.isLocked) {
        subscriber.sink.take(shown);
        delivered += 1;
      } else if (event.metadata['modified'] === 'true') this.#end(subscriber, LOCKED);
    }
    if (delivered > 0) this.#core.env.metrics.increment('vault.events.delivered', delivered);
  }

  /**
   * Ends the subscriptions that could get events of `mount`, or of any mount if it is undefined. Their clients must then read
   * their secrets again.
   */
  async resync(mount: MountEntry | undefined, sequence: number, pace: Pace): Promise<void> {
    for (const subscriber of this.#ofEngines) {
      if (subscriber.since < sequence && (mount === undefined || watches(subscriber, mount)))
        this.#end(subscriber, MOUNT_CHANGED);
      await pace();
    }
  }

  /** Under a backlog: ends the busiest subscriptions of the tenant that causes the most work. */
  shed(): void {
    const byOwner = new Shares();
    for (const [{ owner }, work] of this.#work) byOwner.change(owner, work);
    if (byOwner.held() >= COSTLY_FAN_OUT_MIN * this.#events) {
      const [tenant] = byOwner.largest();
      const ofTenant = [...this.#work].filter(([{ owner }]) => owner[0] === tenant);
      const most = ofTenant.reduce((max, [, work]) => Math.max(max, work), 0);
      for (const [subscriber, work] of ofTenant) if (2 * work >= most) this.#end(subscriber, TOO_COSTLY);
    }
    this.forgetWork();
  }

  /** Resets the costs by which `shed` chooses the subscriptions to end. */
  forgetWork(): void {
    this.#work.clear();
    this.#events = 0;
  }

  endAll(ending: SubscriptionEnd): void {
    for (const subscriber of this.#all) this.#end(subscriber, ending);
  }

  /** Adds `work` and the time of `check` to the subscriber's cost. False for one that has ended. */
  #charged(subscriber: Subscriber, work: number, check: () => boolean): boolean {
    if (!this.#all.has(subscriber)) return false;
    const { clock } = this.#core.env;
    const begun = clock.monotonic();
    const passes = check();
    const cost = work + Math.floor((clock.monotonic() - begun) / CANDIDATE_MS);
    if (cost > 0 && this.#all.has(subscriber))
      this.#work.set(subscriber, (this.#work.get(subscriber) ?? 0) + cost);
    return passes;
  }

  #allows(subscriber: Subscriber, { acl }: Grant, event: Event): boolean {
    try {
      return allows(acl, event);
    } catch (failure) {
      this.#end(subscriber, endingFor(failure));
      return false;
    }
  }

  #wants(subscriber: Subscriber, event: Event): boolean {
    try {
      return matchesFilter(subscriber, event);
    } catch {
      this.#end(subscriber, FILTER_FAILED);
      return false;
    }
  }

  #candidatesFor({ namespace, metadata: { path, data_path: dataPath } }: Event): ReadonlySet<Subscriber> {
    const found = new Set<Subscriber>();
    this.#byFilter.collect(dataPath ?? '', found);
    this.#byPolicy.collect(namespace + path, found);
    if (dataPath !== undefined && dataPath !== path) this.#byPolicy.collect(namespace + dataPath, found);
    return found;
  }

  #currentRights(subscriber: Subscriber): Rights | undefined {
    const { rights } = subscriber;
    return rights && !this.#stale.has(subscriber) && !hasExpired(this.#core, rights) ? rights : undefined;
  }

  #cachedGrant(subscriber: Subscriber, namespace: Namespace | undefined): Grant | undefined {
    return this.#currentRights(subscriber)?.grants.get(namespace?.id);
  }

  async #loadGrant(subscriber: Subscriber, namespace: Namespace | undefined): Promise<Grant | undefined> {
    const current = this.#currentRights(subscriber);
    const rights = current && current.grants.size < GRANTS_MAX ? current : await this.#reload(subscriber);
    if (rights === undefined) return undefined;
    const grant =
      rights.grants.get(namespace?.id) ??
      (await this.#read(subscriber, (tx) => loadGrant(tx, this.#core, rights.token, namespace)));
    if (grant !== undefined) rights.grants.set(namespace?.id, grant);
    return grant;
  }

  async #reload(subscriber: Subscriber): Promise<Rights | undefined> {
    this.#stale.delete(subscriber);
    this.#byStorageKey.delete(subscriber);
    const rights = await this.#read(subscriber, (tx) => loadRights(tx, this.#core, subscriber));
    if (rights === undefined || !this.#all.has(subscriber)) return undefined;
    const before = subscriber.rights?.patterns ?? [];
    subscriber.rights = rights;
    if (before.length === rights.patterns.length && before.every((one, at) => one === rights.patterns[at]))
      return rights;
    subscriber.former = before;
    this.#byPolicy.delete(subscriber);
    if (subscriber.filter.dataPaths === undefined)
      for (const pattern of rights.patterns) this.#byPolicy.add(subscriber, pattern);
    return rights;
  }

  /**
   * Runs a read transaction for a subscriber's rights. Each key is watched before it is read, so no commit falls in between. Any
   * failure ends the subscription.
   */
  async #read<T>(subscriber: Subscriber, work: (tx: ReadTx) => Promise<T>): Promise<T | undefined> {
    if (!this.#all.has(subscriber)) return undefined;
    const watch = (key: string, glob = '') => {
      if (this.#all.has(subscriber)) this.#byStorageKey.add(subscriber, key + glob);
      return key;
    };
    try {
      return await this.#core.store.read((tx) =>
        work({
          isOutsideSet: tx.isOutsideSet,
          get: (key, reader) => tx.get(watch(key), reader),
          parsed: (key, parse, reader) => tx.parsed(watch(key), parse, reader),
          list: (prefix, page) => tx.list(watch(prefix, '*'), page),
          scan: (prefix, limit, after) => tx.scan(watch(prefix, '*'), limit, after),
        }),
      );
    } catch (failure) {
      this.#end(subscriber, endingFor(failure));
      return undefined;
    }
  }

  #end(subscriber: Subscriber, ending: SubscriptionEnd): void {
    if (!this.#remove(subscriber)) return;
    this.#core.env.metrics.increment('vault.events.ended', 1, { cause: ending.kind });
    subscriber.sink.end(ending);
  }

  #remove(subscriber: Subscriber): boolean {
    if (!this.#all.delete(subscriber)) return false;
    for (const holder of [
      this.#stale,
      this.#ofEngines,
      this.#ofLeases,
      this.#versionCaches,
      this.#work,
      this.#byFilter,
      this.#byPolicy,
      this.#byStorageKey,
    ])
      holder.delete(subscriber);
    this.#count(subscriber, -1);
    return true;
  }

  #count({ owner }: Subscriber, change: number): void {
    this.#shares.change(owner, change);
    this.publishSize();
  }
}

/** Whether the subscription's event type pattern matches any lease event. */
export function asksForLeases(interest: Interest): boolean {
  return LEASE_EVENT_TYPES.some((type) => matchesAny([interest.type], type));
}

/** A cheap precheck for `covers`, without the pattern matching whose cost the subscriber controls. */
function mayCover({ request, namespaces }: Interest, namespace: Namespace | undefined): boolean {
  return (namespaces.length === 0 ? sameNamespace : isWithin)(namespace, request.namespace);
}

/** Whether a subscription includes the events of `namespace`. */
export function covers({ request, namespaces }: Interest, namespace: Namespace | undefined): boolean {
  if (sameNamespace(namespace, request.namespace)) return true;
  if (!isWithin(namespace, request.namespace)) return false;
  return matchesAny(namespaces, relativeTo(request.namespace, namespacePath(namespace)).slice(0, -1));
}

/** Returns the event as this subscriber sees it. A client joins namespace and path, and sends the result to the same listener. */
export function shownTo({ request }: Interest, event: Event): Event {
  const { chroot } = request.listener;
  return chroot === undefined ? event : { ...event, namespace: event.namespace.slice(chroot.length) };
}

function matchesFilter({ filter }: Interest, { type, namespace, metadata, plugin }: Event): boolean {
  return filter.matches({
    event_type: type,
    operation: metadata['operation'] ?? '',
    source_plugin_mount: plugin?.mountPath ?? '',
    data_path: metadata['data_path'] ?? '',
    namespace,
  });
}

function watches(subscriber: Subscriber, mount: MountEntry): boolean {
  const { engines, filter, rights, former } = subscriber;
  if (!engines.includes(mount.type) || !covers(subscriber, mount.namespace)) return false;
  if (filter.dataPaths?.every((path) => !path.startsWith(mount.path))) return false;
  const folder = mountRequestPath(mount).split('/').slice(0, -1);
  return [...(rights?.patterns ?? []), ...former].some((text) => reachesBelow(parsePattern(text), folder));
}

function endingFor(failure: unknown): SubscriptionEnd {
  if (!(failure instanceof Refusal)) return UNCHECKED;
  return { kind: failure.status < 500 ? 'denied' : 'unavailable', reason: failure.errors.join('; ') };
}

/**
 * Sends catch-up events to subscribers that do not reread their secrets when they reconnect: one for each secret that the token
 * may see. A job lists those secrets page by page (a walk) for one or more identical subscriptions, its members.
 *
 * Invariants
 *   -   They bypass the dispatcher's queue, so they delay no other event. They only name a secret, so any order is correct.
 *   -   One throttled task serves all subscribers, a page at a time. Tenants take turns.
 *   -   Subscriptions share a walk only if they are equal in all that authorization reads, and were open before it began.
 *   -   Each page is authorized in a transaction of its own, just before it is sent.
 */
import { matchesAny } from '@holdfast/api/glob';
import { Throttle, TIME_SHARES } from '../../../base/budget.ts';
import { uuid } from '../../../base/ids.ts';
import { type Namespace, namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Scope } from '../../../base/scope.ts';
import type { Event } from '../../../model/events/event.ts';
import { NO_FILTER } from '../../../model/events/filter.ts';
import type { CatchUpKind } from '../../../model/logical/mount-events.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { indexHeader } from '../consistency/headers.ts';
import type { Core } from '../core.ts';
import { covers, type Membership, type NewSubscriber, shownTo } from './audience.ts';
import { eventFromHistory } from './cluster-events.ts';
import { engineEvent } from './engine-event.ts';
import { leaseEvent } from './lease-events.ts';
import { RecentChanges } from './recent-changes.ts';
import { allows, loadGrant, loadRights } from './rights.ts';
import { type Page, secretPages } from './secret-walk.ts';

type Member = NewSubscriber & Membership;

type Job = {
  /** Represents all subscribers of the job, even after it has closed. */
  readonly first: Member;
  readonly kind: CatchUpKind;
  readonly members: Set<Member>;
  /** Each step yields the number of secrets that it has examined. */
  readonly steps: AsyncGenerator<number, void>;
  retries: number;
};

/** Maximum number of secrets sent to one subscription. */
export const CATCH_UP_SECRETS_MAX = 10_000;
/** Rate limit for all subscriptions together. */
export const CATCH_UP_SECRETS_PER_SECOND_MAX = 5000;
/** A further copy of an event costs only a write to a socket. */
const COPIES_PER_SECOND_MAX = 50_000;
/** Pause before retrying a client that has not read what it was sent. */
const RETRY_MS = 250;
/** After this many retries, the other subscribers continue without the slow client. */
const RETRIES_MAX = 8;
const MEMBERS_MAX = 64;

export class CatchUps {
  readonly #core: Core;
  readonly #scope: Scope;
  readonly #source: string;
  readonly #fail: (error: unknown) => void;
  /** Waiting jobs by tenant, in round-robin order. */
  readonly #waiting = new Map<string | undefined, Set<Job>>();
  /** Jobs that have not begun, by `sharingKeyOf`. The longer the backlog, the more subscriptions join each. */
  readonly #gathering = new Map<string | undefined, Job>();
  readonly #recent: RecentChanges;
  readonly #throttle: Throttle;
  #isRunning = false;

  constructor(core: Core, scope: Scope, source: string, fail: (error: unknown) => void) {
    this.#core = core;
    this.#scope = scope;
    this.#source = source;
    this.#fail = fail;
    this.#recent = new RecentChanges(core);
    this.#throttle = new Throttle(core.env, TIME_SHARES.events);
  }

  /** Schedules the catch-up events of a new subscriber, in an identical subscription's job if that has not begun. */
  add(member: Member, kind: CatchUpKind): void {
    const sharingKey = sharingKeyOf(member);
    const members = this.#gathering.get(sharingKey)?.members;
    if (members !== undefined && members.size < MEMBERS_MAX) members.add(member);
    else {
      const job = this.#begin(member, [member], kind);
      if (sharingKey !== undefined) this.#gathering.set(sharingKey, job);
    }
  }

  #begin(first: Member, all: readonly Member[], kind: CatchUpKind): Job {
    const members = new Set(all);
    const job = { first, kind, members, steps: this.#stepsOf(first, members, kind), retries: 0 };
    this.#queue(job);
    return job;
  }

  #queue(job: Job): void {
    const [tenant] = job.first.owner;
    this.#waiting.getOrInsertComputed(tenant, () => new Set()).add(job);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#scope.run(() => this.#run(), this.#fail);
  }

  async #run(): Promise<void> {
    await this.#sleep(0);
    for (const [tenant, jobs] of this.#waiting) {
      const job = this.#takeOpen(jobs);
      this.#waiting.delete(tenant);
      if (jobs.size > 0) this.#waiting.set(tenant, jobs);
      if (job === undefined) continue;
      if (this.#mustWait(job))
        this.#scope.run(() => this.#sleep(RETRY_MS).then(() => this.#queue(job)), this.#fail);
      else await this.#step(job);
    }
    this.#isRunning = false;
  }

  #takeOpen(jobs: Set<Job>): Job | undefined {
    for (const job of jobs) {
      jobs.delete(job);
      const sharingKey = sharingKeyOf(job.first);
      if (this.#gathering.get(sharingKey) === job) this.#gathering.delete(sharingKey);
      for (const member of job.members) if (!member.isOpen()) job.members.delete(member);
      if (job.members.size > 0) return job;
    }
    return undefined;
  }

  /** Whether the job must wait for slow subscribers. Those that delay the others for too long start again in a job of their own. */
  #mustWait(job: Job): boolean {
    const behind = [...job.members].filter(({ sink }) => sink.isBehind?.());
    if (behind.length === job.members.size || (behind.length > 0 && job.retries++ < RETRIES_MAX)) return true;
    job.retries = 0;
    for (const member of behind) job.members.delete(member);
    if (behind.length > 0) this.#begin(job.first, behind, job.kind);
    return false;
  }

  async #step(job: Job): Promise<void> {
    const { clock } = this.#core.env;
    const begun = clock.monotonic();
    const step = await job.steps.next().catch((failure: unknown) => {
      for (const member of job.members) member.fail(failure);
    });
    const workMs = clock.monotonic() - begun;
    const perSecond = Math.min(CATCH_UP_SECRETS_PER_SECOND_MAX, COPIES_PER_SECOND_MAX / job.members.size);
    const shareMs = (1000 * (step?.value ?? 0)) / perSecond;
    await this.#sleep(Math.max(shareMs, this.#throttle.pauseMs(workMs)));
    if (step?.done === false) this.#queue(job);
  }

  async *#stepsOf(first: Member, members: Job['members'], kind: CatchUpKind): Job['steps'] {
    const core = this.#core;
    await this.#send(members, await this.#promotion(first));
    await this.#recent.update();
    const { patterns } = await core.store.read((tx) => loadRights(tx, core, first));
    let left = CATCH_UP_SECRETS_MAX;
    for await (const page of secretPages(core, { ...first, kind, patterns }, this.#recent)) {
      const count = page?.items.length ?? 0;
      const events = page !== undefined && count > 0 ? await this.#eventsOf(first, page) : [];
      const isCounted = page?.kind === 'secrets';
      await this.#send(members, isCounted ? events.slice(0, left) : events);
      if (isCounted) left -= events.length;
      if (left < 0) return this.#reportLimit(first);
      yield count;
    }
  }

  /** Returns the event of the last promotion, because nobody is subscribed to a DR secondary when it is promoted. */
  async #promotion(member: Member): Promise<readonly Event[]> {
    if (!covers(member, undefined) || !matchesAny([member.type], 'replication/dr/promoted')) return [];
    const { replication, store, env } = this.#core;
    const last = (await replication.history.events()).findLast(({ kind }) => kind === 'promoted');
    if (last === undefined) return [];
    const event = {
      ...eventFromHistory('dr', last),
      id: uuid(env.entropy),
      source: this.#source,
      time: last.time,
      namespace: '',
    };
    return store.read((tx) => this.#allowed(tx, member, undefined, [event]));
  }

  async #eventsOf(member: Member, page: Page): Promise<readonly Event[]> {
    const { store, env } = this.#core;
    const origin = { source: this.#source, time: env.clock.now(), index: await indexHeader(this.#core, 0) };
    return store.read(async (tx) => {
      if (page.kind === 'leases') {
        const events = page.items.map((lease) => leaseEvent(env.entropy, lease, origin));
        return this.#allowed(tx, member, page.namespace, events);
      }
      // The mount may have moved to another tenant since the walk found it.
      const mount = await mountByUuid(tx, page.mount, page.mount.uuid);
      if (mount === undefined || !covers(member, mount.namespace)) return [];
      const events = page.items.map((given) => engineEvent(env.entropy, mount, given, origin));
      return this.#allowed(tx, member, mount.namespace, events);
    });
  }

  async #allowed(
    tx: ReadTx,
    member: Member,
    namespace: Namespace | undefined,
    events: readonly Event[],
  ): Promise<readonly Event[]> {
    const pace = paceOf(this.#core.env);
    const { token, grants } = await loadRights(tx, this.#core, member);
    const { acl, isLocked } =
      grants.get(namespace?.id) ?? (await loadGrant(tx, this.#core, token, namespace));
    const allowed: Event[] = [];
    for (const event of isLocked ? [] : events) {
      const shown = shownTo(member, event);
      if (matchesAny([member.type], event.type) && allows(acl, event) && member.wants(shown))
        allowed.push(shown);
      await pace();
    }
    return allowed;
  }

  /** Sends each event to all members in a row, so that the HTTP server encodes it only once. */
  async #send(members: Job['members'], events: readonly Event[]): Promise<void> {
    const { env } = this.#core;
    const pace = paceOf(env);
    for (const event of events) {
      const marked = { ...event, metadata: { ...event.metadata, catch_up: 'true' } };
      const open = [...members].filter(({ isOpen }) => isOpen());
      for (const { sink } of open) sink.take(marked);
      env.metrics.increment('vault.events.delivered', open.length);
      await pace();
    }
  }

  #reportLimit({ request }: Member): void {
    this.#core.env.log
      .named('core')
      .write('warn', "event catch-up is incomplete: the subscriber's policy covers too many secrets", {
        client: request.remoteAddress,
        namespace: namespacePath(request.namespace),
        limit: CATCH_UP_SECRETS_MAX,
      });
  }

  #sleep(ms: number): Promise<void> {
    return this.#core.env.timers.sleep(ms, this.#scope.signal);
  }
}

/**
 * Returns a key that is equal for subscriptions that can share a job. Undefined with a filter, which can end its own
 * subscription.
 */
function sharingKeyOf({ request, filter, catchUp }: Member): string | undefined {
  if (filter !== NO_FILTER) return undefined;
  const { token, remoteAddress, namespace, listener, path, query, body, wrapTtlMs } = request;
  return JSON.stringify([
    token,
    remoteAddress,
    namespace?.id,
    listener.chroot,
    path,
    query,
    body,
    wrapTtlMs,
    catchUp,
  ]);
}

/**
 * Catch-up events, for subscribers that do not read again when they reconnect: one for each secret that the token may see.
 *
 * Invariants
 *   -   They bypass the dispatcher's queue, so they delay no other event. They only name a secret, so their order does not matter.
 *   -   One throttled task serves all subscribers, a page at a time. Tenants take turns.
 *   -   Each page is authorized in a transaction of its own, just before it is sent.
 */
import { matchesAny } from '@holdfast/api/glob';
import { Throttle, TIME_SHARES } from '../../../base/budget.ts';
import { uuid } from '../../../base/ids.ts';
import { type Namespace, namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Scope } from '../../../base/scope.ts';
import type { Event } from '../../../model/events/event.ts';
import type { CatchUpKind } from '../../../model/logical/mount-events.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { indexHeader } from '../consistency/headers.ts';
import type { Core } from '../core.ts';
import { covers, type Joining, type Membership, shownTo } from './audience.ts';
import { ofHistory } from './cluster-events.ts';
import { engineEvent } from './engine-event.ts';
import { allows, loadGrant, loadRights } from './rights.ts';
import { type Page, secretPages } from './secret-walk.ts';

type Member = Joining & Membership;

/** Each step gives the number of secrets that it has looked at. */
type Job = { readonly member: Member; readonly steps: AsyncGenerator<number, void> };

/** Sent to one subscription. */
export const CATCH_UP_SECRETS_MAX = 10_000;
/** For all subscriptions together. */
export const CATCH_UP_SECRETS_PER_SECOND_MAX = 5000;
/** For a client that has not read what it was sent. */
const RETRY_MS = 250;

export class CatchUps {
  readonly #core: Core;
  readonly #scope: Scope;
  readonly #source: string;
  readonly #fail: (error: unknown) => void;
  /** By tenant, in the order of their turns. */
  readonly #waiting = new Map<string | undefined, Set<Job>>();
  readonly #throttle: Throttle;
  #isRunning = false;

  constructor(core: Core, scope: Scope, source: string, fail: (error: unknown) => void) {
    this.#core = core;
    this.#scope = scope;
    this.#source = source;
    this.#fail = fail;
    this.#throttle = new Throttle(core.env, TIME_SHARES.events);
  }

  add(member: Member, kind: CatchUpKind): void {
    this.#queue({ member, steps: this.#stepsOf(member, kind) });
  }

  #queue(job: Job): void {
    const [tenant] = job.member.owner;
    this.#waiting.set(tenant, (this.#waiting.get(tenant) ?? new Set<Job>()).add(job));
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#scope.run(() => this.#run(), this.#fail);
  }

  async #run(): Promise<void> {
    await this.#sleep(0);
    for (const [tenant, jobs] of this.#waiting) {
      const job = takeOpen(jobs);
      this.#waiting.delete(tenant);
      if (jobs.size > 0) this.#waiting.set(tenant, jobs);
      if (job?.member.sink.isBehind?.())
        this.#scope.run(() => this.#sleep(RETRY_MS).then(() => this.#queue(job)), this.#fail);
      else if (job !== undefined) await this.#step(job);
    }
    this.#isRunning = false;
  }

  async #step(job: Job): Promise<void> {
    const { clock } = this.#core.env;
    const begun = clock.monotonic();
    const step = await job.steps.next().catch(job.member.fail);
    const shareMs = (1000 * (step?.value ?? 0)) / CATCH_UP_SECRETS_PER_SECOND_MAX;
    await this.#sleep(Math.max(shareMs, this.#throttle.pauseMs(clock.monotonic() - begun)));
    if (step?.done === false) this.#queue(job);
  }

  async *#stepsOf(member: Member, kind: CatchUpKind): Job['steps'] {
    const core = this.#core;
    await this.#sendPromotion(member);
    const { patterns } = await core.store.read((tx) => loadRights(tx, core, member));
    let left = CATCH_UP_SECRETS_MAX;
    for await (const page of secretPages(core, { ...member, kind, patterns })) {
      const count = page?.events.length ?? 0;
      const events = page !== undefined && count > 0 ? await this.#eventsOf(member, page) : [];
      this.#send(member, events.slice(0, left));
      left -= events.length;
      if (left < 0) return this.#reportLimit(member);
      yield count;
    }
  }

  /** Nobody is subscribed to a DR secondary at the time of its promotion. */
  async #sendPromotion(member: Member): Promise<void> {
    if (!covers(member, undefined) || !matchesAny([member.type], 'replication/dr/promoted')) return;
    const { replication, store, env } = this.#core;
    const last = (await replication.history.events()).findLast(({ kind }) => kind === 'promoted');
    if (last === undefined) return;
    const event = {
      ...ofHistory('dr', last),
      id: uuid(env.entropy),
      source: this.#source,
      time: last.time,
      namespace: '',
    };
    this.#send(member, await store.read((tx) => this.#allowed(tx, member, undefined, [event])));
  }

  async #eventsOf(member: Member, page: Page): Promise<readonly Event[]> {
    const { store, env } = this.#core;
    const origin = { source: this.#source, time: env.clock.now(), index: await indexHeader(this.#core, 0) };
    return store.read(async (tx) => {
      // It may have moved to another tenant since the walk found it.
      const mount = await mountByUuid(tx, page.mount, page.mount.uuid);
      if (mount === undefined || !covers(member, mount.namespace)) return [];
      const events = page.events.map((given) => engineEvent(env.entropy, mount, given, origin));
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

  #send({ sink, isOpen }: Member, events: readonly Event[]): void {
    for (const event of events) {
      if (!isOpen()) return;
      sink.take({ ...event, metadata: { ...event.metadata, catch_up: 'true' } });
      this.#core.env.metrics.increment('vault.events.delivered');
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

function takeOpen(jobs: Set<Job>): Job | undefined {
  for (const job of jobs) {
    jobs.delete(job);
    if (job.member.isOpen()) return job;
  }
  return undefined;
}

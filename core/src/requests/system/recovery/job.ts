/** A recovery or its dry run. It runs on the active node beyond its request, and ends with its snapshot or its caller's token. */

import type { Recovery, RecoveryItem } from '@holdfast/api/recovery';
import { uuid } from '../../../base/ids.ts';
import { type Namespace, namespacePath, relativeTo } from '../../../base/namespace.ts';
import { badRequest, deniedByPolicy, Refusal } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import type { Caller, Context } from '../../../model/logical/context.ts';
import { splitTable } from '../../../model/mounts/mount.ts';
import type { Core } from '../../kernel/core.ts';
import { demandOfMount } from '../../kernel/durability/mount-demands.ts';
import { tenantOf } from '../../kernel/snapshots/counterparts.ts';
import { CommitShare } from './commit-share.ts';
import { type Comparison, comparisonOf } from './comparison.ts';
import { notInSnapshot } from './item.ts';
import { LaterWrites } from './later-writes.ts';
import { mountPermit, namespacePermit, Permits } from './permits.ts';
import { select } from './selection.ts';
import type { Run, Task } from './task.ts';

export type Order = Pick<Recovery, 'snapshot_id' | 'path' | 'to' | 'dry_run'>;

/** With `isWhole` the others depend on the first task. */
export type Planned = { readonly tasks: readonly Task[]; readonly isWhole: boolean; readonly total: number };

/** The request that starts a job. */
export type Origin = Pick<Context, 'request' | 'mount'>;

type Outcome = Pick<RecoveryItem, 'result' | 'reason'>;

export const TASKS_MAX = 200_000;
const SHOWN_MAX = 500;
const NOTES_MAX = 200;
/** Secrets whose transactions share a commit. Other items may share an entry, and go one by one. */
const TOGETHER = 32;

const WRITTEN_SINCE = 'it was written after the dry run';

export class RecoveryJob {
  readonly id: string;
  readonly order: Order;
  readonly caller: Caller;
  readonly namespace: Namespace | undefined;
  /** Never rejects. */
  readonly ended: Promise<void>;
  state: Recovery['state'] = 'running';
  failure: Refusal | undefined;
  /** Of a dry run that is done, until a recovery takes it. */
  plan: Planned | undefined;
  readonly #core: Core;
  readonly #origin: Origin;
  readonly #scope = createScope();
  readonly #progress = { done: 0, total: 0 };
  readonly #counts = { create: 0, update: 0, same: 0, conflict: 0, refused: 0 };
  readonly #items: RecoveryItem[] = [];
  readonly #notes = new Set<string>();

  constructor(
    core: Core,
    caller: Caller,
    namespace: Namespace | undefined,
    order: Order,
    plan: Planned | undefined,
    origin: Origin,
  ) {
    this.id = uuid(core.env.entropy);
    this.order = order;
    this.caller = caller;
    this.namespace = namespace;
    this.#core = core;
    this.#origin = origin;
    this.ended = this.#run(plan);
  }

  cancel(): void {
    void this.#scope.end();
  }

  status(): Recovery {
    return {
      id: this.id,
      ...this.order,
      state: this.state,
      error: this.failure?.message ?? '',
      progress: { ...this.#progress },
      counts: { ...this.#counts },
      items: [...this.#items],
      notes: [...this.#notes],
    };
  }

  async #run(given: Planned | undefined): Promise<void> {
    const core = this.#core;
    const log = core.env.log.named('backup');
    try {
      await core.backups.loaded.use(this.order.snapshot_id, async (snapshot) => {
        const comparison = comparisonOf(core, snapshot, this.#scope.signal);
        const plan = given ?? (await this.#select(comparison));
        this.#progress.total = plan.total;
        await this.#perform(comparison, plan);
        this.#progress.total = this.#progress.done;
        if (this.order.dry_run) this.plan = { ...plan, total: this.#progress.total };
      });
      this.state = 'done';
    } catch (error) {
      if (!(error instanceof Refusal))
        log.write('error', 'a recovery failed', { id: this.id, reason: String(error) });
      this.failure =
        error instanceof Refusal ? error : new Refusal(500, 'the recovery failed: see the server log');
      this.state = 'failed';
    }
    const path = namespacePath(this.namespace) + this.order.to;
    if (!this.order.dry_run)
      log.write('info', 'a recovery ended', { id: this.id, path, state: this.state, ...this.#counts });
  }

  async #select(comparison: Comparison): Promise<Planned> {
    const { path, to, dry_run } = this.order;
    const permits = new Permits(this.#core, this.caller);
    const tenant = await tenantOf(comparison, this.namespace);
    if (tenant === undefined) throw notInSnapshot();
    const selected = await select(comparison, tenant, path, to).catch(async (error: unknown) => {
      // The reason tells what the snapshot has.
      throw (await this.#mayAsk(permits)) ? error : deniedByPolicy();
    });
    if (selected.kind === 'item') return { tasks: [selected.task], isWhole: true, total: 1 };
    if (!dry_run)
      throw badRequest(
        'a folder, a mount or a namespace needs a dry run first: send dry_run=true, then its id as plan_id',
      );
    const tasks: Task[] = [];
    for await (const task of selected.tasks) {
      if (await permits.show(task.permits[0])) tasks.push(task);
      else if (selected.kind === 'whole') throw deniedByPolicy();
      if (tasks.length > TASKS_MAX)
        throw new Refusal(
          413,
          `one recovery takes at most ${TASKS_MAX} items: recover its folders one by one`,
        );
    }
    if (tasks.length === 0 && !(await this.#mayAsk(permits))) throw deniedByPolicy();
    return { tasks, isWhole: selected.kind === 'whole', total: 0 };
  }

  /** Whether the caller has any business with the first segment of the path. */
  async #mayAsk(permits: Permits): Promise<boolean> {
    const [first = ''] = /^(?:auth\/)?[^/]*/.exec(this.order.path) ?? [];
    return (
      this.caller.acl.reaches(`${first}/`) ||
      (await permits.show(mountPermit(this.namespace, splitTable(`${first}/`)))) ||
      permits.show(namespacePermit(this.namespace, first))
    );
  }

  async #perform(comparison: Comparison, { tasks, isWhole }: Planned): Promise<void> {
    const { core } = comparison;
    const { guard } = core.replication;
    const run: Run = {
      ...comparison,
      isDry: this.order.dry_run,
      caller: this.caller,
      request: this.#origin.request,
      share: new CommitShare(core),
      history: new LaterWrites(comparison, new Set(tasks.flatMap(({ follows }) => follows ?? []))),
      note: (path, text) => {
        if (this.#notes.size < NOTES_MAX) this.#notes.add(`${relativeTo(this.namespace, path)}: ${text}`);
      },
      advance: (entries) => {
        this.#progress.done += entries;
      },
    };
    for (let at = 0; at < tasks.length; ) {
      const next = tasks.slice(at, at + TOGETHER);
      const batch = next.every(({ kind }) => kind === 'secret') ? next : next.slice(0, 1);
      const demands = [...new Set(batch.map(({ target }) => target))].map((mount) =>
        demandOfMount(core, mount),
      );
      const permits = await Permits.renewed(core, this.caller);
      await run.pace();
      if (!run.isDry) await guard.admit(demands);
      if (!run.isDry) await Promise.all(batch.map((task) => this.#audit(task)));
      const work = async () => {
        const attempts = batch.map(async (task) =>
          this.#count(task, await attempt(run, permits, task, isWhole && at === 0)),
        );
        await Promise.allSettled(attempts);
        await Promise.all(attempts);
      };
      // A mount or a namespace pauses between its own steps.
      const isStep = !run.isDry && !isWhole && at + batch.length < tasks.length;
      await (isStep ? run.share.step(work) : work());
      if (!run.isDry) await guard.confirm(demands);
      at += batch.length;
    }
  }

  /** Before the write, because the job outlives its request. Rejects when no device takes the line. */
  #audit({ path, to }: Task): Promise<void> {
    const { request, mount } = this.#origin;
    const body = {
      snapshot_id: this.order.snapshot_id,
      path: relativeTo(this.namespace, path),
      to: relativeTo(this.namespace, to),
    };
    return this.#core.audit.request({
      request: { ...request, body },
      caller: this.caller,
      mount,
      operation: 'recover',
    });
  }

  #count({ path, to, kind }: Task, outcome: Outcome): void {
    this.#progress.done += 1;
    if (++this.#counts[outcome.result] <= SHOWN_MAX)
      this.#items.push({
        path: relativeTo(this.namespace, path),
        to: relativeTo(this.namespace, to),
        kind,
        ...outcome,
      });
  }
}

/** The refusal of one task stops no other, unless it `isEssential`. */
async function attempt(run: Run, permits: Permits, task: Task, isEssential: boolean): Promise<Outcome> {
  try {
    if (!(await permits.allow(task.permits))) {
      if (isEssential) throw deniedByPolicy();
      return { result: 'refused', reason: 'permission denied' };
    }
    const result = await task.perform(run, permits);
    return { result, reason: result === 'conflict' ? WRITTEN_SINCE : '' };
  } catch (error) {
    if (isEssential || !(error instanceof Refusal) || error.status >= 500) throw error;
    return { result: 'refused', reason: error.message.replace(/^1 error occurred:\s*\* /, '').trim() };
  }
}

/** Decides when the active node changes the stored copies of the root key. `rewrap.ts` makes the change. */

import type { Env, Log, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { badRequest, Refusal, sealedRefusal } from '../../base/refusal.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import type { BarrierControl } from '../barrier/barrier.ts';
import type { WriteAccess } from './control.ts';
import { migrateToShamir, rewrap } from './rewrap.ts';
import type { RootKeyOpener } from './root-key-opener.ts';
import type { SealEntries } from './seal-entries.ts';
import { needsWrap } from './seal-health.ts';
import type { Approval, SealMemory } from './seal-memory.ts';
import { type SealPlan, type SealSlot, targetOf, typeOf } from './seal-plan.ts';
import { SEAL_TEXT } from './texts.ts';

export type RewrapperDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly opener: RootKeyOpener;
  readonly memory: SealMemory;
  readonly signal: Signal;
  readEntries(): Promise<SealEntries | undefined>;
  writeAccess(): WriteAccess;
};

export class Rewrapper {
  readonly #deps: RewrapperDeps;
  readonly #log: Log;
  readonly #mutex = new Mutex();
  /** Of the latest calls to the key services. */
  #calls: Scope | undefined;

  constructor(deps: RewrapperDeps) {
    this.#deps = deps;
    this.#log = deps.env.log.named('core');
  }

  /** Commits an approved migration, or replaces the copies that the last checks found stale. */
  async reconcile(): Promise<void> {
    if (this.#deps.writeAccess() === 'none') return;
    await this.#withPlan(async (entries, plan) => {
      const { approval } = this.#deps.memory;
      if (plan.kind === 'auto') await this.#replace(entries, plan, this.#stale(plan));
      else if (approval?.target === targetOf(plan)) await this.#migrate(entries, plan, approval);
    });
  }

  /** Replaces the copy of every enabled seal. */
  rewrapAll(): Promise<void> {
    return this.#withPlan(async (entries, plan) => {
      if (plan.kind === 'refused') throw badRequest(plan.reason);
      if (plan.kind === 'migration') throw badRequest(SEAL_TEXT.rewrapDuringMigration);
      await this.#replace(entries, plan, plan.slots);
    });
  }

  /** The node was sealed: a rewrap that waits for a key service must not keep its copy of the root key. */
  interrupt(): void {
    void this.#calls?.end();
  }

  async #rewrap(entries: SealEntries, plan: SealPlan, slots: readonly SealSlot[]): ReturnType<typeof rewrap> {
    const calls = createScope(this.#deps.signal);
    this.#calls = calls;
    try {
      return await rewrap({ ...this.#deps, signal: calls.signal }, entries, plan, slots);
    } catch (error) {
      throw calls.signal.aborted && !this.#deps.signal.aborted ? sealedRefusal() : error;
    } finally {
      void calls.end();
    }
  }

  /** Runs one change at a time, and none under a Shamir seal. */
  #withPlan(work: (entries: SealEntries, plan: SealPlan) => Promise<void>): Promise<void> {
    return this.#mutex.run(async () => {
      const entries = await this.#deps.readEntries();
      const plan = this.#deps.opener.plan(entries);
      if (entries !== undefined && plan.kind !== 'shamir') await work(entries, plan);
    });
  }

  /** A seal that failed to wrap at its last check waits for the next one. */
  #stale({ slots }: SealPlan): readonly SealSlot[] {
    return slots.filter((slot) => {
      const check = this.#deps.memory.checks.of(slot);
      return check?.keyId !== undefined && needsWrap(slot, check);
    });
  }

  async #replace(entries: SealEntries, plan: SealPlan, stale: readonly SealSlot[]): Promise<void> {
    const { stored, problems } = await this.#rewrap(entries, plan, stale);
    if (stored) this.#log.write('info', 'rewrapped the root key', { seals: targetOf(plan) });
    if (problems.length > 0) throw new Refusal(503, SEAL_TEXT.cannotWrap(problems));
  }

  async #migrate(entries: SealEntries, plan: SealPlan, approval: Approval): Promise<void> {
    const { env, barrier, memory } = this.#deps;
    if (plan.slots.length > 0) {
      const { stored, problems } = await this.#rewrap(entries, plan, plan.slots);
      if (!stored) throw new Refusal(503, SEAL_TEXT.cannotMigrate(problems.join('; ')));
    } else if (entries.config.strict && this.#deps.writeAccess() !== 'all') {
      throw badRequest(SEAL_TEXT.strictOnSecondary);
    } else {
      await migrateToShamir(barrier, entries, approval);
    }
    memory.approval = undefined;
    memory.migratedAt = env.clock.now();
    const from = plan.copies.map(({ type }) => type).join(', ') || 'shamir';
    this.#log.write('info', 'seal migration complete', { from, to: typeOf(plan) });
  }
}

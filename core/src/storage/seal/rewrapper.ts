/**
 * Decides when the active node rewraps the root key. Each enabled auto seal (a slot of the plan) stores its own encrypted copy of
 * the key. `rewrap.ts` makes the change.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Env, Log, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { badRequest, Refusal, sealedRefusal } from '../../base/refusal.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import { type BarrierControl, WRAPPED_ROOT_KEY } from '../barrier/barrier.ts';
import type { Entry } from '../engine/engine.ts';
import type { WriteAccess } from './control.ts';
import { migrateToShamir, rewrap, wrapWith } from './rewrap.ts';
import type { RootKeyOpener } from './root-key-opener.ts';
import type { SealEntries } from './seal-entries.ts';
import { needsWrap } from './seal-health.ts';
import type { MigrationApproval, SealMemory } from './seal-memory.ts';
import { type SealPlan, type SealSlot, targetOf, typeOf } from './seal-plan.ts';
import { SEAL_TEXT } from './texts.ts';
import { encodeCopies } from './wrapped-root-key.ts';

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
  /** The scope of the latest calls to the key services. */
  #calls: { readonly scope: Scope; refusal?: Refusal } | undefined;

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

  /**
   * Wraps a root key that is to replace the present one, and runs `commit` with the rows for it. No rewrap or migration comes in
   * between. Refusal 503 during a migration, and when all seals fail or more than `failuresMax`.
   */
  withNewKey<T>(
    rootKey: Bytes,
    { failuresMax, signal }: { readonly failuresMax: number; readonly signal: Signal },
    commit: (rows: readonly Entry[]) => Promise<T>,
  ): Promise<T> {
    const { env, opener, memory } = this.#deps;
    return this.#mutex.run(async () => {
      const plan = opener.plan(await this.#deps.readEntries());
      if (plan.kind === 'shamir') return commit([]);
      if (plan.kind === 'refused') throw new Refusal(503, plan.reason);
      if (plan.kind === 'migration') throw new Refusal(503, SEAL_TEXT.rotationDuringMigration);
      const { copies, problems } = await this.#calling(signal, (until) =>
        wrapWith(env, plan.slots, rootKey, until),
      );
      if (copies.length === 0 || problems.length > failuresMax)
        throw new Refusal(503, SEAL_TEXT.cannotWrap(problems));
      const result = await commit([{ key: WRAPPED_ROOT_KEY, value: encodeCopies(copies) }]);
      for (const slot of plan.slots) {
        const copy = copies.find(({ name }) => name === slot.wrapper.name);
        if (copy)
          memory.checks.note(env, { ...slot, copy }, { error: undefined, opens: true, keyId: copy.keyId });
      }
      return result;
    });
  }

  /** Ends the calls to the key services. A sealed node must not keep their copy of the root key. */
  interrupt(refusal: Refusal = sealedRefusal()): void {
    if (this.#calls === undefined) return;
    this.#calls.refusal = refusal;
    void this.#calls.scope.end();
  }

  #rewrap(entries: SealEntries, plan: SealPlan, slots: readonly SealSlot[]): ReturnType<typeof rewrap> {
    return this.#calling(this.#deps.signal, (signal) =>
      rewrap({ ...this.#deps, signal }, entries, plan, slots),
    );
  }

  async #calling<T>(parent: Signal, work: (signal: Signal) => Promise<T>): Promise<T> {
    const calls = createScope(parent);
    this.#calls = { scope: calls };
    try {
      return await work(calls.signal);
    } catch (error) {
      throw calls.signal.aborted && !parent.aborted ? this.#calls.refusal : error;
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

  /** Returns the seals that need a new copy. One that failed to wrap at its last check waits for the next check. */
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

  async #migrate(entries: SealEntries, plan: SealPlan, approval: MigrationApproval): Promise<void> {
    const { env, memory } = this.#deps;
    if (plan.slots.length > 0) {
      const { stored, problems } = await this.#rewrap(entries, plan, plan.slots);
      if (!stored) throw new Refusal(503, SEAL_TEXT.cannotMigrate(problems.join('; ')));
    } else if (entries.config.strict && this.#deps.writeAccess() !== 'all') {
      throw badRequest(SEAL_TEXT.strictOnSecondary);
    } else {
      await migrateToShamir(this.#deps, entries, approval);
    }
    memory.approval = undefined;
    memory.migratedAt = env.clock.now();
    const from = plan.copies.map(({ type }) => type).join(', ') || 'shamir';
    this.#log.write('info', 'seal migration complete', { from, to: typeOf(plan) });
  }
}

/**
 * The background work of an auto seal: it unseals the node, checks each seal regularly, and rewraps the root key on the active
 * node. One pass over this work is a round. The plan says how the node unseals, and its slots are the enabled seals, each with
 * its stored copy of the root key. It never holds the seal's mutex while it waits for a key service.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, equalConstantTime, wipe } from '../../base/bytes.ts';
import type { Log } from '../../base/env.ts';
import { type Tracker, trackerOf } from '../../base/jobs.ts';
import { Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { FOREVER, Wakeup } from '../../base/wakeup.ts';
import { Rewrapper, type RewrapperDeps } from './rewrapper.ts';
import { checkSeal } from './seal-calls.ts';
import { SEAL_RETRY_MS } from './seal-checks.ts';
import type { SealEntries } from './seal-entries.ts';
import type { SealPlan, SealSlot } from './seal-plan.ts';
import { SEAL_TEXT } from './texts.ts';

export type AutoSealDeps = RewrapperDeps & {
  isSealed(): boolean;
  /** Unseals, unless an operator has sealed the node meanwhile. */
  open(rootKey: Bytes): Promise<void>;
};

/** How long a status request waits for the first check of a seal, ms. */
const FIRST_CHECK_WAIT_MS = 1000;

export class AutoSeal {
  readonly #deps: AutoSealDeps;
  readonly #log: Log;
  readonly #track: Tracker;
  readonly rewrapper: Rewrapper;
  readonly #wakeup: Wakeup;
  /** When the node may next unseal by itself, on the monotonic clock. */
  #notBefore = Number.NEGATIVE_INFINITY;
  /** The problem that was logged last. */
  #logged = '';
  /** The round that status requests share. They need no token, so they must not multiply the calls to a key service. */
  #requested: Promise<unknown> | undefined;

  constructor(deps: AutoSealDeps) {
    this.#deps = deps;
    this.#track = trackerOf(deps.env, 'auto seal', deps.signal);
    this.#wakeup = new Wakeup(deps.env.timers);
    this.rewrapper = new Rewrapper(deps);
    this.#log = deps.env.log.named('core');
  }

  /** Runs until the signal is aborted. Under a Shamir seal it only waits for `wake`. */
  async run(): Promise<void> {
    const { env, signal } = this.#deps;
    while (!signal.aborted) {
      const isIdle = (await this.round(false)) === 'shamir';
      const delay = this.#notBefore - env.clock.monotonic();
      const pauseMs = delay > 0 ? delay : SEAL_RETRY_MS;
      await this.#wakeup.sleep(isIdle ? FOREVER : pauseMs, signal).catch(() => undefined);
    }
  }

  wake(): void {
    this.#wakeup.wake();
  }

  /** Records that the node was sealed. It stays sealed for one retry interval, so that a failing start does not spin. */
  noteSealed(): void {
    this.rewrapper.interrupt();
    this.#notBefore = this.#deps.env.clock.monotonic() + SEAL_RETRY_MS;
    this.wake();
  }

  /** Runs the unseal, checks and rewrap that are due, or all of them with `now`. It logs a failure, which the next round retries. */
  async round(now: boolean): Promise<SealPlan['kind'] | undefined> {
    const { opener, signal } = this.#deps;
    try {
      const entries = await this.#deps.readEntries();
      if (opener.plan(entries).kind === 'shamir') {
        this.#report(entries);
        if (this.#logged !== '') this.#noteOutcome('');
        return 'shamir';
      }
      const tried = entries !== undefined && (await this.#unseal(entries, now));
      if (!tried || !this.#deps.isSealed()) await this.#check(opener.plan(entries).slots, now);
      const failure = await this.rewrapper.reconcile().catch(messageOf);
      if (signal.aborted) return undefined;
      const stored = await this.#deps.readEntries();
      this.#report(stored);
      this.#noteOutcome(failure || this.#problem(stored));
      return opener.plan(entries).kind;
    } catch (error) {
      if (!signal.aborted) this.#noteOutcome(messageOf(error));
      return undefined;
    }
  }

  /** Waits briefly for the first checks. Right after a start, an init or a reload, the state of a seal would be unknown. */
  async awaitFirstChecks(entries: SealEntries | undefined): Promise<void> {
    const { env, opener, memory, signal } = this.#deps;
    if (opener.plan(entries).slots.every((slot) => memory.checks.isComplete(slot))) return;
    this.#requested ??= this.round(false).finally(() => {
      this.#requested = undefined;
    });
    const wait = createScope(signal);
    await Promise.race([
      this.#requested,
      env.timers.sleep(FIRST_CHECK_WAIT_MS, wait.signal).catch(() => undefined),
    ]);
    await wait.end();
  }

  /** Wraps the root key again with every enabled seal. The next round updates the metrics. */
  rewrapAll(): Promise<void> {
    return this.rewrapper.rewrapAll().finally(() => this.wake());
  }

  /** Tries to unseal. Returns whether it asked the seals for the root key. */
  async #unseal(entries: SealEntries, now: boolean): Promise<boolean> {
    const { env, opener, memory, signal } = this.#deps;
    const isDue = now || env.clock.monotonic() >= this.#notBefore;
    if (!isDue || !this.#deps.isSealed() || memory.sealedByOperator || !opener.opensByItself(entries))
      return false;
    const rootKey = await opener.unwrap(entries, signal).catch((error: unknown) => {
      // The failure is recorded in the seal's check result.
      if (!(error instanceof Refusal)) throw error;
    });
    if (rootKey) await this.#deps.open(rootKey).finally(() => wipe(rootKey));
    return true;
  }

  async #check(slots: readonly SealSlot[], now: boolean): Promise<void> {
    const { env, barrier, memory, signal } = this.#deps;
    const isDue = (slot: SealSlot) =>
      now || env.clock.monotonic() >= (memory.checks.of(slot)?.dueAt ?? Number.NEGATIVE_INFINITY);
    const verify = (key: Bytes) => barrier.verifyRootKey(key);
    await Promise.all(
      slots.filter(isDue).map(async (slot) => {
        const recentWrap = now ? undefined : memory.checks.recentWrap(env, slot);
        const outcome = await checkSeal(env, slot, verify, signal, recentWrap);
        if (outcome.error?.kind !== 'wrong-key' || !(await this.#isReplaced(slot)))
          memory.checks.note(env, slot, outcome);
      }),
    );
  }

  /**
   * Whether the slot's wrapped root key has been replaced since. A check that overlaps a root key rotation unwraps the retired
   * key, which is no fault of the seal.
   */
  async #isReplaced({ copy }: SealSlot): Promise<boolean> {
    const { copies } = this.#deps.opener.plan(await this.#deps.readEntries());
    return (
      copy !== undefined && !copies.some(({ ciphertext }) => equalConstantTime(ciphertext, copy.ciphertext))
    );
  }

  /**
   * Updates the seal metrics. Once the configured seal can unseal, whichever node arranged that, it also clears the "unsealed
   * with recovery keys" state and any migration approval.
   */
  #report(entries: SealEntries | undefined): void {
    const { env, opener, memory } = this.#deps;
    const health = opener.health(entries);
    if (health.kind === 'shamir' || health.canUnseal) {
      memory.recovered = false;
      memory.approval = undefined;
    }
    memory.gauges.report(env, opener.health(entries));
  }

  #problem(entries: SealEntries | undefined): string {
    const { opener, memory } = this.#deps;
    const plan = opener.plan(entries);
    const why = opener.status(entries, this.#deps.isSealed()).auto?.why?.reason;
    if (why !== undefined) return why === SEAL_TEXT.unsealing ? '' : why;
    if (memory.recovered) return SEAL_TEXT.recovered;
    if (plan.kind === 'refused') return plan.reason;
    return entries && opener.settings().strictRecovery && !entries.config.strict ? SEAL_TEXT.notStrict : '';
  }

  #noteOutcome(reason: string): void {
    // The reason may quote a key service, so the job status refers to the log.
    this.#track(async () => {
      if (reason !== '') throw new Error(reason);
    }).catch(() => undefined);
    if (reason !== '' && reason !== this.#logged) {
      const message = this.#deps.isSealed() ? 'this node stays sealed' : 'the seal needs attention';
      this.#log.write('warn', message, { reason });
    }
    this.#logged = reason;
  }
}

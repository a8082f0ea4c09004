/**
 * Gets the root key from the seal entries, through a key service or from key shares. The seal entries are the stored share
 * configuration and the encrypted copies of the root key. The plan compares them with the configured seals, and a slot is an
 * enabled seal with its copy. Strict recovery keys cannot decrypt the root key. This class needs no storage, so a node that joins
 * a cluster uses it too.
 *
 * Recovery keys decrypt the root key only when every share came with `recover`, or with `migrate` during a migration. Otherwise
 * they authorize the unseal and the key service decrypts, as in Vault.
 */
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { AutoSealStatus, SealStatus, UnsealOptions } from './control.ts';
import { firstUnwrap } from './first-unwrap.ts';
import { type KeyWrapper, SealError, type SealSettings } from './key-wrapper.ts';
import { asSealError, checkSeal, problemOf, unwrapRootKey, type VerifyRootKey } from './seal-calls.ts';
import type { SealEntries } from './seal-entries.ts';
import { healthOf, type SealHealth } from './seal-health.ts';
import { type MigrationApproval, SealMemory } from './seal-memory.ts';
import { otherOwnersOf, planOf, type SealPlan, type SealSlot, targetOf, typeOf } from './seal-plan.ts';
import { publicKeyOf, type Quorum, quorumOf, wipeQuorum } from './sealed-root-key.ts';
import { sealedShares, sealingKeyOf, shareEntries } from './sealed-shares.ts';
import { checkShareLength } from './share-text.ts';
import { SEAL_TEXT } from './texts.ts';
import { UnsealAttempt } from './unseal-attempt.ts';
import type { WrappedCopy } from './wrapped-root-key.ts';

const SHAMIR: SealSettings = { wrappers: [], multiseal: false, rewrapSafety: true };

export class RootKeyOpener {
  readonly settings: () => SealSettings;
  readonly #env: Env;
  readonly #memory: SealMemory;
  readonly #verify: VerifyRootKey;
  readonly #attempt: UnsealAttempt;

  constructor(
    env: Env,
    settings: () => SealSettings = () => SHAMIR,
    memory: SealMemory = new SealMemory(),
    verify: VerifyRootKey = async () => true,
  ) {
    this.settings = settings;
    this.#env = env;
    this.#memory = memory;
    this.#verify = verify;
    this.#attempt = new UnsealAttempt(env);
  }

  /** Compares the stored and the configured seals, and returns how this node unseals. */
  plan(entries: SealEntries | undefined): SealPlan {
    return planOf(entries, this.settings(), (slot) => this.#memory.checks.mayOpen(slot));
  }

  health(entries: SealEntries | undefined): SealHealth {
    return healthOf(entries, this.plan(entries), this.settings(), this.#memory);
  }

  /** Whether an enabled seal has a copy of the root key, so that `unwrap` is worth trying. */
  opensByItself(entries: SealEntries): boolean {
    const { kind, slots } = this.plan(entries);
    return kind === 'auto' || (kind === 'migration' && slots.some(({ copy }) => copy !== undefined));
  }

  status(entries: SealEntries | undefined, sealed = true): SealStatus {
    const auto = autoSealStatus(entries, this.plan(entries), this.#memory, sealed);
    const willBeStrict = entries === undefined && this.settings().strictRecovery === true;
    return {
      initialized: entries !== undefined,
      sealed,
      shares: entries?.config.shares ?? 0,
      threshold: entries?.config.threshold ?? 0,
      ...this.#attempt.status(),
      ...(auto && { auto: { ...auto, strict: auto.strict || willBeStrict } }),
      ...(this.#memory.migratedAt !== undefined && { migratedAt: this.#memory.migratedAt }),
    };
  }

  /** Discards the shares submitted so far. */
  reset(): void {
    this.#attempt.reset();
  }

  /** The root key from the first enabled seal that works. Refusal 503 says why none does. Wipe it after use. */
  async unwrap(entries: SealEntries, signal: Signal): Promise<Bytes> {
    const plan = this.plan(entries);
    const attempts = plan.slots.flatMap((slot) =>
      slot.copy === undefined ? [] : [(until: Signal) => this.#unwrapSlot(slot, until)],
    );
    const guesses = otherOwnersOf(plan).map(
      ([slot, copy]) =>
        (until: Signal) =>
          unwrapRootKey(this.#env, slot, copy, this.#verify, until).catch(
            (error: unknown) => void asSealError(error),
          ),
    );
    const rootKey = await firstUnwrap(this.#env.timers, [...attempts, ...guesses], signal);
    if (rootKey === undefined)
      throw unavailable(entries, unwrapProblem(plan, this.#memory) ?? SEAL_TEXT.noCopy);
    return rootKey;
  }

  /**
   * Like `unwrap`, for copies whose seal names are meaningless here: each is tried with every seal of its type, including
   * disabled ones.
   */
  async unwrapAny(copies: readonly WrappedCopy[], verify: VerifyRootKey, signal: Signal): Promise<Bytes> {
    const problems: string[] = [];
    const attempt = (wrapper: KeyWrapper, copy: WrappedCopy) => (until: Signal) =>
      unwrapRootKey(this.#env, { wrapper }, copy, verify, until).catch(
        (error: unknown) => void problems.push(problemOf(wrapper, asSealError(error))),
      );
    const attempts = this.settings().wrappers.flatMap((wrapper) =>
      copies.filter(({ type }) => type === wrapper.type).map((copy) => attempt(wrapper, copy)),
    );
    const rootKey = await firstUnwrap(this.#env.timers, attempts, signal);
    if (rootKey === undefined) throw new Refusal(503, problems.join('; ') || SEAL_TEXT.noCopy);
    return rootKey;
  }

  /** Submits one share. At the threshold it returns the root key; wipe it after use. `opened` may copy the quorum's keys. */
  async submit(
    entries: SealEntries,
    share: Bytes,
    options: UnsealOptions,
    signal: Signal,
    opened?: (quorum: Quorum) => void,
  ): Promise<Bytes | undefined> {
    const plan = this.plan(entries);
    this.#admit(entries, plan, options);
    checkShareLength(share, 'invalid key: ');
    const { config } = entries;
    const wrongKeys = plan.copies.length > 0 ? SEAL_TEXT.wrongRecoveryKeys : SEAL_TEXT.wrongKeys;
    const offer = this.#attempt.submit(share, entries, options);
    if (offer.kind === 'failed') {
      this.#env.log.named('core').write('warn', 'unseal failed: at least one of the shares is wrong');
      const discardsAllShares = config.threshold === 1 || config.keyFingerprint !== undefined;
      throw new Refusal(400, discardsAllShares ? wrongKeys : [wrongKeys, SEAL_TEXT.rightOnesKept]);
    }
    if (offer.kind !== 'complete') return undefined;
    const quorum = quorumOf(this.#env, entries.sealedRootKey, offer.shares);
    offer.shares.forEach(wipe);
    if (quorum === undefined) throw badRequest(wrongKeys);
    try {
      const rootKey = await this.#rootKeyFor(quorum, entries, options, signal);
      this.learn(quorum, entries);
      opened?.(quorum);
      return rootKey;
    } finally {
      wipeQuorum(quorum);
    }
  }

  /** Remembers the public key of the shares if an earlier release did not store it. A root key rotation needs it. */
  learn({ unsealKey, rootKey }: Quorum, { config }: SealEntries): void {
    const { crypto } = this.#env;
    if (rootKey !== undefined && config.sealingKey === undefined)
      this.#memory.sealingKey = sealingKeyOf(crypto, config, publicKeyOf(crypto, unsealKey), rootKey);
  }

  /** Refuses a share that could not lead to an unseal, before it counts. */
  #admit(entries: SealEntries, plan: SealPlan, { migrate, recover }: UnsealOptions): void {
    const strict = entries.config.strict === true;
    if (recover) {
      if (plan.kind === 'shamir') throw badRequest(SEAL_TEXT.nothingToRecover);
      if (strict) throw badRequest(SEAL_TEXT.ifLost(strict));
      if (this.settings().strictRecovery) throw badRequest(SEAL_TEXT.strictStanza);
    } else if (plan.kind === 'refused') {
      throw badRequest(`${plan.reason}; ${SEAL_TEXT.ifLost(strict)}`);
    } else if (migrate) {
      // Another node may have finished the migration that this one is still configured for.
      const isConfigured = this.settings().wrappers.some(({ disabled }) => disabled);
      if (plan.kind !== 'migration' && !isConfigured) throw badRequest(SEAL_TEXT.nothingToMigrate);
    } else if (plan.kind === 'migration') {
      throw new Refusal(500, SEAL_TEXT.migrateMissing);
    } else {
      const problem = unwrapProblem(plan, this.#memory);
      if (problem !== undefined) throw unavailable(entries, problem);
    }
  }

  async #rootKeyFor(
    quorum: Quorum,
    entries: SealEntries,
    { migrate, recover }: UnsealOptions,
    signal: Signal,
  ): Promise<Bytes> {
    const plan = this.plan(entries);
    if (plan.kind === 'auto' && !migrate && !recover) return this.unwrap(entries, signal);
    // Test the target seal before a migration. A recovery skips this, because it must work while the configured seal does not.
    if (migrate && !recover) await this.#tryTarget(plan, signal);
    const mayDecrypt = entries.wrappedRootKey === undefined || !this.settings().strictRecovery;
    const rootKey =
      (mayDecrypt ? quorum.rootKey?.slice() : undefined) ??
      (await this.unwrapAny(plan.copies, this.#verify, signal));
    if (plan.kind === 'shamir') return rootKey;
    // Discard earlier check results, so that only a later successful check of a seal clears the `recovered` state.
    if (recover) this.#memory.checks.forget();
    this.#memory.recovered = recover === true;
    if (migrate || plan.slots.length > 0)
      this.#memory.approval = this.#approval(quorum, entries, plan, rootKey);
    return rootKey;
  }

  async #tryTarget({ slots }: SealPlan, signal: Signal): Promise<void> {
    for (const { wrapper } of slots) {
      const { error } = await checkSeal(this.#env, { wrapper, copy: undefined }, this.#verify, signal);
      if (error !== undefined) throw new Refusal(503, SEAL_TEXT.cannotMigrate(problemOf(wrapper, error)));
    }
  }

  #approval(
    { unsealKey }: Quorum,
    { config }: SealEntries,
    plan: SealPlan,
    rootKey: Bytes,
  ): MigrationApproval {
    const target = targetOf(plan);
    if (plan.slots.length > 0 || !config.strict) return { target };
    const { strict: _, ...unsealKeys } = config;
    const entries = shareEntries(this.#env, unsealKeys, unsealKey, rootKey);
    return { target, unsealing: sealedShares(this.#env.crypto, entries, rootKey) };
  }

  async #unwrapSlot(slot: SealSlot, signal: Signal): Promise<Bytes | undefined> {
    const { copy } = slot;
    const result =
      copy && (await unwrapRootKey(this.#env, slot, copy, this.#verify, signal).catch(asSealError));
    const error = result instanceof SealError ? result : undefined;
    this.#memory.checks.note(this.#env, slot, { error, opens: error === undefined, keyId: undefined });
    return result instanceof SealError ? undefined : result;
  }
}

function unavailable({ config }: SealEntries, problem: string): Refusal {
  return new Refusal(503, `${SEAL_TEXT.waiting(problem)}; ${SEAL_TEXT.ifLost(config.strict === true)}`);
}

// Computes the auto seal status that sys/seal-status reports, including why a node is sealed. A slot is an enabled seal with its
// stored copy of the root key. Strict recovery keys cannot decrypt the root key.

function autoSealStatus(
  entries: SealEntries | undefined,
  plan: SealPlan,
  memory: SealMemory,
  sealed: boolean,
): AutoSealStatus | undefined {
  if (plan.kind === 'shamir') return undefined;
  const strict = entries?.config.strict === true;
  return {
    type: typeOf(plan),
    migration: plan.kind === 'migration',
    strict,
    recovered: memory.recovered && !sealed,
    ...(sealed && entries && { why: whySealed(plan, memory, strict) }),
  };
}

/** Why no seal unwraps the root key. Undefined while one does, or has not been tried. */
function unwrapProblem({ kind, slots }: SealPlan, { checks }: SealMemory): string | undefined {
  if (kind === 'shamir') return undefined;
  const problems: string[] = [];
  for (const slot of slots.filter(({ copy }) => copy !== undefined)) {
    const check = checks.of(slot);
    if (check?.error === undefined || check.opens) return undefined;
    problems.push(problemOf(slot.wrapper, check.error));
  }
  return problems.join('; ') || SEAL_TEXT.noCopy;
}

function whySealed(plan: SealPlan, memory: SealMemory, strict: boolean): NonNullable<AutoSealStatus['why']> {
  const ifLost = SEAL_TEXT.ifLost(strict);
  if (plan.kind === 'refused') return { state: 'misconfigured', reason: `${plan.reason}; ${ifLost}` };
  if (plan.kind === 'migration')
    return {
      state: 'migration',
      reason: SEAL_TEXT.migrationPending(plan.copies.length > 0 ? 'recovery' : 'unseal'),
    };
  if (memory.sealedByOperator) return { state: 'sealed-by-operator', reason: SEAL_TEXT.sealedByOperator };
  const problem = unwrapProblem(plan, memory);
  return {
    state: 'waiting',
    reason: problem ? `${SEAL_TEXT.waiting(problem)}; ${ifLost}` : SEAL_TEXT.unsealing,
  };
}

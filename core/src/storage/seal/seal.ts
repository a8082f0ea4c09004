/**
 * The seal of a node: init, unseal, seal and the replacement of keys. `SealControl` documents the public methods. A stand-in
 * handles status and unseal requests on a Raft node that cannot read any data yet. `hooks.proved` reports that a quorum has
 * submitted its shares, and strict recovery keys cannot decrypt the root key. One mutex serialises everything that opens or
 * closes the barrier through it. Nothing waits for a key service while it holds that mutex, so a service that hangs delays
 * neither the status, nor a seal, nor a shutdown.
 */
import { messageOf } from '@holdfast/api/values';
import { type Bytes, EMPTY, wipe } from '../../base/bytes.ts';
import type { Env, Log, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { badRequest, Refusal, sealedRefusal } from '../../base/refusal.ts';
import { createScope, ScopeEnded } from '../../base/scope.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import { type BarrierControl, SEAL_CONFIG_KEY, WRAPPED_ROOT_KEY } from '../barrier/barrier.ts';
import { getJson } from '../barrier/json-entry.ts';
import { KEY_BYTES } from '../barrier/keyring.ts';
import type { Tx } from '../barrier/store.ts';
import type { Entry } from '../engine/engine.ts';
import type { Ledger } from '../ledger/ledger.ts';
import { AutoSeal } from './auto-seal.ts';
import type {
  InitOptions,
  InitResult,
  NewKeys,
  NewShares,
  RotationOptions,
  SealControl,
  SealHooks,
  SealStandIn,
  SealStatus,
  UnsealOptions,
} from './control.ts';
import { initialize } from './initialize.ts';
import type { SealSettings } from './key-wrapper.ts';
import { wrapWith } from './rewrap.ts';
import { RootKeyOpener } from './root-key-opener.ts';
import { RootRotation } from './root-rotation.ts';
import { readSealConfig, type SealConfig } from './seal-config.ts';
import { readSealEntries, type SealEntries } from './seal-entries.ts';
import type { SealHealth } from './seal-health.ts';
import { SealMemory } from './seal-memory.ts';
import { quorumOf, wipeQuorum } from './sealed-root-key.ts';
import { type SealedShares, sealedShares } from './sealed-shares.ts';
import { generateShareSet, type ShareOptions } from './share-set.ts';
import { SEAL_TEXT } from './texts.ts';
import { decodeCopies, encodeCopies } from './wrapped-root-key.ts';

export type SealDeps = {
  /** Absent where the seal is always Shamir. */
  readonly seals?: (() => SealSettings) | undefined;
  /** Shared by the successive `Vault` instances of one process. */
  readonly sealMemory?: SealMemory | undefined;
  /** Returns a stand-in while a Raft node is joining, has no quorum at its start, or was removed. */
  readonly standIn?: (() => SealStandIn | undefined) | undefined;
  /** Returns the `own/` rows from which the unsealed nodes of this cluster get its next root key. Absent on a single node. */
  readonly handOver?: ((rootKey: Bytes) => Promise<readonly Entry[]>) | undefined;
};

const INVALID_REKEY = 'invalid rekey seal configuration: ';

export class Seal implements SealControl {
  readonly #barrier: BarrierControl;
  readonly #env: Env;
  readonly #log: Log;
  readonly #hooks: SealHooks;
  readonly #memory: SealMemory;
  readonly #opener: RootKeyOpener;
  readonly #auto: AutoSeal;
  readonly #rotation: RootRotation;
  readonly #hasSeals: boolean;
  readonly #standIn: () => SealStandIn | undefined;
  readonly #mutex = new Mutex();
  /** Serializes the submissions of shares. The last one may wait for a key service. */
  readonly #submissions = new Mutex();
  readonly #scope = createScope();
  /** The entries at their last read. Undefined before the first. */
  #stored: { readonly entries: SealEntries | undefined } | undefined;
  /** The root key between an init under an auto seal, or a swap of the data, and the unseal that follows it. */
  #initialKey: Bytes | undefined;

  constructor(barrier: BarrierControl, env: Env, hooks: SealHooks, deps: SealDeps = {}) {
    this.#barrier = barrier;
    this.#env = env;
    this.#log = env.log.named('core');
    this.#hooks = hooks;
    this.#standIn = deps.standIn ?? (() => undefined);
    this.#hasSeals = deps.seals !== undefined;
    this.#memory = deps.sealMemory ?? new SealMemory();
    this.#opener = new RootKeyOpener(env, deps.seals, this.#memory, (key) => barrier.verifyRootKey(key));
    this.#auto = new AutoSeal({
      env,
      barrier,
      opener: this.#opener,
      memory: this.#memory,
      signal: this.#scope.signal,
      readEntries: () => this.#readEntries(),
      isSealed: () => this.#isSealed(),
      writeAccess: () => (barrier.sealed() ? 'none' : (hooks.writeAccess?.() ?? 'all')),
      open: (rootKey) =>
        this.#mutex.run(async () => {
          if (this.#memory.sealedByOperator || !(await this.#open(rootKey))) return;
          this.#log.write('info', 'unsealed with stored key');
        }),
    });
    this.#rotation = new RootRotation({
      env,
      barrier,
      hooks,
      memory: this.#memory,
      rewrapper: this.#auto.rewrapper,
      handOver: deps.handOver,
      signal: this.#scope.signal,
    });
  }

  async status(): Promise<SealStatus> {
    return this.#standIn()?.status() ?? this.#opener.status(await this.#readEntries(), this.#isSealed());
  }

  remembered(): SealStatus | undefined {
    return (
      this.#standIn()?.status() ??
      (this.#stored && this.#opener.status(this.#stored.entries, this.#isSealed()))
    );
  }

  health(): SealHealth {
    return this.#opener.health(this.#stored?.entries);
  }

  async checkedHealth(): Promise<SealHealth> {
    await this.#auto.awaitFirstChecks(await this.#readEntries());
    return this.health();
  }

  start(): void {
    if (this.#hasSeals) void this.#auto.run();
  }

  stop(): void {
    void this.#scope.end();
  }

  wake(): void {
    this.#auto.wake();
  }

  async checkNow(): Promise<void> {
    await this.#auto.round(true);
    this.wake();
  }

  rewrap(): Promise<void> {
    return this.#auto.rewrapAll().catch(refuseIfStopped);
  }

  async initialize(options: InitOptions): Promise<InitResult> {
    if (this.#standIn() !== undefined) throw badRequest('Vault is already initialized');
    const rootKey = this.#env.entropy.bytes(KEY_BYTES);
    try {
      const wrappedRootKey = await this.#wrapAtInit(rootKey);
      const strict = options.strict === true || this.#opener.settings().strictRecovery === true;
      const work = () =>
        this.#mutex.run(async () => {
          const keys = { rootKey, wrappedRootKey };
          const result = await initialize(this.#barrier, this.#env, this.#hooks, keys, {
            ...options,
            strict,
          });
          if (wrappedRootKey !== undefined) this.#initialKey = rootKey.slice();
          return result;
        });
      const result = await (this.#hooks.initializing?.(work) ?? work());
      await this.#openAfterInit();
      return result;
    } finally {
      wipe(rootKey);
    }
  }

  unseal(share: Bytes, options: UnsealOptions = {}): Promise<SealStatus> {
    const standIn = this.#standIn();
    if (standIn !== undefined) return standIn.unseal(share, options).then(standIn.status, refuseIfStopped);
    return this.#submissions.run(async () => {
      const entries = await this.#mutex.run(() => this.#readEntries());
      const hasNoSeal = this.#opener.settings().wrappers.length === 0 && !entries?.wrappedRootKey;
      if (options.migrate && hasNoSeal) throw badRequest(SEAL_TEXT.nothingToMigrate);
      if (entries === undefined) throw badRequest('Vault is not initialized');
      if (this.#isSealed()) await this.#submit(entries, share, options).catch(refuseIfStopped);
      return this.status();
    });
  }

  resetUnseal(): Promise<SealStatus> {
    return this.#mutex.run(async () => {
      if (!this.#barrier.sealed()) throw badRequest('vault is unsealed');
      (this.#standIn() ?? this.#opener).reset();
      return this.status();
    });
  }

  async seal(whileSealed?: () => Promise<void>): Promise<void> {
    try {
      await this.#mutex.run(async () => {
        if (this.#isFullySealed()) return;
        await this.#stopNode();
        await whileSealed?.();
      });
    } finally {
      await this.#hooks.sealed?.();
    }
  }

  async replaceData({ rootKey, proved }: NewKeys, swap: () => Promise<void>): Promise<void> {
    try {
      await this.#mutex.run(async () => {
        if (this.#barrier.sealed()) throw sealedRefusal();
        const key = this.#barrier.rootKey();
        this.#initialKey = key;
        try {
          await this.#stopNode();
          await swap();
        } catch (error) {
          await this.#open(key).catch((failure: unknown) =>
            this.#log.write('error', 'failed to unseal the former data', { reason: messageOf(failure) }),
          );
          throw error;
        }
        key.set(rootKey);
        if (proved !== undefined) this.#hooks.proved?.(proved);
        await this.#readEntries();
        await this.#open(key);
      });
    } finally {
      // A cluster node that could not unseal steps down, and `retire` hands the key to its next `Vault` instance.
      if (this.#isFullySealed() && !this.#scope.signal.aborted) await this.#hooks.sealed?.();
      await this.#mutex.run(async () => wipe(this.#takeInitialKey() ?? EMPTY));
    }
  }

  sealByOperator(): Promise<void> {
    this.#memory.sealedByOperator = true;
    return this.seal();
  }

  retire(): Promise<Bytes | undefined> {
    this.stop();
    return this.#mutex.run(async () => {
      if (this.#isFullySealed()) return this.#takeInitialKey();
      await this.#hooks.sealing('retired').catch((error: unknown) => {
        this.#log.write('error', 'failed to stop cleanly', { error: String(error) });
      });
      // Read only now: a role change that was in progress may have replaced the root key.
      const rootKey = this.#barrier.sealed() ? undefined : this.#barrier.rootKey();
      this.#close();
      return rootKey;
    });
  }

  reopen(rootKey: Bytes): Promise<void> {
    return this.#mutex.run(async () => {
      if (!this.#barrier.sealed()) return;
      await this.#barrier.unseal(rootKey);
      await this.#startNode();
      await this.status();
    });
  }

  whileOpen(work: () => Promise<void>): Promise<boolean> {
    return this.#mutex.run(async () => {
      if (this.#barrier.sealed()) return false;
      await work();
      return true;
    });
  }

  async newShares(options: ShareOptions): Promise<NewShares> {
    const strict = (await readSealConfig(this.#barrier.ledger))?.strict;
    const rootKey = this.#barrier.rootKey();
    const { config, shares, sealed } = await generateShareSet(
      this.#env,
      strict ? undefined : rootKey,
      options,
      INVALID_REKEY,
    )
      .then((set) => ({ ...set, sealed: sealedShares(this.#env.crypto, set, rootKey) }))
      .finally(() => wipe(rootKey));
    const install: NewShares['install'] = async (extra, verified) => {
      const warnings = await this.installShares(sealed, async (tx) => {
        const before = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
        if (before?.strict !== strict)
          throw badRequest('the seal was migrated during this rekey; start it again');
        extra(tx);
      });
      if (verified) this.#hooks.proved?.(config.nonce);
      this.#log.write('info', 'security barrier rekeyed', {
        shares: config.shares,
        threshold: config.threshold,
      });
      return warnings;
    };
    return { config, shares, install };
  }

  presentShares(): Promise<SealedShares> {
    return this.#rotation.presentShares();
  }

  installShares(shares: SealedShares, extra: (tx: Tx) => void | Promise<void>): Promise<readonly string[]> {
    return this.#rotation
      .installShares(shares, extra)
      .catch(refuseIfStopped)
      .finally(() => this.wake());
  }

  rotateRootKey(options: RotationOptions = {}): Promise<void> {
    return this.#rotation
      .rotate(options)
      .catch(refuseIfStopped)
      .finally(() => this.wake());
  }

  followRootKey<T>(
    rootKey: Bytes,
    signal: Signal,
    commit: (rows: readonly Entry[]) => Promise<T>,
  ): Promise<T> {
    return this.#rotation.follow(rootKey, signal, commit).finally(() => this.wake());
  }

  async isQuorum(shares: readonly Bytes[]): Promise<boolean> {
    const entries = await this.#readEntries();
    const quorum = entries && quorumOf(this.#env, entries.sealedRootKey, shares);
    if (entries === undefined || quorum === undefined) return false;
    try {
      if (quorum.rootKey !== undefined && !(await this.#barrier.verifyRootKey(quorum.rootKey))) return false;
      this.#opener.learn(quorum, entries);
      this.#hooks.proved?.(entries.config.nonce);
      return true;
    } finally {
      wipeQuorum(quorum);
    }
  }

  async entriesFor(rootKey: Bytes, signal: Signal): Promise<readonly Entry[]> {
    const { slots } = this.#opener.plan(undefined);
    if (slots.length === 0) return [];
    const { copies, problems } = await wrapWith(this.#env, slots, rootKey, signal);
    // Two missing copies would count as two added seals, which a start refuses.
    if (copies.length === 0 || problems.length > 1) throw new Refusal(503, SEAL_TEXT.cannotWrap(problems));
    return [{ key: WRAPPED_ROOT_KEY, value: encodeCopies(copies) }];
  }

  async unwrapFrom(ledger: Ledger, signal: Signal): Promise<Bytes> {
    const stored = await ledger.begin().get(WRAPPED_ROOT_KEY);
    const other = this.#barrier.over(ledger);
    return this.#opener.unwrapAny(
      (stored && decodeCopies(stored)) ?? [],
      (key) => other.verifyRootKey(key),
      signal,
    );
  }

  async #readEntries(): Promise<SealEntries | undefined> {
    const entries = await readSealEntries(this.#barrier.ledger);
    this.#stored = { entries };
    return entries;
  }

  /** Wraps the first root key. Undefined under a Shamir seal. It runs before a cluster node takes the leader lease for the init. */
  async #wrapAtInit(rootKey: Bytes): Promise<Bytes | undefined> {
    const { slots } = this.#opener.plan(undefined);
    if (slots.length === 0) return undefined;
    if (await this.#barrier.initialized()) throw badRequest('Vault is already initialized');
    if (slots.length > 1) throw badRequest(SEAL_TEXT.severalAtInit);
    const [entry] = await this.entriesFor(rootKey, this.#scope.signal).catch(refuseIfStopped);
    return entry?.value;
  }

  /** A cluster node has handed the key to its next `Vault` instance by now. The shares must reach the caller even if this fails. */
  async #openAfterInit(): Promise<void> {
    const rootKey = this.#takeInitialKey();
    if (rootKey === undefined) return;
    await this.#mutex
      .run(() => this.#open(rootKey))
      .catch((error: unknown) =>
        this.#log.write('error', 'failed to unseal after the init', { reason: messageOf(error) }),
      )
      .finally(() => wipe(rootKey));
  }

  #takeInitialKey(): Bytes | undefined {
    const rootKey = this.#initialKey;
    this.#initialKey = undefined;
    return rootKey;
  }

  #isSealed(): boolean {
    return this.#barrier.sealed() && this.#hooks.isReopening?.() !== true;
  }

  /** Whether there are no keys to drop and no work to stop. */
  #isFullySealed(): boolean {
    return this.#barrier.sealed() && this.#hooks.isRunning?.() !== true;
  }

  async #submit(entries: SealEntries, share: Bytes, options: UnsealOptions): Promise<void> {
    const rootKey = await this.#opener.submit(entries, share, options, this.#scope.signal);
    if (rootKey === undefined) return;
    this.#hooks.proved?.(entries.config.nonce);
    await this.#mutex.run(() => this.#open(rootKey)).finally(() => wipe(rootKey));
    if (options.recover) this.#log.write('warn', 'unsealed with recovery keys, without the key service');
    // The response of a single node then shows the migration as done.
    if (options.migrate) await this.#auto.round(false);
  }

  /** The caller holds the mutex. False if the node is already unsealed, or stopping. */
  async #open(rootKey: Bytes): Promise<boolean> {
    if (!this.#isSealed() || this.#scope.signal.aborted) return false;
    const unsealed = stopwatch(this.#env, 'vault.core.unseal');
    await this.#barrier.unseal(rootKey);
    this.#opener.reset();
    this.#memory.sealedByOperator = false;
    await this.#startNode();
    this.#env.metrics.gauge('vault.core.unsealed', 1);
    unsealed();
    this.#log.write('info', 'vault is unsealed');
    this.wake();
    return true;
  }

  async #startNode(): Promise<void> {
    try {
      await this.#hooks.unsealed();
      this.#barrier.ledger.integrity.isSealed = false;
    } catch (error) {
      this.#barrier.seal();
      this.#log.write('warn', 'post-unseal setup failed; this node is sealed again');
      throw error;
    }
  }

  async #stopNode(): Promise<void> {
    try {
      await this.#hooks.sealing('sealed');
    } finally {
      // The keys must leave memory even if something failed to stop.
      this.#close();
      this.#memory.recovered = false;
      this.#memory.approval = undefined;
      this.#auto.noteSealed();
      this.#env.metrics.gauge('vault.core.unsealed', 0);
      this.#log.write('info', 'vault is sealed');
    }
  }

  #close(): void {
    this.#barrier.seal();
    this.#barrier.ledger.integrity.isSealed = true;
    this.#opener.reset();
  }
}

function refuseIfStopped(error: unknown): never {
  throw error instanceof ScopeEnded ? new Refusal(503, 'this node is stopping; try again') : error;
}

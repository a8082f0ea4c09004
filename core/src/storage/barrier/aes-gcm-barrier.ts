/**
 * The barrier over a ledger. Everything that is stored passes through it, and is AES-256-GCM ciphertext below it.
 *
 * The keyring is an ordinary entry and changes only within transactions. The copy in memory is updated after the commit. "The
 * set" is this cluster's performance replication set, whose entries have a keyring of their own. The chain is the stored list of
 * retired root keys. A term is the version number of a key. Entries below `own/` are never replicated, and have a key of their
 * own. In `sealKeyring` and the like, to seal is to encrypt and to open is to decrypt. `BarrierControl` documents the public
 * methods.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY, equalConstantTime, toHex, utf8, wipe } from '../../base/bytes.ts';
import { uuid } from '../../base/ids.ts';
import { TRANSACTION_RETRIES_MAX } from '../../base/limits.ts';
import { LARGE_BYTES, type Pace, paceOf } from '../../base/pace.ts';
import { badRequest, Fault, needsWriter, sealedRefusal } from '../../base/refusal.ts';
import { slabUtf8 } from '../../base/slab.ts';
import type { Entry } from '../engine/engine.ts';
import type { LedgerEnv } from '../ledger/env.ts';
import { nextEpoch } from '../ledger/epochs.ts';
import {
  type CommitResult,
  Conflict,
  type Epoch,
  type Ledger,
  type LedgerTransaction,
} from '../ledger/ledger.ts';
import {
  type BarrierControl,
  type Caching,
  type CommitWatch,
  KEPT_ROOT_KEYS_KEY,
  KEYRING_KEY,
  type KeyStatus,
  type NextRootKey,
  ROOT_KEYS_KEY,
  type RootKeyInfo,
  SET_KEYRING_KEY,
  type StoredWrite,
  UNENCRYPTED_KEYS,
} from './barrier.ts';
import { BarrierTx } from './barrier-tx.ts';
import type { BarrierCipher } from './cipher.ts';
import { EntryCache } from './entry-cache.ts';
import { openEnvelope, sealEnvelope, termOf, USE_CIPHER, USE_ENTRY } from './envelope.ts';
import { ExclusiveGate } from './exclusive-gate.ts';
import { getJson, putJson } from './json-entry.ts';
import { joinKept, splitKept } from './kept-keyrings.ts';
import {
  createKeyring,
  handlesOf,
  type Keyring,
  keyringFor,
  mergedKeyring,
  type OpenKeyring,
  openKeyring,
  openKeyringWith,
  sealKeyring,
  sealKeyringWith,
  wipeKeyring,
  withNewTerm,
} from './keyring.ts';
import { OtherRootKey, RootKeys, type StoredRootKeys } from './root-keys.ts';
import { isSetKey, READ_ONLY_KEY, SharedWrite } from './set-keys.ts';
import type { Parse, ReadTx, Tx } from './store.ts';

/** Attempts of a transaction that runs exclusively. Only writes that bypass the barrier can conflict with it. */
const ALONE_RETRIES_MAX = 64;
/**
 * A transaction that writes and has more reads than this, such as the update of a large identity group, takes seconds. It runs
 * exclusively after its second conflict.
 */
const LONG_WRITER_READS = 10_000;

type Tries = { left: number };
/** The number of encryptions with the active key, rounded up and persisted across restarts. Each cluster has its own count. */
const ENCRYPTIONS_KEY = 'own/core/encryptions';
const ENCRYPTIONS_STEP = 1024;
/** Entries that a commit encrypts without yielding, which takes a millisecond or two. */
const SEALED_AT_ONCE_MAX = 128;
/** Key terms that a new epoch skips after a possible loss of WAL entries. Enough for years of daily rotation without a secondary. */
const LOST_TERMS_MAX = 999;
/**
 * How long a standby node caches listings. They must expire: the Merkle index does not reveal that a listing lacks a row, and
 * when the active node repairs a shared storage it writes no WAL entry that would invalidate them.
 */
const STANDBY_LISTING_MS_MAX = 60_000;

type Attempt<T> = {
  readonly tx: BarrierTx;
  readonly ledgerTx: LedgerTransaction;
  readonly result: T;
  /** The callback that the commit watch returned. */
  readonly ended: (() => void) | undefined;
};

/**
 * Creates a sealed barrier over `ledger`. A request worker's barrier calls `reportEncryption` for each encryption, and stores no
 * count.
 */
export function createBarrier(ledger: Ledger, env: LedgerEnv, reportEncryption?: () => void): BarrierControl {
  return new AesGcmBarrier(ledger, env, reportEncryption);
}

class AesGcmBarrier implements BarrierControl {
  readonly ledger: Ledger;
  readonly cipher: BarrierCipher;
  readonly #env: LedgerEnv;
  readonly #gate = new ExclusiveGate();
  readonly #cache = new EntryCache();
  readonly #caughtUpCache = new EntryCache();
  /** Root keys of keyrings that were sealed here and may not be committed yet, by the sealed bytes. */
  readonly #sealedHere = new WeakMap<Bytes, RootKeys>();
  readonly #rootKeyListeners = new Set<() => void>();
  readonly #reportEncryption: (() => void) | undefined;
  #takeEncryptions: (() => number) | undefined;
  /** Wiped when it is replaced, so nothing uses it across an `await`. */
  #rootKeys: RootKeys | undefined;
  #keyring: OpenKeyring | undefined;
  #watch: CommitWatch | undefined;
  #withNextWrite: ((tx: Tx) => Promise<void>) | undefined;
  #encryptions = 0;
  #encryptionsStored = 0;
  #cipherUses = 0;
  #listingsEndAt = 0;

  constructor(ledger: Ledger, env: LedgerEnv, reportEncryption?: () => void) {
    this.ledger = ledger;
    this.#env = env;
    this.#reportEncryption = reportEncryption;
    this.cipher = {
      seal: (plaintext, aad) => {
        this.#cipherUses += 1;
        return this.#sealFor(USE_CIPHER, aad, plaintext, this.#open().set ?? this.#open());
      },
      open: (sealed, aad) => this.#openFor(USE_CIPHER, aad, sealed, this.#open().set ?? this.#open()),
    };
    ledger.onChange((keys) => {
      for (const key of keys) this.#cache.forget(key);
      if (this.#caughtUpCache.enabled) for (const key of keys) this.#caughtUpCache.forget(key);
    });
    ledger.onReplace(() => this.#clearCaches());
  }

  async initialized(): Promise<boolean> {
    return (await this.#storedKeyring()) !== undefined;
  }

  sealed(): boolean {
    return this.#keyring === undefined;
  }

  async initialize(rootKey: Bytes, extra: (tx: Tx) => Promise<void>, clusterId?: string): Promise<void> {
    const { entropy, clock, crypto } = this.#env;
    if (await this.initialized()) throw badRequest('Vault is already initialized');
    // A new performance secondary already has the entries of its set.
    const roots = RootKeys.open(crypto, rootKey, await this.#storedRootKeys());
    const keyring = createKeyring(entropy, clock.now());
    const handles = roots.handlesOf(keyring);
    const sealed = sealKeyring(keyring, rootKey, crypto, entropy);
    this.#sealedHere.set(sealed, roots);
    wipeKeyring(keyring);
    await this.#retry(async () => {
      const epoch = this.#epochFor(clusterId ?? uuid(entropy));
      const attempt = await this.#run(
        () => handles,
        true,
        async (tx) => {
          if ((await tx.get(KEYRING_KEY)) !== undefined) throw badRequest('Vault is already initialized');
          tx.put(KEYRING_KEY, sealed);
          await extra(tx);
        },
      );
      await this.#commit(attempt, handles, () => this.ledger.openEpoch(epoch, attempt.ledgerTx));
    });
  }

  async unseal(rootKey: Bytes): Promise<void> {
    const keyring = await this.#openStored(rootKey);
    if (keyring === undefined) throw badRequest('unseal failed, invalid key');
    await this.#load(keyring, rootKey, () => true);
    try {
      await this.#readEncryptions();
    } catch (error) {
      // A half-open barrier would look unsealed, and the post-unseal steps would never run.
      this.seal();
      throw error;
    }
  }

  seal(): void {
    this.#rootKeys?.wipe();
    this.#rootKeys = undefined;
    this.#keyring = undefined;
    this.#clearCaches();
  }

  #clearCaches(): void {
    this.#cache.clear();
    this.#caughtUpCache.clear();
  }

  async verifyRootKey(rootKey: Bytes): Promise<boolean> {
    const keyring = await this.#openStored(rootKey);
    if (keyring !== undefined) wipeKeyring(keyring);
    return keyring !== undefined;
  }

  rootKey(): Bytes {
    return this.#roots().present.slice();
  }

  rootKeyInfo(): RootKeyInfo {
    return this.#roots().info;
  }

  cipherTermMin(): number {
    return this.#roots().cipherTermMin;
  }

  heldRootKey(id: string): Bytes | undefined {
    return this.#roots().held(id)?.slice();
  }

  async rootKeyOf(ledger: Pick<Ledger, 'begin'>): Promise<Bytes | undefined> {
    const sealed = await ledger.begin().get(KEYRING_KEY);
    const opened = sealed && this.#roots().openKeyring(sealed);
    if (opened !== undefined) wipeKeyring(opened.keyring);
    return opened?.rootKey.slice();
  }

  keptRootKeys(rootKey: Bytes): Entry {
    return { key: KEPT_ROOT_KEYS_KEY, value: this.#roots().keptUnder(rootKey, this.#env.entropy) };
  }

  rootMac(message: Bytes, id: string = this.rootKeyInfo().id): Bytes | undefined {
    return this.#roots().mac(id, message);
  }

  onRootKey(listener: () => void): () => void {
    this.#rootKeyListeners.add(listener);
    return () => this.#rootKeyListeners.delete(listener);
  }

  lineageMac(message: Bytes): Bytes {
    return this.#open().lineage.mac(message);
  }

  setMac(message: Bytes): Bytes {
    return (this.#open().set ?? this.#open()).lineage.mac(message);
  }

  async rotate(tx: Tx, above = 0): Promise<void> {
    const { keyring, roots } = await this.#keyringOf(tx);
    this.#putRotated(tx, keyring, roots, above);
    await this.#rotateSet(tx, roots, above > 0 ? LOST_TERMS_MAX : 0);
  }

  async writeSet(tx: Tx): Promise<void> {
    tx.delete(READ_ONLY_KEY);
    const own = await tx.get(KEYRING_KEY);
    assert(own !== undefined, 'there is no keyring');
    const isFirst = (await tx.get(SET_KEYRING_KEY)) === undefined;
    if (isFirst) tx.put(SET_KEYRING_KEY, own);
    await this.rotate(tx, isFirst ? 0 : this.#open().active);
  }

  async mergeSetKeyring(tx: Tx, other: Bytes, under?: RootKeys): Promise<void> {
    // Before there was a set keyring, the entries of the set were under the cluster's own.
    const stored = (await tx.get(SET_KEYRING_KEY)) ?? (await tx.get(KEYRING_KEY));
    const roots = under ?? this.#roots();
    assert(stored !== undefined, 'there is no keyring');
    const both = [setKeyringIn(stored, roots), setKeyringIn(other, roots)] as const;
    tx.put(
      SET_KEYRING_KEY,
      sealKeyring(mergedKeyring(...both), roots.present, this.#env.crypto, this.#env.entropy),
    );
    both.forEach(wipeKeyring);
  }

  async adoptSetKeys(tx: Tx, other: Bytes): Promise<void> {
    const stored = await tx.get(SET_KEYRING_KEY);
    assert(stored !== undefined, 'a performance primary has a set keyring');
    const [ours, theirs] = [this.#openSet(stored), this.#openSet(other)];
    if (!equalConstantTime(ours.id, theirs.id)) throw new Fault('the set keyring is of another origin');
    if ([...theirs.handles.keys()].every((term) => ours.handles.has(term))) return;
    await this.mergeSetKeyring(tx, other);
    if (theirs.active < ours.active) return;
    const roots = this.#roots().copy();
    await this.#rotateSet(tx, roots, LOST_TERMS_MAX).finally(() => roots.wipe());
  }

  followSet(tx: Tx): void {
    putJson(tx, READ_ONLY_KEY, {});
  }

  replicate(entries: readonly StoredWrite[], extra: (tx: Tx) => void, next?: NextRootKey): Promise<void> {
    this.#env.budget?.noteRequests(this.#env.clock.monotonic(), entries.length);
    const chain = entries.findLast(({ key }) => key === ROOT_KEYS_KEY);
    const stored = entries.findLast(({ key }) => key === SET_KEYRING_KEY)?.value;
    return this.#retry(async (pass) => {
      const attempt = await this.#run(
        () => this.#open(),
        true,
        async (tx) => {
          extra(tx);
          return next && this.#followRootKey(tx, next, chain ? chain.value : await tx.get(ROOT_KEYS_KEY));
        },
      );
      try {
        const roots = attempt.result ?? this.#roots();
        if (chain && !equalConstantTime(chain.value ?? EMPTY, roots.chain ?? EMPTY))
          throw new OtherRootKey(chain.value);
        const set = stored && this.#openSet(stored, roots);
        for (const { key, value } of entries) {
          assert(isSetKey(key), 'only entries of the set are replicated');
          if (value === undefined) attempt.ledgerTx.delete(key);
          else attempt.ledgerTx.put(key, value);
        }
        await pass();
        await this.#commit(attempt, this.#open(), async () => {
          const result = await this.ledger.commit(attempt.ledgerTx);
          if (set !== undefined) this.#installSet(set);
          return result;
        });
      } finally {
        attempt.ended?.();
      }
    });
  }

  async #followRootKey(tx: Tx, { rootKey, rows }: NextRootKey, chain: Bytes | undefined): Promise<RootKeys> {
    const kept = this.keptRootKeys(rootKey);
    const next = RootKeys.open(this.#env.crypto, rootKey, { chain, kept: kept.value });
    const { keyring, roots } = await this.#keyringOf(tx);
    roots.wipe();
    this.#putRotated(tx, keyring, next);
    for (const { key, value } of [...rows, kept]) tx.put(key, value);
    return next;
  }

  async changeRootKey(tx: Tx, rootKey: Bytes, revokesCipher = false): Promise<void> {
    const { entropy, clock } = this.#env;
    const set = await tx.get(SET_KEYRING_KEY);
    const { keyring, roots } = await this.#keyringOf(tx);
    const cipherTerm = (set ? this.#openSet(set, roots) : keyring).active;
    const next = roots.rotatedTo(rootKey, entropy, clock.now(), revokesCipher ? cipherTerm + 1 : undefined);
    roots.wipe();
    putChain(tx, next);
    this.#putRotated(tx, keyring, next);
    await this.#rotateSet(tx, next, 0);
  }

  async takeRootKeyOf(present: BarrierControl, extra: (tx: Tx) => void): Promise<void> {
    assert(present instanceof AesGcmBarrier, 'a barrier takes the keys of one of its kind');
    const set = await present.ledger.begin().get(SET_KEYRING_KEY);
    const work = async (tx: Tx) => {
      extra(tx);
      if (present.rootKeyInfo().id === this.rootKeyInfo().id) return;
      const next = present.#roots().copy();
      putChain(tx, next);
      const ofSet = set ?? (await tx.get(SET_KEYRING_KEY));
      if (ofSet !== undefined) await this.mergeSetKeyring(tx, ofSet, next);
      const { keyring, roots } = await this.#keyringOf(tx);
      roots.wipe();
      this.#putRotated(tx, keyring, next, present.keyStatus().term);
    };
    await this.#retry(async () => {
      const attempt = await this.#run(() => this.#open(), true, work, 'restore');
      await this.#commit(attempt, this.#open(), () => this.ledger.commit(attempt.ledgerTx));
    });
  }

  async takeKeysOf(present: BarrierControl): Promise<void> {
    const stored = await present.ledger.begin().get(KEYRING_KEY);
    await this.transact(async (tx) => {
      const { keyring, roots } = await this.#keyringOf(tx);
      const later = stored && openKeyring(stored, roots.present, this.#env.crypto);
      // The restore is refused if the root key has changed meanwhile.
      this.#putRotated(tx, later ? mergedKeyring(keyring, later) : keyring, roots, present.keyStatus().term);
      wipeKeyring(keyring);
      if (later) wipeKeyring(later);
      await this.#rotateSet(tx, roots, LOST_TERMS_MAX);
    });
  }

  async keyringToKeep(tx: ReadTx): Promise<Bytes> {
    const { keyring, roots } = await this.#keyringOf(tx);
    try {
      const handle = roots.chain ? this.#env.crypto.aeadKey(roots.present) : this.#open().kept;
      roots.wipe();
      const own = sealKeyringWith(keyring, handle, this.#env.entropy);
      return joinKept(own, await tx.get(SET_KEYRING_KEY));
    } finally {
      wipeKeyring(keyring);
    }
  }

  openerOf(kept: Bytes): ((key: string, stored: Bytes) => Bytes | undefined) | undefined {
    const { own: sealed, set } = splitKept(kept);
    const own = sealed.length === 0 ? this.#open() : this.#openKept(sealed);
    if (own === undefined) return undefined;
    const keyrings = { ...own, set: set && this.#openSet(set) };
    return (key, stored) => openEntryWith(keyrings, key, stored);
  }

  openEntry(key: string, stored: Bytes): Bytes | undefined {
    return openEntryWith(this.#open(), key, stored);
  }

  cachedWrite<T>(key: string, index: number, parse: Parse<T>): T | undefined {
    const cached = this.#cache.writtenAt(key, index);
    return cached && this.#cache.parsed(key, cached, parse);
  }

  resealKeyrings(kept: Bytes, rootKey?: Bytes): Bytes {
    const { own, set } = splitKept(kept);
    const reseal = (sealed: Bytes) => this.#roots().reseal(sealed, this.#env.entropy, rootKey);
    return joinKept(reseal(own), set && reseal(set));
  }

  #openKept(sealed: Bytes): OpenKeyring | undefined {
    const { crypto } = this.#env;
    const keyring = openKeyringWith(sealed, this.#open().kept) ?? this.#roots().openKeyring(sealed)?.keyring;
    if (keyring === undefined) return undefined;
    const handles = handlesOf(keyring, crypto);
    wipeKeyring(keyring);
    return handles;
  }

  ownEntry(key: string, plaintext: Bytes): Bytes {
    assert(key.startsWith('own/'), 'only own entries are sealed outside of a transaction');
    return this.#sealOwn(key, plaintext, this.#open());
  }

  async reloadKeyring(next?: Bytes): Promise<void> {
    const before = this.rootKeyInfo().id;
    const rootKey = next?.slice() ?? this.rootKey();
    // Whether another reload has installed a new root key while this one, with the former key, was running.
    const isOvertaken = () => next === undefined && !this.sealed() && this.rootKeyInfo().id !== before;
    try {
      const keyring = await this.#openStored(rootKey);
      if (keyring === undefined) throw new OtherRootKey(await this.ledger.begin().get(ROOT_KEYS_KEY));
      await this.#load(keyring, rootKey, () => !this.sealed() && !isOvertaken());
    } catch (error) {
      if (!isOvertaken()) throw error;
    } finally {
      wipe(rootKey);
    }
    if (isOvertaken()) await this.reloadKeyring();
  }

  keyStatus(): KeyStatus {
    const { active, installTime, set } = this.#open();
    const ofSet = set && { set: { term: set.active, installTime: set.installTime } };
    return { term: active, installTime, encryptions: this.#allEncryptions(), ...ofSet };
  }

  takeCipherUses(): number {
    const uses = this.#cipherUses;
    this.#cipherUses = 0;
    return uses;
  }

  addEncryptions(count: number): void {
    this.#encryptions += count;
  }

  countEncryptionsOf(take: (() => number) | undefined): void {
    this.#allEncryptions();
    this.#takeEncryptions = take;
  }

  async commitEncrypted(ledgerTx: LedgerTransaction): Promise<void> {
    if (this.#withNextWrite !== undefined) needsWriter();
    await this.#gate.pass();
    const keyring = this.#open();
    const due = this.#dueCount(keyring);
    if (due !== undefined) ledgerTx.put(ENCRYPTIONS_KEY, this.#sealOwn(ENCRYPTIONS_KEY, due.entry, keyring));
    await this.ledger.commit(ledgerTx);
    if (due !== undefined && this.#keyring?.active === keyring.active) this.#encryptionsStored = due.count;
  }

  setCaching(allowed: Caching): void {
    this.#cache.enable(allowed === true);
    this.#caughtUpCache.enable(allowed === 'caught-up');
  }

  addToNextWrite(work: (tx: Tx) => Promise<void>): void {
    this.#withNextWrite = (tx) => {
      tx.afterCommit(() => {
        this.#withNextWrite = undefined;
      });
      return work(tx);
    };
  }

  watchCommits(watch: CommitWatch): void {
    this.#watch = watch;
  }

  over(ledger: Ledger): BarrierControl {
    return new AesGcmBarrier(ledger, this.#env);
  }

  transactFrozen<T>(work: (tx: Tx) => Promise<T>): Promise<T> {
    return this.transact(work, undefined, true);
  }

  transact<T>(
    work: (tx: Tx) => Promise<T>,
    beforeEffect?: (writes: boolean) => Promise<void> | undefined,
    passesFreeze = false,
  ): Promise<T> {
    return this.#retry(async (pass, tries) => {
      const pace = paceOf(this.#env);
      const attempt = await this.#run(() => this.#open(), true, work);
      if (tries && attempt.tx.reads > LONG_WRITER_READS && attempt.tx.writes.size > 0)
        tries.left = Math.min(tries.left, 1);
      try {
        if (attempt.tx.writes.size > 0 || attempt.tx.effects.length > 0) {
          await beforeEffect?.(attempt.tx.writes.size > 0);
        } else if (this.#cache.enabled) {
          await this.#confirm(attempt);
          return attempt.result;
        }
        const ahead = isLarge(attempt.tx) ? await this.#sealAhead(attempt, pace) : undefined;
        await pass();
        await this.#commit(
          attempt,
          this.#open(),
          () => this.ledger.commit(attempt.ledgerTx, passesFreeze),
          ahead,
        );
        return attempt.result;
      } finally {
        attempt.ended?.();
      }
    });
  }

  read<T>(work: (tx: Tx) => Promise<T>): Promise<T> {
    return this.#retry(async () => {
      const { tx, ledgerTx, result } = await this.#run(() => this.#open(), false, work);
      if (tx.reads > 1) await this.ledger.validate(ledgerTx);
      this.#runEffects(tx, this.ledger.head());
      return result;
    });
  }

  readCaughtUp<T>(work: (tx: ReadTx) => Promise<T>): Promise<T> {
    const keyring = () => this.#open();
    const now = this.#env.clock.monotonic();
    if (now >= this.#listingsEndAt) {
      this.#caughtUpCache.forgetListings();
      this.#listingsEndAt = now + STANDBY_LISTING_MS_MAX;
    }
    return this.#retry(async () => {
      keyring();
      const ledgerTx = this.ledger.begin();
      const tx = new BarrierTx({
        ledgerTx,
        keyring,
        cache: this.#caughtUpCache,
        writable: false,
        env: this.#env,
      });
      try {
        return await work(tx);
      } finally {
        tx.end();
        // A conflict replaces the result, or the failure.
        await this.ledger.validate(ledgerTx, true);
        tx.confirmListings();
      }
    });
  }

  async openEpoch<T>(
    clusterId: string,
    work: (tx: Tx, epoch: Epoch) => Promise<T>,
    above = 0,
    lossless = false,
    branch: Epoch['branch'] = lossless ? undefined : 'failover',
  ): Promise<{ readonly epoch: Epoch; readonly result: T }> {
    return this.#retry(async (pass) => {
      const epoch = { ...this.#epochFor(clusterId, above), ...(branch && { branch }) };
      const attempt = await this.#run(
        () => this.#open(),
        true,
        async (tx) => {
          await this.rotate(tx, lossless ? 0 : this.#open().active + LOST_TERMS_MAX);
          return work(tx, epoch);
        },
        'epoch',
      );
      try {
        await pass();
        await this.#commit(attempt, this.#open(), () => this.ledger.openEpoch(epoch, attempt.ledgerTx));
        return { epoch, result: attempt.result };
      } finally {
        attempt.ended?.();
      }
    });
  }

  /** Runs `attempt` until it has no conflict: concurrently at first, then exclusively, so that it cannot starve. */
  async #retry<T>(attempt: (pass: () => Promise<void>, tries?: Tries) => Promise<T>): Promise<T> {
    const tries = { left: TRANSACTION_RETRIES_MAX + 1 };
    const concurrent = await this.#tries(tries, () => attempt(() => this.#gate.pass(), tries));
    if (concurrent !== undefined) return concurrent.value;
    return this.#gate.alone(async () => {
      const alone = await this.#tries({ left: ALONE_RETRIES_MAX }, () => attempt(async () => undefined));
      if (alone === undefined) throw new Fault('a transaction met conflicts even when it ran alone');
      return alone.value;
    });
  }

  async #tries<T>(tries: Tries, attempt: () => Promise<T>): Promise<{ readonly value: T } | undefined> {
    while (tries.left-- > 0) {
      try {
        return { value: await attempt() };
      } catch (error) {
        if (!(error instanceof Conflict)) throw error;
        this.#env.metrics.increment('vault.barrier.conflict');
      }
    }
    return undefined;
  }

  async #run<T>(
    keyring: () => OpenKeyring,
    writable: boolean,
    work: (tx: Tx) => Promise<T>,
    purpose?: 'epoch' | 'restore',
  ): Promise<Attempt<T>> {
    const ledgerTx = this.ledger.begin();
    keyring();
    const tx = new BarrierTx({ ledgerTx, keyring, cache: this.#cache, writable, env: this.#env });
    try {
      const result = await work(tx);
      if (this.#withNextWrite !== undefined && storesReplicated(tx)) await this.#withNextWrite(tx);
      // What is encrypted before a rotation of the root key must not be committed after it.
      if (tx.writes.size > 0) ledgerTx.observe(ROOT_KEYS_KEY);
      if (
        keyring().set !== undefined &&
        purpose !== 'restore' &&
        writesSet(tx) &&
        (await tx.get(READ_ONLY_KEY)) !== undefined
      )
        throw new SharedWrite();
      const watching = tx.writes.size === 0 ? undefined : this.#watch?.(tx, tx.writes, purpose === 'epoch');
      return { tx, ledgerTx, result, ended: watching && (await watching) };
    } catch (error) {
      // If the work failed on a view that was already stale, it is retried and its error is ignored.
      if (tx.reads > 1) await this.ledger.validate(ledgerTx);
      throw error;
    } finally {
      tx.end();
    }
  }

  /**
   * Validates a read-only transaction on a primary. This bypasses the commit queue, where it would wait for the disk syncs of
   * others.
   */
  async #confirm({ ledgerTx }: Attempt<unknown>): Promise<void> {
    this.#open();
    await this.ledger.validate(ledgerTx);
    // Every head is above this index, so this only rejects if the ledger has failed or was fenced off. Its cache may then be
    // stale.
    await this.ledger.advanced(-1);
  }

  /**
   * Encrypts the replicated entries of a large transaction ahead of its commit, yielding in between, and returns the keyring that
   * it used. A seal or a rotation may intervene, so the commit uses the result only if that keyring is still current.
   */
  async #sealAhead({ tx, ledgerTx }: Attempt<unknown>, pace: Pace): Promise<OpenKeyring | undefined> {
    await pace();
    const keyring = this.#open();
    for (const [key, value] of tx.writes) {
      if (value === undefined || UNENCRYPTED_KEYS.has(key) || key.startsWith('own/')) continue;
      if (this.#keyring !== keyring) return undefined;
      ledgerTx.put(key, this.#sealFor(USE_ENTRY, slabUtf8(key), value, keyringFor(keyring, key)));
      await pace();
    }
    return keyring;
  }

  async #commit(
    { tx, ledgerTx }: Attempt<unknown>,
    keyring: OpenKeyring,
    commit: () => Promise<CommitResult>,
    sealedAhead?: OpenKeyring,
  ): Promise<void> {
    const { clock, metrics } = this.#env;
    const written = tx.writes.get(KEYRING_KEY);
    const roots = written && this.#sealedHere.get(written);
    const next = written && roots && openKeyring(written, roots.present, this.#env.crypto);
    const writtenSet = tx.writes.get(SET_KEYRING_KEY);
    const set = writtenSet === undefined ? keyring.set : this.#openSet(writtenSet, roots);
    const own = roots && next ? roots.handlesOf(next) : keyring;
    const active = own.set === set ? own : { ...own, set };
    let sealed = 0;
    try {
      const counted = tx.writes.size > 0 ? this.#countEncryptions(tx, ledgerTx, active) : undefined;
      for (const [key, value] of tx.writes) {
        if (value === undefined) continue;
        if (UNENCRYPTED_KEYS.has(key)) {
          ledgerTx.put(key, value);
        } else if (key.startsWith('own/')) {
          ledgerTx.put(key, this.#sealOwn(key, value, active));
        } else if (sealedAhead !== active) {
          ledgerTx.put(key, this.#sealFor(USE_ENTRY, slabUtf8(key), value, keyringFor(active, key)));
          sealed += 1;
        }
      }
      const begun = clock.monotonic();
      const { position } = await this.#cache.through(tx.writes, commit, tx.forms, (done) =>
        done.appended ? done.position.index : undefined,
      );
      if (tx.writes.size > 0) metrics.sample('vault.barrier.put', clock.monotonic() - begun);
      if (tx.hasDeleted) metrics.sample('vault.barrier.delete', clock.monotonic() - begun);
      if (writtenSet !== undefined && set !== undefined && set.active >= (this.#keyring?.set?.active ?? 0))
        this.#installSet(set);
      if (written !== undefined && next !== undefined) this.#installCommitted(written, next, sealed);
      if (counted !== undefined) this.#encryptionsStored = counted;
      this.#runEffects(tx, position);
    } finally {
      if (next !== undefined) wipeKeyring(next);
    }
  }

  /** Installs in memory a keyring that this barrier has committed. Its active key has encrypted `count` entries. */
  #installCommitted(written: Bytes, keyring: Keyring, count: number): void {
    const roots = this.#sealedHere.get(written);
    this.#sealedHere.delete(written);
    const before = this.#keyring?.active ?? 0;
    // Only the first keyring opens a barrier. One that was sealed during a later commit stays sealed.
    const isSealed = this.sealed() && keyring.terms.length > 1;
    if (roots === undefined || before > keyring.active || isSealed) {
      roots?.wipe();
      return;
    }
    this.#install(keyring, roots, this.#keyring?.set);
    if (before < keyring.active) this.#encryptions = count;
  }

  /** Reads the entries that belong to the stored `keyring`, and installs them all if `isWanted` still returns true. */
  async #load(keyring: Keyring, rootKey: Bytes, isWanted: () => boolean): Promise<void> {
    let roots: RootKeys | undefined;
    try {
      // In this order: the commit that creates the set keyring also adds a key to the cluster's, and a rotation in between
      // shows in the root keys.
      const set = await this.ledger.begin().get(SET_KEYRING_KEY);
      roots = RootKeys.open(this.#env.crypto, rootKey, await this.#storedRootKeys());
      if (isWanted()) this.#install(keyring, roots, set && this.#openSet(set, roots));
    } finally {
      wipeKeyring(keyring);
      if (roots !== this.#rootKeys) roots?.wipe();
    }
  }

  /** Takes ownership of `roots`. */
  #install(keyring: Keyring, roots: RootKeys, set: OpenKeyring | undefined): void {
    const next = { ...roots.handlesOf(keyring), set };
    const before = this.#rootKeys;
    before?.wipe();
    this.#rootKeys = roots;
    if (this.#keyring?.active !== next.active) {
      this.#takeEncryptions?.();
      this.#encryptions = 0;
      this.#encryptionsStored = 0;
    }
    this.#keyring = next;
    if (before !== undefined && before.info.id !== roots.info.id)
      this.#runEffects({ effects: [...this.#rootKeyListeners] }, this.ledger.head());
  }

  #installSet(set: OpenKeyring): void {
    if (this.#keyring === undefined) return;
    if (this.#keyring.set?.active !== set.active) this.#cipherUses = 0;
    this.#keyring = { ...this.#keyring, set };
  }

  #epochFor(clusterId: string, above = 0): Epoch {
    const { entropy, clock } = this.#env;
    const env = { entropy, now: clock.now() };
    return nextEpoch(this.ledger.epochs(), this.ledger.head(), clusterId, env, above);
  }

  /** The keyring as `tx` sees it, and a copy of the root keys that it is under. */
  async #keyringOf(tx: ReadTx): Promise<{ readonly keyring: Keyring; readonly roots: RootKeys }> {
    this.#open();
    const sealed = await tx.get(KEYRING_KEY);
    assert(sealed !== undefined, 'there is no keyring');
    const roots = this.#sealedHere.get(sealed) ?? this.#roots();
    const keyring = openKeyring(sealed, roots.present, this.#env.crypto);
    if (keyring === undefined) throw new Fault('the keyring is under another root key');
    return { keyring, roots: roots.copy() };
  }

  /** Writes `keyring` with a new key, encrypted under `roots`. Wipes `keyring`; the commit takes ownership of `roots`. */
  #putRotated(tx: Tx, keyring: Keyring, roots: RootKeys, above = 0): void {
    const { crypto, entropy, clock } = this.#env;
    const next = withNewTerm(keyring, entropy, clock.now(), above);
    const sealed = sealKeyring(next, roots.present, crypto, entropy);
    wipeKeyring(next);
    this.#sealedHere.set(sealed, roots);
    tx.put(KEYRING_KEY, sealed);
  }

  async #openStored(rootKey: Bytes): Promise<Keyring | undefined> {
    const sealed = await this.#storedKeyring();
    return sealed === undefined ? undefined : openKeyring(sealed, rootKey, this.#env.crypto);
  }

  async #storedRootKeys(): Promise<StoredRootKeys> {
    const kept = await this.ledger.begin().get(KEPT_ROOT_KEYS_KEY);
    return { kept, chain: await this.ledger.begin().get(ROOT_KEYS_KEY) };
  }

  #openSet(sealed: Bytes, roots = this.#roots()): OpenKeyring {
    const keyring = setKeyringIn(sealed, roots);
    const handles = handlesOf(keyring, this.#env.crypto);
    wipeKeyring(keyring);
    return handles;
  }

  /** Adds a key to the set keyring, if this cluster writes one. */
  async #rotateSet(tx: Tx, roots: RootKeys, skipped: number): Promise<void> {
    const sealed = await tx.get(SET_KEYRING_KEY);
    if (sealed === undefined || (await tx.get(READ_ONLY_KEY)) !== undefined) return;
    const { crypto, entropy, clock } = this.#env;
    const keyring = setKeyringIn(sealed, roots);
    // Two clusters may skip from the same term, and a merged keyring holds one key for each term.
    const spread = skipped === 0 ? 0 : Number.parseInt(toHex(entropy.bytes(2)), 16);
    const next = withNewTerm(keyring, entropy, clock.now(), keyring.active + skipped + spread);
    tx.put(SET_KEYRING_KEY, sealKeyring(next, roots.present, crypto, entropy));
    wipeKeyring(next);
  }

  #storedKeyring(): Promise<Bytes | undefined> {
    return this.ledger.begin().get(KEYRING_KEY);
  }

  #roots(): RootKeys {
    if (this.#rootKeys === undefined) throw sealedRefusal();
    return this.#rootKeys;
  }

  #open(): OpenKeyring {
    if (this.#keyring === undefined) throw sealedRefusal();
    return this.#keyring;
  }

  #sealFor(
    use: typeof USE_ENTRY | typeof USE_CIPHER,
    name: Bytes,
    plaintext: Bytes,
    keyring: OpenKeyring,
  ): Bytes {
    const handle = keyring.handles.get(keyring.active);
    assert(handle !== undefined, 'the active key is not in the keyring');
    this.#encryptions += 1;
    this.#reportEncryption?.();
    return sealEnvelope(
      handle,
      keyring.active,
      { use, barrierId: keyring.id, name },
      plaintext,
      this.#env.entropy,
    );
  }

  #sealOwn(key: string, plaintext: Bytes, keyring: OpenKeyring): Bytes {
    const context = { use: USE_ENTRY, barrierId: keyring.id, name: utf8(key) } as const;
    const [own] = keyring.own;
    assert(own !== undefined, 'a keyring has a key for own entries');
    return sealEnvelope(own.handle, own.term, context, plaintext, this.#env.entropy);
  }

  #openFor(use: typeof USE_CIPHER, name: Bytes, sealed: Bytes, keyring: OpenKeyring): Bytes | undefined {
    const term = termOf(sealed) ?? -1;
    const handle =
      term < this.#roots().cipherTermMin && term !== keyring.active ? undefined : keyring.handles.get(term);
    return handle && openEnvelope(handle, { use, barrierId: keyring.id, name }, sealed);
  }

  /** Adds the count to `tx` when it is due. Returns what is written. */
  #countEncryptions(tx: BarrierTx, ledgerTx: LedgerTransaction, keyring: OpenKeyring): number | undefined {
    const due = this.#reportEncryption === undefined ? this.#dueCount(keyring) : undefined;
    if (due === undefined) return undefined;
    tx.writes.set(ENCRYPTIONS_KEY, due.entry);
    ledgerTx.put(ENCRYPTIONS_KEY, EMPTY);
    return due.count;
  }

  /** The count is stored periodically and rounded up, so that after a crash it is too high rather than too low. */
  #dueCount({ active }: OpenKeyring): { readonly count: number; readonly entry: Bytes } | undefined {
    const rotated = active !== this.#keyring?.active;
    if (!rotated && this.#allEncryptions() < this.#encryptionsStored) return undefined;
    const count = (rotated ? 0 : this.#encryptions) + ENCRYPTIONS_STEP;
    return { count, entry: utf8(JSON.stringify({ term: active, count })) };
  }

  /** Includes the encryptions of the request workers. */
  #allEncryptions(): number {
    this.#encryptions += this.#takeEncryptions?.() ?? 0;
    return this.#encryptions;
  }

  async #readEncryptions(): Promise<void> {
    const stored = await this.read((tx) => getJson<{ term: number; count: number }>(tx, ENCRYPTIONS_KEY));
    if (stored === undefined || stored.term !== this.#keyring?.active) return;
    this.#encryptions = stored.count;
    this.#encryptionsStored = stored.count;
  }

  #runEffects(tx: Pick<BarrierTx, 'effects'>, position: CommitResult['position']): void {
    for (const effect of tx.effects) {
      try {
        effect(position);
      } catch (error) {
        this.#env.log.write('error', 'internal error: a listener to commits of the barrier failed', {
          error: String(error),
        });
      }
    }
  }
}

function openEntryWith(keyrings: OpenKeyring, key: string, stored: Bytes): Bytes | undefined {
  if (UNENCRYPTED_KEYS.has(key)) return stored;
  const { handles, id } = keyringFor(keyrings, key);
  const handle = handles.get(termOf(stored) ?? -1);
  return handle && openEnvelope(handle, { use: USE_ENTRY, barrierId: id, name: slabUtf8(key) }, stored);
}

function setKeyringIn(sealed: Bytes, roots: RootKeys): Keyring {
  const opened = roots.openKeyring(sealed);
  if (opened === undefined) throw new Fault('the set keyring is under another root key');
  return opened.keyring;
}

function putChain(tx: Tx, { chain }: RootKeys): void {
  if (chain === undefined) tx.delete(ROOT_KEYS_KEY);
  else tx.put(ROOT_KEYS_KEY, chain);
}

function writesSet({ writes }: BarrierTx): boolean {
  for (const key of writes.keys()) if (isSetKey(key)) return true;
  return false;
}

function storesReplicated({ writes }: BarrierTx): boolean {
  return writes.entries().some(([key, value]) => value !== undefined && !key.startsWith('own/'));
}

function isLarge({ writes }: BarrierTx): boolean {
  let bytes = 0;
  for (const value of writes.values()) bytes += value?.length ?? 0;
  return writes.size > SEALED_AT_ONCE_MAX || bytes > LARGE_BYTES;
}

/**
 * The barrier over a ledger: everything stored passes here and is AES-256-GCM ciphertext below.
 *
 * The keyring is an entry like others and changes only within transactions; memory follows what was committed.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY, equalConstantTime, toHex, utf8, wipe } from '../../base/bytes.ts';
import { uuid } from '../../base/ids.ts';
import { TRANSACTION_RETRIES_MAX } from '../../base/limits.ts';
import { LARGE_BYTES, type Pace, paceOf } from '../../base/pace.ts';
import { badRequest, Fault, sealedRefusal } from '../../base/refusal.ts';
import { slabUtf8 } from '../../base/slab.ts';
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
  KEYRING_KEY,
  type KeyStatus,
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
  KEY_BYTES,
  type Keyring,
  keyringFor,
  mergedKeyring,
  type OpenKeyring,
  OWN_TERM,
  openKeyring,
  openKeyringWith,
  sealKeyring,
  sealKeyringWith,
  wipeKeyring,
  withNewTerm,
} from './keyring.ts';
import { isSetKey, READ_ONLY_KEY, SharedWrite } from './set-keys.ts';
import type { ReadTx, Tx } from './store.ts';

/** Tries of a transaction that runs alone; only what writes past the barrier can come in between. */
const ALONE_RETRIES_MAX = 64;
/** How many encryptions were made with the active key, rounded up, kept across restarts. Per cluster. */
const ENCRYPTIONS_KEY = 'own/core/encryptions';
const ENCRYPTIONS_STEP = 1024;
/** Entries that a commit encrypts in one go: a millisecond or two. */
const SEALED_AT_ONCE_MAX = 128;
/** Terms that an epoch skips after a possible loss of records: years of daily rotation without a secondary. */
const LOST_TERMS_MAX = 999;

type Attempt<T> = {
  readonly tx: BarrierTx;
  readonly ledgerTx: LedgerTransaction;
  readonly result: T;
  /** Of the watch. */
  readonly ended: (() => void) | undefined;
};

/** A sealed barrier over `ledger`. That of a request worker calls `reportEncryption` for each one, and stores no count. */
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
  readonly #sealedHere = new WeakMap<Bytes, Bytes>();
  readonly #reportEncryption: (() => void) | undefined;
  #takeEncryptions: (() => number) | undefined;
  #rootKey: Bytes | undefined;
  #keyring: OpenKeyring | undefined;
  #watch: CommitWatch | undefined;
  #encryptions = 0;
  #encryptionsStored = 0;
  #cipherUses = 0;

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
    assert(rootKey.length === KEY_BYTES, 'a root key has 32 bytes');
    const { entropy, clock, crypto } = this.#env;
    const keyring = createKeyring(entropy, clock.now());
    const handles = handlesOf(keyring, crypto);
    const sealed = sealKeyring(keyring, rootKey, crypto, entropy);
    this.#sealedHere.set(sealed, rootKey.slice());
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
    this.#install(keyring, rootKey, await this.#storedSet(rootKey));
    try {
      await this.#readEncryptions();
    } catch (error) {
      // Half open it would pass for unsealed, and nobody would begin what follows.
      this.seal();
      throw error;
    }
  }

  seal(): void {
    if (this.#rootKey !== undefined) wipe(this.#rootKey);
    this.#rootKey = undefined;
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
    if (this.#rootKey === undefined) throw sealedRefusal();
    return this.#rootKey.slice();
  }

  lineageMac(message: Bytes): Bytes {
    return this.#open().lineage.mac(message);
  }

  setMac(message: Bytes): Bytes {
    return (this.#open().set ?? this.#open()).lineage.mac(message);
  }

  async rotate(tx: Tx, above = 0): Promise<void> {
    const { keyring, rootKey } = await this.#keyringOf(tx);
    const { crypto, entropy, clock } = this.#env;
    const next = withNewTerm(keyring, entropy, clock.now(), above);
    const sealed = sealKeyring(next, rootKey, crypto, entropy);
    wipeKeyring(next);
    this.#sealedHere.set(sealed, rootKey.slice());
    tx.put(KEYRING_KEY, sealed);
    await this.#rotateSet(tx, rootKey, above > 0 ? LOST_TERMS_MAX : 0);
  }

  async writeSet(tx: Tx): Promise<void> {
    tx.delete(READ_ONLY_KEY);
    const own = await tx.get(KEYRING_KEY);
    assert(own !== undefined, 'there is no keyring');
    const isFirst = (await tx.get(SET_KEYRING_KEY)) === undefined;
    if (isFirst) tx.put(SET_KEYRING_KEY, own);
    await this.rotate(tx, isFirst ? 0 : this.#open().active);
  }

  async mergeSetKeyring(tx: Tx, other: Bytes): Promise<void> {
    // Before there was a set keyring, the entries of the set were under the cluster's own.
    const stored = (await tx.get(SET_KEYRING_KEY)) ?? (await tx.get(KEYRING_KEY));
    const rootKey = this.#rootKey;
    if (rootKey === undefined) throw sealedRefusal();
    assert(stored !== undefined, 'there is no keyring');
    const both = [this.#setKeyringIn(stored, rootKey), this.#setKeyringIn(other, rootKey)] as const;
    tx.put(
      SET_KEYRING_KEY,
      sealKeyring(mergedKeyring(...both), rootKey, this.#env.crypto, this.#env.entropy),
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
    const rootKey = this.rootKey();
    await this.#rotateSet(tx, rootKey, LOST_TERMS_MAX).finally(() => wipe(rootKey));
  }

  followSet(tx: Tx): void {
    putJson(tx, READ_ONLY_KEY, {});
  }

  replicate(entries: readonly StoredWrite[], extra: (tx: Tx) => void): Promise<void> {
    return this.#retry(async (pass) => {
      const attempt = await this.#run(
        () => this.#open(),
        true,
        async (tx) => extra(tx),
      );
      try {
        const stored = entries.findLast(({ key }) => key === SET_KEYRING_KEY)?.value;
        const set = stored && this.#openSet(stored);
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

  async changeRootKey(tx: Tx, rootKey: Bytes): Promise<void> {
    assert(
      this.#open().set === undefined,
      'the clusters of a performance replication set keep their root key',
    );
    assert(rootKey.length === KEY_BYTES, 'a root key has 32 bytes');
    const { keyring } = await this.#keyringOf(tx);
    const sealed = sealKeyring(keyring, rootKey, this.#env.crypto, this.#env.entropy);
    wipeKeyring(keyring);
    this.#sealedHere.set(sealed, rootKey.slice());
    tx.put(KEYRING_KEY, sealed);
  }

  async keyringToKeep(tx: ReadTx): Promise<Bytes> {
    const { keyring } = await this.#keyringOf(tx);
    try {
      const own = sealKeyringWith(keyring, this.#open().kept, this.#env.entropy);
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
    return (key, stored) => {
      if (UNENCRYPTED_KEYS.has(key)) return stored;
      const { handles, id } = keyringFor(keyrings, key);
      const handle = handles.get(termOf(stored) ?? -1);
      return handle && openEnvelope(handle, { use: USE_ENTRY, barrierId: id, name: utf8(key) }, stored);
    };
  }

  #openKept(sealed: Bytes): OpenKeyring | undefined {
    const rootKey = this.rootKey();
    const { crypto } = this.#env;
    const keyring = openKeyringWith(sealed, this.#open().kept) ?? openKeyring(sealed, rootKey, crypto);
    wipe(rootKey);
    if (keyring === undefined) return undefined;
    const handles = handlesOf(keyring, crypto);
    wipeKeyring(keyring);
    return handles;
  }

  ownEntry(key: string, plaintext: Bytes): Bytes {
    assert(key.startsWith('own/'), 'only own entries are sealed outside of a transaction');
    return this.#sealOwn(key, plaintext, this.#open());
  }

  async reloadKeyring(): Promise<void> {
    const rootKey = this.rootKey();
    try {
      const keyring = await this.#openStored(rootKey);
      if (keyring === undefined) throw badRequest('the keyring is under another root key');
      const set = await this.#storedSet(rootKey);
      if (this.#keyring !== undefined) this.#install(keyring, rootKey, set);
      else wipeKeyring(keyring);
    } finally {
      wipe(rootKey);
    }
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
    return this.#retry(async (pass) => {
      const pace = paceOf(this.#env);
      const attempt = await this.#run(() => this.#open(), true, work);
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
      }
    });
  }

  async openEpoch<T>(
    clusterId: string,
    work: (tx: Tx, epoch: Epoch) => Promise<T>,
    above = 0,
    lossless = false,
  ): Promise<{ readonly epoch: Epoch; readonly result: T }> {
    return this.#retry(async (pass) => {
      const epoch = this.#epochFor(clusterId, above);
      const attempt = await this.#run(
        () => this.#open(),
        true,
        async (tx) => {
          await this.rotate(tx, lossless ? 0 : this.#open().active + LOST_TERMS_MAX);
          return work(tx, epoch);
        },
        true,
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

  /** Runs `attempt` until it meets no conflict: among others first, then alone, so that it gets through. */
  async #retry<T>(attempt: (pass: () => Promise<void>) => Promise<T>): Promise<T> {
    const among = await this.#tries(TRANSACTION_RETRIES_MAX + 1, () => attempt(() => this.#gate.pass()));
    if (among !== undefined) return among.value;
    return this.#gate.alone(async () => {
      const alone = await this.#tries(ALONE_RETRIES_MAX, () => attempt(async () => undefined));
      if (alone === undefined) throw new Fault('a transaction met conflicts even when it ran alone');
      return alone.value;
    });
  }

  async #tries<T>(count: number, attempt: () => Promise<T>): Promise<{ readonly value: T } | undefined> {
    for (let i = 0; i < count; i++) {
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
    opensEpoch = false,
  ): Promise<Attempt<T>> {
    const ledgerTx = this.ledger.begin();
    keyring();
    const tx = new BarrierTx({ ledgerTx, keyring, cache: this.#cache, writable, env: this.#env });
    try {
      const result = await work(tx);
      if (keyring().set !== undefined && writesSet(tx) && (await tx.get(READ_ONLY_KEY)) !== undefined)
        throw new SharedWrite();
      const watching = tx.writes.size === 0 ? undefined : this.#watch?.(tx, tx.writes, opensEpoch);
      return { tx, ledgerTx, result, ended: watching && (await watching) };
    } catch (error) {
      // What failed on a view that was already stale is run again, not believed.
      if (tx.reads > 1) await this.ledger.validate(ledgerTx);
      throw error;
    } finally {
      tx.end();
    }
  }

  /** Ends a transaction of a primary that only read. In the queue of commits it would wait for the disk syncs of others. */
  async #confirm({ ledgerTx }: Attempt<unknown>): Promise<void> {
    this.#open();
    await this.ledger.validate(ledgerTx);
    // Every head is above this index. A ledger that has failed or was shut out rejects: its cache may be of the past.
    await this.ledger.advanced(-1);
  }

  /**
   * Encrypts the replicated entries of a large transaction in turns, and says under which keyring. A seal or a rotation may
   * come in between, so the commit keeps this work only while that keyring is still the one in use.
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
    const next = written === undefined ? undefined : this.#openSealedHere(written);
    const writtenSet = tx.writes.get(SET_KEYRING_KEY);
    const set = writtenSet === undefined ? keyring.set : this.#openSet(writtenSet);
    const own = next === undefined ? keyring : handlesOf(next, this.#env.crypto);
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
      const { position } = await this.#cache.through(tx.writes, commit, tx.forms);
      if (tx.writes.size > 0) metrics.sample('vault.barrier.put', clock.monotonic() - begun);
      if (tx.hasDeleted) metrics.sample('vault.barrier.delete', clock.monotonic() - begun);
      if (written !== undefined && next !== undefined) this.#follow(written, next, sealed);
      if (writtenSet !== undefined && set !== undefined && set.active >= (this.#keyring?.set?.active ?? 0))
        this.#installSet(set);
      if (counted !== undefined) this.#encryptionsStored = counted;
      this.#runEffects(tx, position);
    } finally {
      if (next !== undefined) wipeKeyring(next);
    }
  }

  /** Memory follows a keyring that this barrier has committed; its active key has sealed `count` entries. */
  #follow(written: Bytes, keyring: Keyring, count: number): void {
    const rootKey = this.#sealedHere.get(written);
    const before = this.#keyring?.active ?? 0;
    if (rootKey === undefined || before > keyring.active) return;
    this.#install(keyring, rootKey, this.#keyring?.set);
    if (before < keyring.active) this.#encryptions = count;
  }

  #install(keyring: Keyring, rootKey: Bytes, set: OpenKeyring | undefined): void {
    const next = { ...handlesOf(keyring, this.#env.crypto), set };
    wipeKeyring(keyring);
    const copy = rootKey.slice();
    if (this.#rootKey !== undefined) wipe(this.#rootKey);
    this.#rootKey = copy;
    if (this.#keyring?.active !== next.active) {
      this.#takeEncryptions?.();
      this.#encryptions = 0;
      this.#encryptionsStored = 0;
    }
    this.#keyring = next;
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

  /** The keyring as `tx` sees it, and the root key it is under. */
  async #keyringOf(tx: ReadTx): Promise<{ readonly keyring: Keyring; readonly rootKey: Bytes }> {
    this.#open();
    const sealed = await tx.get(KEYRING_KEY);
    assert(sealed !== undefined, 'there is no keyring');
    const rootKey = this.#sealedHere.get(sealed) ?? this.#rootKey;
    const keyring = rootKey === undefined ? undefined : openKeyring(sealed, rootKey, this.#env.crypto);
    if (keyring === undefined || rootKey === undefined)
      throw new Fault('the keyring is under another root key');
    return { keyring, rootKey };
  }

  #openSealedHere(sealed: Bytes): Keyring | undefined {
    const rootKey = this.#sealedHere.get(sealed);
    return rootKey === undefined ? undefined : openKeyring(sealed, rootKey, this.#env.crypto);
  }

  async #openStored(rootKey: Bytes): Promise<Keyring | undefined> {
    const sealed = await this.#storedKeyring();
    return sealed === undefined ? undefined : openKeyring(sealed, rootKey, this.#env.crypto);
  }

  /** Read after this cluster's keyring: the commit that creates the set keyring also adds a key to that one. */
  async #storedSet(rootKey: Bytes): Promise<OpenKeyring | undefined> {
    const sealed = await this.ledger.begin().get(SET_KEYRING_KEY);
    return sealed && this.#openSet(sealed, rootKey);
  }

  #openSet(sealed: Bytes, rootKey = this.#rootKey): OpenKeyring {
    const keyring = this.#setKeyringIn(sealed, rootKey);
    const handles = handlesOf(keyring, this.#env.crypto);
    wipeKeyring(keyring);
    return handles;
  }

  #setKeyringIn(sealed: Bytes, rootKey: Bytes | undefined): Keyring {
    if (rootKey === undefined) throw sealedRefusal();
    const keyring = openKeyring(sealed, rootKey, this.#env.crypto);
    if (keyring === undefined) throw new Fault('the set keyring is under another root key');
    return keyring;
  }

  /** Adds a key to the set keyring, if this cluster writes one. */
  async #rotateSet(tx: Tx, rootKey: Bytes, skipped: number): Promise<void> {
    const sealed = await tx.get(SET_KEYRING_KEY);
    if (sealed === undefined || (await tx.get(READ_ONLY_KEY)) !== undefined) return;
    const { crypto, entropy, clock } = this.#env;
    const keyring = this.#setKeyringIn(sealed, rootKey);
    // Two clusters may skip from the same term, and a merged keyring holds one key for each term.
    const spread = skipped === 0 ? 0 : Number.parseInt(toHex(entropy.bytes(2)), 16);
    const next = withNewTerm(keyring, entropy, clock.now(), keyring.active + skipped + spread);
    tx.put(SET_KEYRING_KEY, sealKeyring(next, rootKey, crypto, entropy));
    wipeKeyring(next);
  }

  #storedKeyring(): Promise<Bytes | undefined> {
    return this.ledger.begin().get(KEYRING_KEY);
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
    const place = { use: USE_ENTRY, barrierId: keyring.id, name: utf8(key) } as const;
    return sealEnvelope(keyring.own, OWN_TERM, place, plaintext, this.#env.entropy);
  }

  #openFor(use: typeof USE_CIPHER, name: Bytes, sealed: Bytes, keyring: OpenKeyring): Bytes | undefined {
    const handle = keyring.handles.get(termOf(sealed) ?? -1);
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

  /** The count is stored from time to time, ahead of itself, so that after a crash it is too high rather than too low. */
  #dueCount({ active }: OpenKeyring): { readonly count: number; readonly entry: Bytes } | undefined {
    const rotated = active !== this.#keyring?.active;
    if (!rotated && this.#allEncryptions() < this.#encryptionsStored) return undefined;
    const count = (rotated ? 0 : this.#encryptions) + ENCRYPTIONS_STEP;
    return { count, entry: utf8(JSON.stringify({ term: active, count })) };
  }

  /** Takes in those of the request workers. */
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

  #runEffects(tx: BarrierTx, position: CommitResult['position']): void {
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

function writesSet({ writes }: BarrierTx): boolean {
  for (const key of writes.keys()) if (isSetKey(key)) return true;
  return false;
}

function isLarge({ writes }: BarrierTx): boolean {
  let bytes = 0;
  for (const value of writes.values()) bytes += value?.length ?? 0;
  return writes.size > SEALED_AT_ONCE_MAX || bytes > LARGE_BYTES;
}

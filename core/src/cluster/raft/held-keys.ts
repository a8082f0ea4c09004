/**
 * The seal of a node that cannot read its cluster's storage yet: it is joining, or it started without a quorum. It gets the root
 * key from a copy of the seal entries (the seal configuration and the encrypted root key), and holds it until a `Vault` instance
 * has opened the storage. A node that joins must also prove that it can open the cluster's seal, with the unseal key or by
 * unwrapping a secret with the key service.
 */
import { type Bytes, sameValue, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { badRequest, Fault, Refusal } from '../../base/refusal.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import type { SealControl, SealStatus, UnsealOptions } from '../../storage/seal/control.ts';
import { RootKeyOpener } from '../../storage/seal/root-key-opener.ts';
import type { SealDeps } from '../../storage/seal/seal.ts';
import { fingerprint, hasFingerprint } from '../../storage/seal/seal-config.ts';
import type { SealEntries } from '../../storage/seal/seal-entries.ts';
import { type Quorum, quorumOf, wipeQuorum } from '../../storage/seal/sealed-root-key.ts';
import type { WrappedCopy } from '../../storage/seal/wrapped-root-key.ts';
import type { SealProof } from './join/join-protocol.ts';

type Submitted = { readonly share: Bytes; readonly options: UnsealOptions };

const NO_SECRET = 'the active node cannot use its key service, so it cannot check the seal of this node';

export class HeldKeys {
  readonly #env: Env;
  readonly #opener: RootKeyOpener;
  readonly #submissions = new Mutex();
  #entries: SealEntries;
  /** Present when shares have decrypted the root key. */
  #unsealKey: Bytes | undefined;
  #state:
    | { readonly kind: 'collecting'; readonly shares: Submitted[] }
    | { readonly kind: 'open'; readonly rootKey: Bytes; readonly shares: readonly Submitted[] }
    | { readonly kind: 'handed-over'; readonly seal: SealControl } = { kind: 'collecting', shares: [] };

  constructor(env: Env, { seals, sealMemory }: SealDeps, entries: SealEntries) {
    this.#env = env;
    this.#opener = new RootKeyOpener(env, seals, sealMemory);
    this.#entries = entries;
  }

  get entries(): SealEntries {
    return this.#entries;
  }

  /** The root key, if it is held. This object keeps ownership of the buffer. */
  get rootKey(): Bytes | undefined {
    return this.#state.kind === 'open' ? this.#state.rootKey : undefined;
  }

  status(sealed: boolean): SealStatus {
    return this.#opener.status(this.#entries, sealed);
  }

  /** Whether the root key has yet to be obtained. */
  isCollecting(): boolean {
    return this.#state.kind === 'collecting';
  }

  /** Whether an auto seal can unwrap the root key, without key shares. */
  opensByItself(): boolean {
    return this.#opener.opensByItself(this.#entries);
  }

  /** Whether the seal that this node is configured with is the cluster's. */
  hasSameSeal(): boolean {
    return this.#opener.plan(this.#entries).kind === 'shamir' || this.opensByItself();
  }

  /** Whether a share belongs to the seal entries that this node has. */
  knows(share: Bytes): boolean {
    return hasFingerprint(this.#entries.config, fingerprint(this.#env.crypto, share));
  }

  /**
   * Replaces the seal entries. After a rekey, the shares submitted so far no longer count. Throws Fault for entries that this
   * version cannot read.
   */
  update(entries: SealEntries): void {
    // Validate the entries now. They come from the network, and `status` must not throw, because timers also read the node's
    // state.
    this.#opener.status(entries);
    const before = this.#entries;
    const state = this.#state;
    this.#entries = entries;
    if (state.kind === 'collecting' && entries.config.nonce !== before.config.nonce) this.forget();
    if (state.kind !== 'open') return;
    // The root key may have been rotated. The key service gives the new one, and so do shares that are still valid.
    if (this.#unsealKey === undefined) {
      if (!sameValue(entries.wrappedRootKey, before.wrappedRootKey)) this.forget();
      return;
    }
    const quorum = quorumOf(this.#env, entries.sealedRootKey, [this.#unsealKey]);
    if (quorum?.rootKey?.length === state.rootKey.length) state.rootKey.set(quorum.rootKey);
    if (quorum !== undefined) wipeQuorum(quorum);
  }

  /**
   * Unwraps the root key with the key service, if there is one and the key is not held yet. Throws Refusal 503 with the reason if
   * that fails.
   */
  async unwrap(signal: Signal): Promise<void> {
    if (this.#state.kind !== 'collecting' || !this.opensByItself()) return;
    this.hold(await this.#opener.unwrap(this.#entries, signal));
  }

  /**
   * Returns the proof of the seal for a join, or undefined while unseal keys are missing. Throws Refusal 503 if the key service
   * fails. Wipe the result after use.
   */
  async prove(wrappedSecret: readonly WrappedCopy[], signal: Signal): Promise<SealProof | undefined> {
    if (this.#unsealKey === undefined && this.opensByItself()) {
      try {
        return await this.#proveKeyService(wrappedSecret, signal);
      } catch (error) {
        // Recovery keys may have come while the key service did not respond.
        if (this.#unsealKey === undefined || signal.aborted) throw error;
      }
    }
    const { rootKey } = this;
    if (rootKey === undefined) return undefined;
    if (this.#unsealKey !== undefined)
      return { kind: 'shares', rootKey: rootKey.slice(), secret: this.#unsealKey.slice() };
    // The root key came from a seal that the cluster no longer uses, so start again.
    this.forget();
    return undefined;
  }

  /** Submits a key share. One that arrives during the hand-over is submitted after the others. */
  submit(share: Bytes, options: UnsealOptions, signal: Signal): Promise<void> {
    return this.#submissions.run(async () => {
      const state = this.#state;
      if (state.kind === 'handed-over') await state.seal.unseal(share, options);
      if (state.kind !== 'collecting') return;
      const before = this.status(true).progress;
      const opened = ({ unsealKey, rootKey }: Quorum) => {
        const decrypts = options.recover || options.migrate || this.#entries.wrappedRootKey === undefined;
        if (decrypts && rootKey !== undefined) this.#unsealKey ??= unsealKey.slice();
      };
      const rootKey = await this.#opener.submit(this.#entries, share, options, signal, opened);
      const counts = rootKey !== undefined || this.status(true).progress > before;
      if (counts && this.#state === state) state.shares.push({ share: share.slice(), options });
      if (rootKey !== undefined) this.hold(rootKey);
    });
  }

  /** Discards the submitted shares, for sys/unseal with `reset`. */
  reset(): void {
    if (this.#state.kind === 'open') throw badRequest('vault is unsealed');
    this.forget();
  }

  /** Wipes the keys and the shares. */
  forget(): void {
    const state = this.#state;
    if (state.kind === 'handed-over') return;
    if (state.kind === 'open') wipe(state.rootKey);
    if (this.#unsealKey !== undefined) wipe(this.#unsealKey);
    this.#unsealKey = undefined;
    for (const { share } of state.shares) wipe(share);
    this.#opener.reset();
    this.#state = { kind: 'collecting', shares: [] };
  }

  /**
   * Passes the collected keys to the real `seal`, so that no key holder has to submit a share twice. Unseal keys are submitted
   * again, because the stored entries may be newer than this copy. With `mayRepeat`, a Fault keeps the keys for another attempt,
   * and the result is false.
   */
  handOver(seal: SealControl, mayRepeat: boolean): Promise<boolean> {
    return this.#submissions.run(async () => {
      let isOver = true;
      try {
        await this.#continueWith(seal);
      } catch (error) {
        if (!mayRepeat || !(error instanceof Fault)) throw error;
        isOver = false;
      } finally {
        if (isOver) {
          this.forget();
          this.#state = { kind: 'handed-over', seal };
        }
      }
      return isOver;
    });
  }

  /** Stores `rootKey`, and takes ownership of the buffer. */
  hold(rootKey: Bytes): void {
    if (this.#state.kind === 'collecting')
      this.#state = { kind: 'open', rootKey, shares: this.#state.shares };
    else wipe(rootKey);
  }

  /**
   * Builds the join proof with the key service. The root key is kept only if that succeeds, so that recovery keys can still be
   * submitted until then.
   */
  async #proveKeyService(wrappedSecret: readonly WrappedCopy[], signal: Signal): Promise<SealProof> {
    const rootKey = this.rootKey?.slice() ?? (await this.#opener.unwrap(this.#entries, signal));
    try {
      if (wrappedSecret.length === 0) throw new Refusal(503, NO_SECRET);
      const secret = await this.#opener.unwrapAny(wrappedSecret, async () => true, signal);
      this.hold(rootKey.slice());
      return { kind: 'key-service', rootKey, secret };
    } catch (error) {
      wipe(rootKey);
      throw error;
    }
  }

  async #continueWith(seal: SealControl): Promise<void> {
    const state = this.#state;
    const needsNoShares = state.kind === 'open' && (state.shares.length === 0 || this.opensByItself());
    const unsealed = stopwatch(this.#env, 'vault.core.unseal');
    // After a rotation the held key is a retired one. The vault's auto seal then gets the present one by itself.
    if (needsNoShares && (await opens(seal, state.rootKey))) {
      this.#env.metrics.gauge('vault.core.unsealed', 1);
      unsealed();
      this.#env.log.named('core').write('info', 'vault is unsealed');
    } else if (state.kind !== 'handed-over') {
      for (const { share, options } of state.shares) await seal.unseal(share, options);
    }
  }
}

async function opens(seal: SealControl, rootKey: Bytes): Promise<boolean> {
  try {
    await seal.reopen(rootKey);
    return true;
  } catch (error) {
    if (error instanceof Refusal && error.status === 400) return false;
    throw error;
  }
}

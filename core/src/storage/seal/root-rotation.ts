/**
 * Replaces the root key, alone or as part of a rekey (docs/decisions/0110-root-key-rotation.md). `handOver` returns the rows from
 * which this cluster's other nodes get the new key. The version gate refuses a rotation while a node or secondary is too old for
 * it. Strict recovery keys cannot decrypt the root key, so a rotation leaves their entries alone.
 *
 * Invariants
 *   - A rotation is one commit, and the key services are called before it. A crash leaves the old keys or the new ones.
 *   - Nothing in that commit, and nothing after it, is encrypted under a key that the old root key yields.
 *   - A rekey that cannot replace the root key still replaces the shares, and says so.
 */
import { assert } from '../../base/assert.ts';
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { type BarrierControl, SEAL_CONFIG_KEY } from '../barrier/barrier.ts';
import { getJson } from '../barrier/json-entry.ts';
import { KEY_BYTES } from '../barrier/keyring.ts';
import { rootKeyId } from '../barrier/root-keys.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';
import type { Entry } from '../engine/engine.ts';
import type { RotationOptions, SealHooks } from './control.ts';
import type { Rewrapper } from './rewrapper.ts';
import { replacing, type SealConfig } from './seal-config.ts';
import { readSealEntries } from './seal-entries.ts';
import type { SealMemory } from './seal-memory.ts';
import {
  putShareEntries,
  resealed,
  type SealedShares,
  type ShareEntries,
  sealedShares,
} from './sealed-shares.ts';
import { SEAL_TEXT } from './texts.ts';

export type RootRotationDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly memory: SealMemory;
  readonly rewrapper: Rewrapper;
  readonly hooks: Pick<SealHooks, 'writeAccess'>;
  readonly handOver: ((rootKey: Bytes) => Promise<readonly Entry[]>) | undefined;
  readonly signal: Signal;
};

/** The root key cannot be replaced now. No commit was attempted. */
export class NotRotated extends Refusal {}

/** How long a rekey waits for the key services, ms. A client that has given up by then would never get the new shares. */
export const REKEY_WRAP_MS_MAX = 8000;

export class RootRotation {
  readonly #deps: RootRotationDeps;
  readonly #mutex = new Mutex();

  constructor(deps: RootRotationDeps) {
    this.#deps = deps;
  }

  /** Returns the stored entries of the current key shares, with their public key if it is known. */
  presentShares(): Promise<SealedShares> {
    return this.#deps.barrier.read((tx) => this.#sharesIn(tx));
  }

  /** Replaces the root key, and encrypts the new one for the existing shares. Throws NotRotated if that is impossible now. */
  rotate(options: RotationOptions): Promise<void> {
    return this.#mutex.run(() =>
      this.#rotate(options, this.#deps.signal, async (tx, rootKey) => {
        const shares = await this.#sharesIn(tx);
        if (!shares.config.strict) putShareEntries(tx, this.#resealed(shares, rootKey));
      }),
    );
  }

  /**
   * Puts new key shares into effect and rotates the root key, in one commit with the writes of `extra`. Returns a warning if the
   * root key could not be replaced.
   */
  installShares(shares: SealedShares, extra: (tx: Tx) => void | Promise<void>): Promise<readonly string[]> {
    const { env, barrier, rewrapper, signal } = this.#deps;
    const write = async (tx: Tx, rootKey: Bytes) => {
      await extra(tx);
      const { config, sealedRootKey } = this.#resealed(shares, rootKey);
      const before = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
      // A rekey that comes from another cluster already lists the share sets that it replaces.
      putShareEntries(tx, {
        config: config.replaces ? config : replacing(config, before, env.clock.now()),
        sealedRootKey,
      });
    };
    const deadline = createScope(signal);
    const giveUp = () => {
      void deadline.end();
      // A rewrap or another rotation may be ahead in the queue.
      rewrapper.interrupt(new Refusal(503, SEAL_TEXT.slowKeyService));
    };
    env.timers.sleep(REKEY_WRAP_MS_MAX, deadline.signal).then(giveUp, () => undefined);
    return this.#mutex.run(async () => {
      const { id } = barrier.rootKeyInfo();
      try {
        await this.#rotate({}, deadline.signal, write).finally(() => deadline.end());
        return [];
      } catch (error) {
        if (!(error instanceof NotRotated)) throw error;
        await barrier.transact((tx) => {
          this.#mustStillServe(id);
          const rootKey = barrier.rootKey();
          return write(tx, rootKey).finally(() => wipe(rootKey));
        });
        env.log
          .named('core')
          .write('warn', 'the rekey did not replace the root key', { reason: error.message });
        return [SEAL_TEXT.notRotated(error.message)];
      }
    });
  }

  /**
   * Switches a secondary to its primary's new root key. One of several seals may fail, as at an initial sync, so that it does not
   * block replication.
   */
  follow<T>(rootKey: Bytes, signal: Signal, commit: (rows: readonly Entry[]) => Promise<T>): Promise<T> {
    const { barrier, rewrapper, handOver } = this.#deps;
    return rewrapper.withNewKey(rootKey, { failuresMax: 1, signal }, async (wrapped) =>
      commit([...wrapped, barrier.keptRootKeys(rootKey), ...((await handOver?.(rootKey)) ?? [])]),
    );
  }

  async #rotate(
    { revokesBatchTokens, alsoWrite }: RotationOptions,
    signal: Signal,
    writeShares: (tx: Tx, rootKey: Bytes) => Promise<void>,
  ): Promise<void> {
    const { env, barrier, rewrapper, handOver } = this.#deps;
    const retired = barrier.rootKeyInfo().id;
    const rootKey = env.entropy.bytes(KEY_BYTES);
    let isCommitting = false;
    try {
      await rewrapper.withNewKey(rootKey, { failuresMax: 0, signal }, async (wrapped) => {
        const rows = [...wrapped, ...((await handOver?.(rootKey)) ?? [])];
        isCommitting = true;
        await barrier.transact(async (tx) => {
          this.#mustStillServe(retired);
          await writeShares(tx, rootKey);
          await alsoWrite?.(tx);
          await barrier.changeRootKey(tx, rootKey, revokesBatchTokens);
          for (const { key, value } of rows) tx.put(key, value);
        });
      });
      env.log
        .named('core')
        .write('info', 'rotated the root key', { id: rootKeyId(env.crypto, rootKey), retired });
    } catch (error) {
      if (isCommitting || this.#deps.signal.aborted) throw error;
      if (signal.aborted && error === signal.reason) throw new NotRotated(503, SEAL_TEXT.slowKeyService);
      throw error instanceof Refusal ? new NotRotated(error.status, error.errors) : error;
    } finally {
      wipe(rootKey);
    }
  }

  /**
   * Throws Refusal 503 if the root key or the node's role has changed. A role change does not wait for these requests, and a
   * restore that replaces the data would discard their acknowledged commit.
   */
  #mustStillServe(id: string): void {
    const { barrier, hooks } = this.#deps;
    if (barrier.rootKeyInfo().id !== id || hooks.writeAccess?.() === 'none')
      throw new Refusal(503, SEAL_TEXT.changingRole);
  }

  async #sharesIn(tx: ReadTx): Promise<SealedShares> {
    const { env, barrier, memory } = this.#deps;
    const entries = await readSealEntries({ begin: () => tx });
    assert(entries !== undefined, 'an unsealed cluster has seal entries');
    const rootKey = barrier.rootKey();
    try {
      return sealedShares(env.crypto, entries, rootKey, memory.sealingKey);
    } finally {
      wipe(rootKey);
    }
  }

  #resealed(shares: SealedShares, rootKey: Bytes): ShareEntries {
    const entries = resealed(this.#deps.env.crypto, shares, rootKey);
    if (entries === undefined) throw new NotRotated(400, SEAL_TEXT.needsQuorum);
    return entries;
  }
}

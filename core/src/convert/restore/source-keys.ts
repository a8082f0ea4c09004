/**
 * Collects the keys of a Vault or OpenBao snapshot (the source), and opens it step by step: with its auto seal or its unseal
 * keys, then each sealed namespace with its own keys.
 */
import type { RequiredKeys } from '@holdfast/api/conversion-status';
import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY, equalConstantTime, wipe } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import type { AdoptedShares } from '../../storage/seal/adopted-shares.ts';
import type { KeyWrapper } from '../../storage/seal/key-wrapper.ts';
import { unsealKeyOf } from '../../storage/seal/sealed-root-key.ts';
import { UncheckedShares } from '../../storage/seal/unchecked-shares.ts';
import { NotOpened, openSource } from '../source/open.ts';
import type { OpenSource } from '../source/open-source.ts';
import type { SourceSnapshot } from '../source/snapshot.ts';
import type { KeyCollector } from './job.ts';
import { TEXT } from './texts.ts';

export type SourceKeysDeps = {
  readonly env: Env;
  readonly snapshot: SourceSnapshot;
  readonly wrappers: readonly KeyWrapper[];
  isExcluded(namespace: string): boolean;
  readonly signal: Signal;
};

export class SourceKeys implements KeyCollector {
  readonly #deps: SourceKeysDeps;
  readonly #collected: UncheckedShares;
  #source: OpenSource | undefined;
  #quorum: readonly Bytes[] | undefined;

  constructor(deps: SourceKeysDeps) {
    this.#deps = deps;
    this.#collected = new UncheckedShares(deps.env.clock);
  }

  /**
   * Opens a snapshot that has an auto seal, and does nothing for a Shamir seal. Throws Refusal if no configured seal opens it, or
   * it has no recovery keys.
   */
  async tryAutoSeal(): Promise<void> {
    const { env, snapshot, wrappers, signal } = this.#deps;
    if (snapshot.seal.type === 'shamir') return;
    this.#source = await openSource(env, snapshot, { wrappers, signal });
    if (this.#source.recoveryKey === undefined || snapshot.seal.threshold === 0)
      throw badRequest(TEXT.noRecoveryKeys);
  }

  wanted(): RequiredKeys | undefined {
    const { snapshot, wrappers, isExcluded } = this.#deps;
    const progress = this.#collected.progress();
    const { shares, threshold } = snapshot.seal;
    if (this.#source === undefined) return { kind: 'unseal', shares, threshold, progress };
    // Under a Shamir seal the recovery keys become the only way to the data, so a quorum must show that they exist.
    if (this.#quorum === undefined && wrappers.every(({ disabled }) => disabled))
      return { kind: 'recovery', shares, threshold, progress };
    const closed = this.#source.closedNamespaces().find(({ path }) => !isExcluded(path));
    return (
      closed && {
        kind: 'namespace',
        namespace: closed.path,
        shares: closed.shares,
        threshold: closed.threshold,
        progress,
      }
    );
  }

  async submit(share: Bytes, { kind, threshold }: RequiredKeys): Promise<'counted' | 'wrong' | 'opened'> {
    const offer = this.#collected.offer(share, threshold);
    if (offer.kind !== 'complete') return 'counted';
    const key = unsealKeyOf(offer.shares);
    try {
      if (key === undefined || !(await this.#opens(kind, key))) return 'wrong';
      if (kind !== 'namespace') this.#quorum = offer.shares.map((one) => one.slice());
      return 'opened';
    } finally {
      [key ?? EMPTY, ...offer.shares].forEach(wipe);
    }
  }

  reset(): void {
    this.#collected.clear();
  }

  source(): OpenSource {
    assert(this.#source !== undefined, 'the source is used only once it is open');
    return this.#source;
  }

  /**
   * Returns the shares that become this cluster's: the submitted quorum, or else the recovery key from the snapshot. This object
   * still owns the buffers.
   */
  shares(): AdoptedShares {
    const { shares, threshold } = this.#deps.snapshot.seal;
    if (this.#quorum !== undefined) return { shares, threshold, quorum: this.#quorum };
    const key = this.source().recoveryKey;
    assert(key !== undefined, 'a source without recovery keys is refused');
    return { shares, threshold, key };
  }

  /** Wipes all keys. */
  close(): void {
    this.reset();
    this.#quorum?.forEach(wipe);
    this.#source?.close();
  }

  async #opens(kind: RequiredKeys['kind'], key: Bytes): Promise<boolean> {
    const { env, snapshot, signal } = this.#deps;
    if (kind === 'namespace') return this.source().openNamespace(key);
    if (kind === 'recovery') return equalConstantTime(key, this.source().recoveryKey ?? EMPTY);
    try {
      this.#source = await openSource(env, snapshot, { unsealKey: key, signal });
      return true;
    } catch (error) {
      if (error instanceof NotOpened && error.reason === 'wrong-key') return false;
      throw error;
    }
  }
}

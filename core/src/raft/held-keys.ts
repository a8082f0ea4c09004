/**
 * The seal of a node that cannot read its cluster's storage yet: it is joining, or it started without a quorum. It gets the
 * root key from a copy of the seal entries, and holds it until a vault over the storage can take it.
 */
import { type Bytes, wipe } from '../base/bytes.ts';
import type { Env, Signal } from '../base/env.ts';
import { Mutex } from '../base/mutex.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import type { SealControl, SealStatus, UnsealOptions } from '../seal/control.ts';
import { RootKeyOpener } from '../seal/root-key-opener.ts';
import type { SealDeps } from '../seal/seal.ts';
import type { SealEntries } from '../seal/seal-entries.ts';

export class HeldKeys {
  readonly #opener: RootKeyOpener;
  readonly #submissions = new Mutex();
  #entries: SealEntries;
  #state:
    | { readonly kind: 'collecting'; readonly shares: { share: Bytes; options: UnsealOptions }[] }
    | { readonly kind: 'open'; readonly rootKey: Bytes }
    | { readonly kind: 'handed-over' } = { kind: 'collecting', shares: [] };

  constructor(env: Env, { seals, sealMemory }: SealDeps, entries: SealEntries) {
    this.#opener = new RootKeyOpener(env, seals, sealMemory);
    this.#entries = entries;
  }

  get entries(): SealEntries {
    return this.#entries;
  }

  /** Still owned by this object. */
  get rootKey(): Bytes | undefined {
    return this.#state.kind === 'open' ? this.#state.rootKey : undefined;
  }

  status(sealed: boolean): SealStatus {
    return this.#opener.status(this.#entries, sealed);
  }

  isCollecting(): boolean {
    return this.#state.kind === 'collecting';
  }

  opensByItself(): boolean {
    return this.#opener.opensByItself(this.#entries);
  }

  /** Whether the seal that this node is configured with is the cluster's. */
  hasSameSeal(): boolean {
    return this.#opener.plan(this.#entries).kind === 'shamir' || this.opensByItself();
  }

  /** After a rekey, the shares submitted so far no longer count. */
  update(entries: SealEntries): void {
    const isRekeyed = entries.config.nonce !== this.#entries.config.nonce;
    this.#entries = entries;
    if (isRekeyed && this.#state.kind === 'collecting') this.forget();
  }

  /** Asks the key service, if there is one and the key is not held yet. Refusal 503 says why that failed. */
  async unwrap(signal: Signal): Promise<void> {
    if (this.#state.kind !== 'collecting' || !this.opensByItself()) return;
    this.hold(await this.#opener.unwrap(this.#entries, signal));
  }

  submit(share: Bytes, options: UnsealOptions, signal: Signal): Promise<void> {
    return this.#submissions.run(async () => {
      const state = this.#state;
      if (state.kind === 'handed-over')
        throw new Refusal(503, 'this node has just opened its storage; try again');
      if (state.kind === 'open') return;
      const before = this.status(true).progress;
      const rootKey = await this.#opener.submit(this.#entries, share, options, signal);
      if (rootKey !== undefined) this.hold(rootKey);
      else if (this.status(true).progress > before) state.shares.push({ share: share.slice(), options });
    });
  }

  /** For sys/unseal with `reset`. */
  reset(): void {
    if (this.#state.kind === 'open') throw badRequest('vault is unsealed');
    this.forget();
  }

  /** Wipes the root key and the shares. */
  forget(): void {
    const state = this.#state;
    if (state.kind === 'handed-over') return;
    if (state.kind === 'open') wipe(state.rootKey);
    else for (const { share } of state.shares) wipe(share);
    this.#opener.reset();
    this.#state = { kind: 'collecting', shares: [] };
  }

  /** Gives `seal` the root key, or the shares so far, so that no key holder has to come twice. */
  handOver(seal: SealControl): Promise<void> {
    return this.#submissions.run(async () => {
      const state = this.#state;
      try {
        if (state.kind === 'open') await seal.reopen(state.rootKey);
        if (state.kind !== 'collecting') return;
        for (const { share, options } of state.shares) await seal.unseal(share, options);
      } finally {
        this.forget();
        this.#state = { kind: 'handed-over' };
      }
    });
  }

  /** Owns `rootKey` from then on. */
  hold(rootKey: Bytes): void {
    if (this.#state.kind === 'collecting') {
      this.forget();
      this.#state = { kind: 'open', rootKey };
    } else wipe(rootKey);
  }
}

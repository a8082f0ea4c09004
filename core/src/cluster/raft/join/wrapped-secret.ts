/**
 * Wraps the secret of a Raft join challenge with the cluster's auto seals. The joining node proves its access to a seal by
 * unwrapping it. Anybody may ask for a challenge, so each secret is wrapped only once, even if that fails.
 */
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { createScope } from '../../../base/scope.ts';
import { RootKeyOpener } from '../../../storage/seal/root-key-opener.ts';
import type { SealDeps } from '../../../storage/seal/seal.ts';
import { unwrapRootKey, type VerifyRootKey, wrapVerified } from '../../../storage/seal/seal-calls.ts';
import type { SealEntries } from '../../../storage/seal/seal-entries.ts';
import type { WrappedCopy } from '../../../storage/seal/wrapped-root-key.ts';

export type WrappedSecretDeps = {
  readonly env: Env;
  readonly vault: SealDeps;
  readonly verify: VerifyRootKey;
  readonly signal: Signal;
  secret(secretId: string): Bytes;
};

/** How long a challenge waits for a slow seal, ms. A joining node waits 7 s for its challenge. */
const WRAP_WAIT_MS_MAX = 4000;

export class WrappedSecret {
  readonly #deps: WrappedSecretDeps;
  readonly #opener: RootKeyOpener;
  #last: { readonly secretId: string; readonly copies: Promise<readonly WrappedCopy[]> } | undefined;

  constructor(deps: WrappedSecretDeps) {
    this.#deps = deps;
    this.#opener = new RootKeyOpener(deps.env, deps.vault.seals, deps.vault.sealMemory);
  }

  /** Returns the wrapped secret: one copy from each seal that has worked so far. */
  copies(secretId: string, entries: SealEntries): Promise<readonly WrappedCopy[]> {
    if (this.#last?.secretId !== secretId) this.#last = { secretId, copies: this.#wrap(secretId, entries) };
    return this.#last.copies;
  }

  /** A seal that responds late still adds its copy to the result, for later challenges. */
  async #wrap(secretId: string, entries: SealEntries): Promise<readonly WrappedCopy[]> {
    const { env, verify, signal } = this.#deps;
    const { slots } = this.#opener.plan(entries);
    const secret = this.#deps.secret(secretId);
    const copies: WrappedCopy[] = [];
    // The regular checks of the seals report their failures.
    const ended = Promise.allSettled(
      slots.map(async (slot) => {
        if (slot.copy === undefined) return;
        // This node may still be configured with a seal that the cluster has left.
        wipe(await unwrapRootKey(env, slot, slot.copy, verify, signal));
        copies.push(await wrapVerified(env, slot.wrapper, secret, signal));
      }),
    ).then(() => wipe(secret));
    const wait = createScope(signal);
    await Promise.race([ended, env.timers.sleep(WRAP_WAIT_MS_MAX, wait.signal).catch(() => undefined)]);
    await wait.end();
    return copies;
  }
}

/** The shares submitted to unseal this node, and the nonce that identifies the attempt. */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import type { SealStatus, UnsealOptions } from './control.ts';
import type { SealEntries } from './seal-entries.ts';
import {
  createShareCollection,
  type OfferResult,
  type ShareCollection,
  wrongShare,
} from './share-collection.ts';

export class UnsealAttempt {
  readonly #env: Env;
  readonly #collection: ShareCollection;
  /** '' exactly while the progress is 0. */
  #nonce = '';
  /**
   * Whether the collected shares came with `migrate` or `recover`. Each key holder consents to one purpose, so a share with other
   * options restarts the attempt.
   */
  #purpose = '';

  constructor(env: Env) {
    this.#env = env;
    this.#collection = createShareCollection(env.crypto, env.clock);
  }

  submit(
    share: Bytes,
    { config, wrappedRootKey }: SealEntries,
    { rejectsWrong, migrate, recover }: UnsealOptions,
  ): OfferResult {
    if (rejectsWrong && !this.#collection.recognises(share, config))
      throw wrongShare(wrappedRootKey !== undefined);
    const purpose = `${migrate ? 'migrate' : ''}${recover ? 'recover' : ''}`;
    if (purpose !== this.#purpose) {
      // Only a key holder may discard what was submitted for another purpose.
      if (this.#nonce !== '' && !this.#collection.recognises(share, config))
        throw wrongShare(wrappedRootKey !== undefined);
      this.reset();
      this.#purpose = purpose;
    }
    if (this.#nonce === '') this.#nonce = uuid(this.#env.entropy);
    const offer = this.#collection.offer(share, config);
    if (this.#collection.progress() === 0) this.#nonce = '';
    return offer;
  }

  reset(): void {
    this.#collection.clear();
    this.#nonce = '';
  }

  status(): Pick<SealStatus, 'progress' | 'nonce' | 'failedRounds'> {
    const failedRounds = this.#collection.failedRounds();
    return {
      progress: this.#collection.progress(),
      nonce: this.#nonce,
      ...(failedRounds > 0 && { failedRounds }),
    };
  }
}

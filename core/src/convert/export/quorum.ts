/** The consent of the key holders to one export, with the rules of `generate-root`. */
import { type Bytes, wipe } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Core } from '../../requests/kernel/core.ts';
import { type AddressLimit, wrongShareLimit } from '../../storage/seal/ceremonies/address-limit.ts';
import { hasRecoveryKeys, openConfig } from '../../storage/seal/ceremonies/open-config.ts';
import type { SealConfig } from '../../storage/seal/seal-config.ts';
import {
  createShareCollection,
  failedRoundText,
  type ShareCollection,
  wrongShare,
} from '../../storage/seal/share-collection.ts';
import { checkShareLength } from '../../storage/seal/share-text.ts';

export class Quorum {
  readonly required: number;
  readonly #core: Core;
  readonly #collection: ShareCollection;
  readonly #limit: AddressLimit;
  /** The nonce of the seal configuration whose shares have consented. A rekey changes it. */
  #metBy: string | undefined;

  private constructor(core: Core, required: number) {
    this.required = required;
    this.#core = core;
    this.#collection = createShareCollection(core.env.crypto, core.env.clock);
    this.#limit = wrongShareLimit(core.env.clock);
  }

  static async of(core: Core): Promise<Quorum> {
    return new Quorum(core, (await sealConfigOf(core)).threshold);
  }

  progress(): number {
    return this.#metBy !== undefined ? this.required : this.#collection.progress();
  }

  /** Submits a share, and returns whether it completed the quorum. One call at a time. */
  async submit(share: Bytes, remoteAddress: string): Promise<boolean> {
    checkShareLength(share, '');
    const config = await sealConfigOf(this.#core);
    if (!this.#collection.recognises(share, config)) {
      this.#limit(remoteAddress);
      throw wrongShare(await hasRecoveryKeys(this.#core));
    }
    const offer = this.#collection.offer(share, config);
    if (offer.kind === 'duplicate')
      throw badRequest('given key has already been provided during this export');
    if (offer.kind === 'collected') return false;
    const isMet =
      offer.kind === 'complete' &&
      (await this.#core.seal.isQuorum(offer.shares).finally(() => offer.shares.forEach(wipe)));
    if (!isMet) {
      this.#limit(remoteAddress);
      throw badRequest(`the export is not authorized: ${failedRoundText(config)}`);
    }
    this.#metBy = config.nonce;
    return true;
  }

  /** Throws Refusal 400 unless the current key holders have consented. */
  async mustBeMet(): Promise<void> {
    if ((await sealConfigOf(this.#core)).nonce !== this.#metBy)
      throw badRequest('a rekey has replaced the key shares that authorized the export: begin it again');
  }

  clear(): void {
    this.#collection.clear();
  }
}

function sealConfigOf({ barrier }: Core): Promise<SealConfig> {
  return openConfig({ ledger: barrier.ledger, sealed: () => barrier.sealed() });
}

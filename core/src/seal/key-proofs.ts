/**
 * When a quorum of key holders last handed in each set of shares. Memory is enough: every start of a server needs a quorum
 * again. A record would also make a returning primary write before it knows that it was replaced.
 */

/** `nonce` names the set of shares, as in the seal's configuration. `time` is ms since 1970. */
export type KeyProof = { readonly nonce: string; readonly time: number };

/** A restore may bring an earlier set back. */
const SETS_MAX = 8;

export class KeyProofs {
  #proofs: readonly KeyProof[] = [];

  note(proof: KeyProof): void {
    if (proof.time <= (this.timeOf(proof.nonce) ?? -1)) return;
    this.#proofs = [proof, ...this.#proofs.filter(({ nonce }) => nonce !== proof.nonce)].slice(0, SETS_MAX);
  }

  timeOf(nonce: string): number | undefined {
    return this.#proofs.find((proof) => proof.nonce === nonce)?.time;
  }

  latest(): KeyProof | undefined {
    return this.#proofs[0];
  }
}

/**
 * Records when a quorum of key holders last submitted each set of shares. Under a Shamir seal memory is enough, because every
 * start needs a quorum again. Under an auto seal `replication/dr/keys/last-quorum.ts` keeps it across restarts.
 */

/** One submission by a quorum. `nonce` names the set of shares, as in the seal's configuration. `time` is ms since 1970. */
export type KeyProof = { readonly nonce: string; readonly time: number };

/** Several sets of shares are remembered, because a restore may bring an earlier one back. */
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

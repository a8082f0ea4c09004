/**
 * Records when a quorum of key holders last submitted each set of shares. Under a Shamir seal memory is enough, because every
 * start needs a quorum again. Under an auto seal `replication/dr/keys/last-quorum.ts` keeps it across restarts.
 */

/** One submission by a quorum. `nonce` names the set of shares, as in the seal's configuration. `time` is ms since 1970. */
export type QuorumSubmission = { readonly nonce: string; readonly time: number };

/** Several sets of shares are remembered, because a restore may bring an earlier one back. */
const SETS_MAX = 8;

export class QuorumSubmissions {
  #submissions: readonly QuorumSubmission[] = [];

  note(submission: QuorumSubmission): void {
    if (submission.time <= (this.timeOf(submission.nonce) ?? -1)) return;
    this.#submissions = [
      submission,
      ...this.#submissions.filter(({ nonce }) => nonce !== submission.nonce),
    ].slice(0, SETS_MAX);
  }

  timeOf(nonce: string): number | undefined {
    return this.#submissions.find((submission) => submission.nonce === nonce)?.time;
  }

  latest(): QuorumSubmission | undefined {
    return this.#submissions[0];
  }
}

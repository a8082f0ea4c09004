/**
 * One leader lease of a Raft cluster, from its claim to its release. The claim is stored in the lease record, one value in the
 * consensus. A node promises a lease by agreeing, in memory, to support no other for a time. The lease is valid while a majority
 * of the claim's voters has promised it, counted from before each request was sent (docs/decisions/0103-lease-without-writes.md).
 * `promiser` holds the promises of this node itself.
 *
 * Invariants
 *   -    It is not valid before every earlier lease has ended for good.
 *   -    A promise counts only from a process that was running before any later claim was recorded. Such a process knows every
 *        later term that its node has supported, so a lease that expired and is promised again has had no successor.
 *   -    While it is unknown which voters the record names, it needs a majority of both sets.
 */
import type { Env } from '../../../base/env.ts';
import { LEASE_RENEW_MS, LEASE_TRY_MS_MIN } from '../../../base/limits.ts';
import type { NodeInfo } from '../../../model/ha/nodes.ts';
import type { Lease } from '../lease.ts';
import { type Claim, encodeClaim, meetsEveryMajority } from './claim.ts';
import type { Contacts } from './contacts.ts';
import type { LeaseNetwork, LeaseRecord, LeaseReply, Term } from './ports.ts';
import type { Promiser } from './promiser.ts';

/** The part of a promise that the holder uses. The rest allows for clocks that run at different rates. */
const USED_PART = 0.98;
/** A renewal gives up after trying for this many lease periods. A pause of this process counts as one round. */
const RENEWAL_PERIODS_MAX = 2;
const NEVER = Number.NEGATIVE_INFINITY;

export type LeaseParts = {
  readonly env: Pick<Env, 'clock'>;
  readonly record: LeaseRecord;
  readonly network: LeaseNetwork;
  readonly contacts: Contacts;
  readonly promiser: Promiser;
  /** The length of this node's leases. */
  readonly ms: number;
};

/** The result of a won pre-vote: the claim to record, and what is known about earlier leases. */
export type Bid = {
  readonly info: NodeInfo;
  /** The value of the record that `claim` replaces. */
  readonly stored: string | undefined;
  readonly claim: Claim;
  /** The processes that replied before the claim, by node. */
  readonly processes: ReadonlyMap<string, string>;
  /** Whether the holders of all earlier leases are among the claim's voters. After a recovery they may not be. */
  readonly knowsHolders: boolean;
  /** The longest promise to an earlier lease that may still be valid. */
  readonly earlierMs: number;
};

export class HeldLease implements Lease {
  readonly term: Term;
  readonly #parts: LeaseParts;
  readonly #bid: Bid;
  /** The process of each node whose promises count. */
  readonly #trusted: Map<string, string>;
  /** Processes that have started since the record was last seen. */
  readonly #untrusted = new Map<string, string>();
  readonly #promisedUntil = new Map<string, number>();
  /** Nodes that no longer support an earlier lease, and nodes that no longer hold one. */
  readonly #notSupporting = new Set<string>();
  readonly #notHolding = new Set<string>();
  #claim: Claim;
  /** A change of the record whose outcome is not known yet. */
  #amendment: Claim | undefined;
  /**
   * `claiming` until the claim is recorded, `claimed` while an earlier lease may still be valid, and `sole` once all earlier
   * leases have ended.
   */
  #phase: 'claiming' | 'claimed' | 'sole' = 'claiming';
  #end: 'abandoned' | 'released' | undefined;
  #until = NEVER;
  #missedRounds = 0;
  #isReviewing = false;

  constructor(parts: LeaseParts, bid: Bid) {
    this.term = bid.claim.term;
    this.#parts = parts;
    this.#bid = bid;
    this.#claim = bid.claim;
    this.#trusted = new Map(bid.processes);
  }

  /**
   * Whether this node may still be serving under the lease. Request workers continue until the time that they were given, even if
   * the lease has been replaced.
   */
  get mayServe(): boolean {
    return this.#end !== 'released' && this.#now() < this.#until;
  }

  /** Whether the lease is still in force, and its renewals have not been failing for half a lease period. */
  get isDefended(): boolean {
    return !this.#isOver() && this.#missedRounds * LEASE_RENEW_MS < this.#parts.ms / 2;
  }

  /** Records the claim, and waits for earlier leases to end. Unless it returns true, the caller must release the lease. */
  async win(): Promise<boolean> {
    const { record, contacts, ms } = this.#parts;
    const { stored, claim, earlierMs } = this.#bid;
    if (!(await record.swap(stored, encodeClaim(claim)))) return false;
    this.#phase = 'claimed';
    // The last promises to the previous holder expire within a moment.
    const roundMs = (waited: number) => Math.min(Math.max(LEASE_TRY_MS_MIN / 2, waited), LEASE_RENEW_MS);
    for (let waited = 0; waited < earlierMs + ms && !this.#isOver(); waited += roundMs(waited)) {
      this.#requestPromises();
      if (!(await contacts.until(() => this.#isValid(), roundMs(waited)))) continue;
      // Send one more round, which tells the other nodes who holds the lease.
      this.#requestPromises();
      return true;
    }
    return false;
  }

  until(): number {
    return this.#isOver() ? NEVER : this.#until;
  }

  async renew(): Promise<boolean> {
    const { contacts, ms } = this.#parts;
    const before = this.#until;
    const asked = this.#now();
    const isRenewed = () => this.#isValid() && (this.#until > before || before >= asked + ms * USED_PART);
    for (let waited = 0; waited < RENEWAL_PERIODS_MAX * ms && !this.#isOver(); waited += LEASE_RENEW_MS) {
      this.#requestPromises();
      await contacts.until(() => isRenewed() || this.#isOver(), LEASE_RENEW_MS);
      this.#missedRounds = isRenewed() ? 0 : this.#missedRounds + 1;
      if (this.#missedRounds === 0) return true;
    }
    return false;
  }

  /** Releases the lease without a write. A node that misses the message waits for its promise to expire. */
  async release(): Promise<void> {
    const { contacts, network } = this.#parts;
    if (this.#end === 'released') return;
    this.#end = 'released';
    contacts.recheck();
    // A term that lost the compare-and-swap must not become known: it could be ordered after the winner's.
    if (this.#phase === 'claiming') return;
    const waiting = new Set(network.configuration().others);
    contacts.broadcast({ kind: 'release', term: this.term, isSole: this.#phase === 'sole' }, (node) =>
      waiting.delete(node),
    );
    await contacts.until(() => waiting.size === 0, LEASE_RENEW_MS);
  }

  /** Ends the lease without telling the other nodes that this one has stopped serving. */
  abandon(): void {
    this.#end ??= 'abandoned';
    this.#parts.contacts.recheck();
  }

  /**
   * Updates the lease in the background after voters have restarted, or the Raft configuration has changed. After a failure the
   * next round tries again.
   */
  review(): void {
    if (this.#isReviewing || this.#phase !== 'sole' || this.#isOver()) return;
    this.#amendment ??= this.#dueAmendment();
    const isDue = this.#isValid() ? this.#untrusted.size > 0 : this.#bindsRestartedVoter();
    if (this.#amendment === undefined && !isDue) return;
    this.#isReviewing = true;
    const ended = (succeeded: boolean) => {
      this.#isReviewing = false;
      if (succeeded && !this.#isOver()) this.#requestPromises();
    };
    (this.#amendment === undefined ? this.#reviewNewProcesses() : this.#amend(this.#amendment)).then(
      () => ended(true),
      () => ended(false),
    );
  }

  #requestPromises(): void {
    const { contacts, ms } = this.#parts;
    const asked = this.#now();
    const holder = this.#until > NEVER && this.isDefended ? this.#bid.info : undefined;
    const request = { kind: 'promise', term: this.term, ms, isSole: this.#phase === 'sole', holder } as const;
    contacts.broadcast(request, (node, answer) => {
      if (answer !== undefined && !this.#isOver()) this.#count(node, answer, asked + ms * USED_PART);
    });
  }

  /** Counts a node's reply to a request for promises, and extends the lease if a majority has promised. */
  #count(node: string, answer: LeaseReply, until: number): void {
    if (!answer.mayServe) this.#notHolding.add(node);
    if (answer.promise?.term.id === this.term.id) {
      // The node's previous process may have given a promise just before it ended.
      if (answer.uptimeMs >= this.#bid.earlierMs) this.#notSupporting.add(node);
      if (this.#trusted.get(node) !== answer.process) this.#untrusted.set(node, answer.process);
      else this.#promisedUntil.set(node, Math.max(until, this.#promisedUntil.get(node) ?? NEVER));
    }
    if (this.#phase !== 'sole' && !this.#haveEarlierEnded()) return;
    this.#phase = 'sole';
    const promised = Math.min(
      this.#promisedBy(this.#claim),
      this.#promisedBy(this.#amendment ?? this.#claim),
    );
    this.#until = Math.max(this.#until, promised);
    this.review();
  }

  /** Whether all earlier leases have ended. The current voters count too, in case the record came from a damaged copy. */
  #haveEarlierEnded(): boolean {
    const sets = [this.#claim.voters, this.#parts.network.configuration().voters];
    return (
      sets.every((voters) => meetsEveryMajority(voters, (node) => this.#notSupporting.has(node))) ||
      (this.#bid.knowsHolders && sets.flat().every((node) => this.#notHolding.has(node)))
    );
  }

  /** Returns the time until which a majority of the claim's voters has promised the lease. */
  #promisedBy({ voters, node }: Claim): number {
    if (!voters.includes(node)) return NEVER;
    const times = voters.flatMap((voter) => this.#promisedUntil.get(voter) ?? []).sort((a, b) => b - a);
    return times[Math.floor(voters.length / 2)] ?? NEVER;
  }

  /** Returns the claim to record after the voters or the lease length have changed, or undefined if none is due or safe yet. */
  #dueAmendment(): Claim | undefined {
    const { network, ms } = this.#parts;
    const claim = this.#claim;
    const { generation, voters: present } = network.configuration();
    const voters = present.includes(claim.node) ? present : [...present, claim.node];
    const hasSameVoters =
      voters.length === claim.voters.length && voters.every((node) => claim.voters.includes(node));
    if (hasSameVoters && generation === claim.generation && ms === claim.ms) return undefined;
    const next = { ...claim, edition: claim.edition + 1, generation, voters, ms };
    // A successor asks only the new voters, so their promises must cover the remaining time of the lease.
    return this.#promisedBy(next) >= Math.max(this.#until, this.#now()) ? next : undefined;
  }

  async #amend(next: Claim): Promise<void> {
    if (!(await this.#parts.record.swap(encodeClaim(this.#claim), encodeClaim(next)))) return this.abandon();
    [this.#claim, this.#amendment] = [next, undefined];
  }

  /** Whether renewals are failing while a restarted voter gives promises that do not count. */
  #bindsRestartedVoter(): boolean {
    return this.#missedRounds > 0 && this.#claim.voters.some((node) => this.#untrusted.has(node));
  }

  /**
   * Decides whether to count the promises of restarted processes. An expired lease trusts none of them: such a process may have
   * forgotten a promise to a successor, which a diverged copy of the record would not show. Once the read succeeds, an election
   * is possible, so an expired lease is abandoned. Its requests would otherwise keep those processes from electing a holder.
   */
  async #reviewNewProcesses(): Promise<void> {
    const started = this.#isValid() ? [...this.#untrusted] : [];
    if ((await this.#parts.record.read()) !== encodeClaim(this.#claim)) return this.abandon();
    if (started.length === 0 && !this.#isValid()) {
      // Leave the `sole` phase, so that the release does not claim that all earlier leases have ended. The next holder must still
      // wait for a possible successor.
      this.#phase = 'claimed';
      return this.abandon();
    }
    for (const [node, process] of started) {
      this.#trusted.set(node, process);
      this.#untrusted.delete(node);
    }
  }

  #isValid(): boolean {
    return this.until() - this.#now() > LEASE_TRY_MS_MIN;
  }

  #isOver(): boolean {
    return this.#end !== undefined || this.#parts.promiser.isOver(this.term);
  }

  #now(): number {
    return this.#parts.env.clock.monotonic();
  }
}

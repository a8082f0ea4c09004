/**
 * The leader lease and the heartbeats of a Raft cluster. A compare-and-swap in the consensus decides who holds the lease. It is
 * renewed by promises that the nodes keep in memory, so it outlasts slow disks, full disks and a stalled consensus. A promise is
 * a node's commitment to support no other lease for a time. A term identifies one lease, and a bid is the result of a won
 * pre-vote. `isVacant` and `isSole` say that all earlier leases have ended.
 */

import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { NODE_ECHO_MS, RAFT_LEASE_MS } from '../../../base/limits.ts';
import { isSameReport } from '../../../model/ha/fitness.ts';
import type { Echo, Member, NodeInfo } from '../../../model/ha/nodes.ts';
import type { Lease, Leaser, Renewal } from '../lease.ts';
import { prepareBid } from './bid.ts';
import { Contacts } from './contacts.ts';
import { HeldLease, type LeaseParts } from './held-lease.ts';
import type {
  LeaseMessage,
  LeaseNetwork,
  LeaseRecord,
  LeaseReply,
  LeaseRequest,
  PromiserState,
} from './ports.ts';
import { Promiser } from './promiser.ts';

/** The heartbeat interval between two standby nodes, ms. Heartbeats to and from the holder travel with its renewals. */
const STANDBY_ECHO_MS = 5 * NODE_ECHO_MS;

export type QuorumLeaserDeps = {
  readonly env: Pick<Env, 'clock' | 'timers' | 'entropy'>;
  readonly record: LeaseRecord;
  readonly network: LeaseNetwork;
  /** `performance_multiplier`. It may differ between nodes. */
  readonly multiplier?: number | undefined;
};

export class QuorumLeaser implements Leaser {
  readonly #env: QuorumLeaserDeps['env'];
  readonly #parts: LeaseParts;
  #lease: HeldLease | undefined;
  /** The promise that another node has reported. It names the holder to a node that the holder cannot reach. */
  #reported: { readonly promise: NonNullable<PromiserState['promise']>; readonly at: number } | undefined;
  #listener: (() => void) | undefined;
  #isClosed = false;

  constructor({ env, record, network, multiplier = 1 }: QuorumLeaserDeps) {
    const contacts = new Contacts({
      env,
      network,
      answer: (request) => this.#handleRequest(request),
      heard: (answer) => this.#handleReply(answer),
    });
    this.#env = env;
    this.#parts = {
      env,
      record,
      network,
      contacts,
      promiser: new Promiser(env),
      ms: multiplier * RAFT_LEASE_MS,
    };
  }

  /** Tries to acquire the lease. Only one call may run at a time, and none while this node still uses a lease. */
  async acquire(info: NodeInfo): Promise<Lease | undefined> {
    await this.#lease?.release();
    if (this.#parts.promiser.state().promise !== undefined) return undefined;
    const bid = await prepareBid(this.#parts, info, uuid(this.#env.entropy));
    if (bid === undefined || this.#isClosed) return undefined;
    const lease = new HeldLease(this.#parts, bid);
    this.#lease = lease;
    let isWon = false;
    try {
      isWon = await lease.win();
    } finally {
      if (!isWon) await lease.release();
    }
    return isWon ? lease : undefined;
  }

  async holder(): Promise<NodeInfo | undefined> {
    return this.lastRenewal()?.holder;
  }

  lastRenewal(): Renewal | undefined {
    const { promiser } = this.#parts;
    const now = this.#env.clock.monotonic();
    const own = promiser.state().promise;
    const { promise, at = now } = own === undefined ? (this.#reported ?? {}) : { promise: own };
    if (promise?.holder === undefined || promiser.isOver(promise.term)) return undefined;
    const leftMs = promise.leftMs - (now - at);
    return leftMs > 0 ? { holder: promise.holder, ageMs: promise.ageMs + (now - at), leftMs } : undefined;
  }

  watch(listener: () => void): void {
    this.#listener = listener;
  }

  /**
   * Sets this node's heartbeat, and exchanges it with the other nodes: at once if it has changed or no lease is being renewed,
   * and otherwise every STANDBY_ECHO_MS.
   */
  async echo(info: Echo): Promise<void> {
    const { contacts, promiser } = this.#parts;
    const isUnchanged =
      contacts.echo?.sealed === info.sealed &&
      contacts.echo?.keyTicket === info.keyTicket &&
      isSameReport(contacts.echo?.fitness, info.fitness) &&
      (promiser.state().promise?.ageMs ?? NODE_ECHO_MS) < NODE_ECHO_MS;
    contacts.echo = info;
    contacts.exchangeHeartbeats(isUnchanged ? STANDBY_ECHO_MS : 0);
  }

  async members(): Promise<readonly Member[]> {
    return this.heartbeats();
  }

  heartbeats(): readonly Member[] {
    return this.#parts.contacts.members(this.lastRenewal()?.holder.id);
  }

  /** Rejects unless a quorum responds. A lease that is being renewed shows a quorum, whatever the state of the disks. */
  async confirmQuorum(): Promise<void> {
    const renewal = this.lastRenewal();
    if (renewal !== undefined && renewal.ageMs < renewal.leftMs) return;
    try {
      await this.#parts.record.read();
    } catch (error) {
      if (this.lastRenewal() === undefined) throw error;
    }
  }

  async readConsensus(): Promise<void> {
    await this.#parts.record.read();
  }

  /** Handles a lease message. `from` is an authenticated node of the cluster. */
  answer(from: string, message: LeaseMessage): LeaseReply {
    const { contacts } = this.#parts;
    contacts.note(from, message.echo);
    const answer = this.#handleRequest(message);
    contacts.recheck();
    return answer;
  }

  configurationChanged(): void {
    this.#lease?.review();
  }

  /** Ends this node's lease without telling the other nodes, and acquires no other. */
  close(): void {
    this.#isClosed = true;
    this.#lease?.abandon();
  }

  #handleRequest(request: LeaseRequest): LeaseReply {
    const { promiser, contacts } = this.#parts;
    const lease = this.#lease;
    promiser.take(request);
    if (request.kind !== 'status') this.#listener?.();
    return {
      ...promiser.state(),
      mayServe: lease?.mayServe === true,
      defends: lease?.isDefended ? lease.term : undefined,
      echo: contacts.echo,
    };
  }

  #handleReply({ newest, isVacant, promise }: LeaseReply): void {
    const { promiser } = this.#parts;
    promiser.learn(newest);
    if (isVacant) promiser.take({ kind: 'release', term: newest, isSole: true });
    if (promise?.holder !== undefined) this.#reported = { promise, at: this.#env.clock.monotonic() };
  }
}

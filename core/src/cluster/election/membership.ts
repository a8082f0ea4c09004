/**
 * A node's view of cluster membership: which nodes exist, which one is active, and how long the cluster has been serving. Each
 * node publishes a heartbeat (an `Echo`) through the leaser, the service that grants the leader lease. Other components add their
 * fields to it: self-test results, the public key for a new root key, permissions for standby reads, and seal notices.
 */

import type { Clock, Env, Log } from '../../base/env.ts';
import { LEASE_MS, PROCESS_PAUSE_MS, STARTUP_CHECK_MS_MAX } from '../../base/limits.ts';
import type { Echo, Member, NodeInfo } from '../../model/ha/nodes.ts';
import { isSupportedPeer } from '../../replication/link/program.ts';
import { FEATURES } from '../../storage/ledger/features.ts';
import { TOO_OLD } from '../autopilot/upgrade.ts';
import type { Leaser } from '../lease/lease.ts';
import type { KeyHandover } from './key-handover.ts';
import { ReadGrants, type ReadsRole } from './read-grants.ts';
import { type Disarm, SealNotices } from './seal-notices.ts';

/** What an unsealed node reports about its host: its access to the backup destinations, and its plugin binaries. */
type HostReports = Pick<Echo, 'backups' | 'plugins'>;

export class Membership {
  readonly self: NodeInfo;
  readonly #leaser: Leaser;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #readGrants: ReadGrants;
  readonly #sealNotices: SealNotices;
  readonly #handover: KeyHandover;
  readonly #hostReports: () => HostReports;
  readonly #fitness: () => Pick<Echo, 'fitness' | 'fitnessQuery'>;
  /** The members as of this node's last heartbeat, and as of the last read for any purpose. */
  #members: readonly Member[] = [];
  #lastRead: readonly Member[] = [];
  #leader: NodeInfo | undefined;
  /** ID of the node that the log last named as active. */
  #loggedLeader = '';
  /** The latest period, on the monotonic clock, in which some node was known to serve without a gap. */
  #served = { since: Number.NEGATIVE_INFINITY, last: Number.NEGATIVE_INFINITY };

  constructor(
    env: Env,
    leaser: Leaser,
    self: NodeInfo,
    handover: KeyHandover,
    hostReports: () => HostReports,
    fitness: () => Pick<Echo, 'fitness' | 'fitnessQuery'>,
  ) {
    this.#fitness = fitness;
    this.#hostReports = hostReports;
    this.#handover = handover;
    this.self = self;
    this.#leaser = leaser;
    this.#clock = env.clock;
    this.#readGrants = new ReadGrants(env);
    this.#sealNotices = new SealNotices(env, () => this.#members);
    this.#log = env.log.named('core');
  }

  /**
   * Reports that this node is alive, and learns which others are. `reads` says whether it asks for permission to serve reads, or
   * grants it. The active node passes `disarm`, which suspends automatic failover for a standby node that is about to seal.
   */
  async heartbeat(sealed: boolean, reads: ReadsRole | undefined, disarm?: Disarm): Promise<void> {
    if (sealed) this.#handover.forget();
    const keyTicket = this.#handover.ticket();
    await this.#leaser.echo({
      ...this.self,
      sealed,
      features: FEATURES,
      ...this.#fitness(),
      ...(keyTicket !== undefined && { keyTicket }),
      ...(!sealed && this.#hostReports()),
      ...this.#readGrants.fields(reads, this.#members),
      ...this.#sealNotices.fields(disarm),
    });
    const before = this.#members;
    this.#members = await this.readMembers();
    // Raft members refuse such a node. A shared database cannot.
    for (const { id, hostname, apiAddress: address, features = [] } of this.#members)
      if (!isSupportedPeer(features) && !before.some((known) => known.id === id))
        this.#log.write('warn', 'another node is too old', { hostname, address, reason: TOO_OLD });
  }

  /** Reads the current members. A node that a status response has shown is among `otherNodes` from then on. */
  async readMembers(): Promise<readonly Member[]> {
    this.#lastRead = await this.#leaser.members();
    return this.#lastRead;
  }

  /** Tells the active node that this standby node is about to seal, and resolves with whether it has confirmed. */
  announceSeal(): Promise<boolean> {
    return this.#sealNotices.announce(() => this.otherLeader() !== undefined);
  }

  /** Returns how much longer the active node permits this standby node to serve reads. */
  readGrantMs(): number {
    return this.#readGrants.leftMs(this.#members);
  }

  async readLeader(): Promise<void> {
    this.#leader = await this.#leaser.holder();
    // A Raft lease lasts longer than LEASE_MS, so count its holder as serving only if the last renewal is recent.
    const ageMs = this.#leaser.lastRenewal?.()?.ageMs ?? 0;
    if (this.#leader !== undefined && ageMs < LEASE_MS) this.noteServing();
  }

  /** Records the holder that the leaser reports. Returns whether it has changed. */
  noteLeader(leader: NodeInfo | undefined): boolean {
    const hasChanged = leader?.id !== this.#leader?.id;
    this.#leader = leader;
    if (this.otherLeader() !== undefined) this.noteServing();
    return hasChanged;
  }

  /** The lease holder at the last read. */
  leader(): NodeInfo | undefined {
    return this.#leader;
  }

  /** The lease holder, unless it is this node. */
  otherLeader(): NodeInfo | undefined {
    return this.#leader?.id === this.self.id ? undefined : this.#leader;
  }

  forgetLeader(): void {
    this.#leader = undefined;
  }

  /** Logs each change of the active node once. */
  logLeader({ id, hostname, apiAddress: address }: NodeInfo): void {
    const changed = id !== this.#loggedLeader;
    this.#loggedLeader = id;
    if (id === this.self.id) this.#log.write('info', 'acquired the leader lease; this node is active');
    else if (changed) this.#log.write('info', 'another node is active', { hostname, address });
  }

  otherAddresses(): readonly string[] {
    return this.#members
      .filter(({ id, clusterAddress }) => id !== this.self.id && clusterAddress !== '')
      .map(({ clusterAddress }) => clusterAddress);
  }

  /** The other nodes at the last read. A restarted node has a new ID, and its earlier process stays listed for a while. */
  otherNodes(): readonly Member[] {
    const isRestartOf = (earlier: Member, later: Member) =>
      later.lastEchoAgoMs < earlier.lastEchoAgoMs &&
      later.hostname === earlier.hostname &&
      later.apiAddress === earlier.apiAddress &&
      later.clusterAddress === earlier.clusterAddress;
    return this.#lastRead.filter(
      (node) => node.id !== this.self.id && !this.#lastRead.some((other) => isRestartOf(node, other)),
    );
  }

  /** Whether another node is alive to take over. */
  hasOthers(): boolean {
    return this.#members.some(
      ({ id, lastEchoAgoMs }) => id !== this.self.id && lastEchoAgoMs < PROCESS_PAUSE_MS,
    );
  }

  /** The time since an active node was last seen. Undefined if this node has never seen one. */
  activeSeenAgoMs(): number | undefined {
    const ago = this.#clock.monotonic() - this.#served.last;
    return Number.isFinite(ago) ? ago : undefined;
  }

  /** Records that some node of the cluster is active now. */
  noteServing(): void {
    const now = this.#clock.monotonic();
    const { since, last } = this.#served;
    this.#served = { since: now - last < PROCESS_PAUSE_MS ? since : now, last: now };
  }

  /**
   * Whether the cluster served until a moment ago, and for long enough to have heard from its DR secondaries. A takeover
   * then need not ask them again whether one was promoted.
   */
  servedUntilNow(): boolean {
    const { since, last } = this.#served;
    return this.#clock.monotonic() - last < PROCESS_PAUSE_MS && last - since > 2 * STARTUP_CHECK_MS_MAX;
  }
}

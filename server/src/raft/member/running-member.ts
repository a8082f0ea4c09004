/**
 * A running member of a Raft cluster. It connects the parts and runs their background jobs: the local etcd, the tunnels that
 * carry its traffic to other nodes, the status exchange, and the reconciler, which makes etcd's membership match the registry
 * (the cluster's list of nodes). Nodes are identified by pin, the hash of their public key. The roster is this node's copy of the
 * registry. A report is a node's status in the exchange, and `room` is its level of free disk space.
 */
import type { Signal } from '@holdfast/core/base/env';
import { type Job, Jobs } from '@holdfast/core/base/jobs';
import { createScope, orAborted } from '@holdfast/core/base/scope';
import { QuorumLeaser } from '@holdfast/core/cluster/lease/quorum/leaser';
import type { RaftFreeSpace } from '@holdfast/core/model/ha/raft';
import type { Listener } from '@holdfast/core/replication/link/network';
import type { SpacePriority } from '@holdfast/core/storage/engine/engine';
import { TOUCH_MS, touchSockets } from '../../process/socket-folder.ts';
import type { EtcdStatus } from '../../storage/etcd/api.ts';
import { EtcdClient } from '../../storage/etcd/client.ts';
import { EtcdProblem } from '../../storage/etcd/problem.ts';
import { serveLease, TunnelNetwork } from '../lease/network.ts';
import { leaseRecord } from '../lease/record.ts';
import { ReplicaPeers } from '../log/replica-peers.ts';
import { type Activity, ActivityTracker } from './activity.ts';
import type { Dialler } from './dialler.ts';
import { type MemberState, peersFile } from './directory.ts';
import { type Disk, diskOf, fits, UNKNOWN_DISK, whyQuorumDiskFull } from './disk-space.ts';
import { EtcdRunner, isLeader } from './etcd-process.ts';
import { LocalMember } from './local-member.ts';
import { LogCheck } from './log-check.ts';
import { Membership } from './membership.ts';
import type { MemberOptions, RaftMember } from './options.ts';
import { Padding } from './padding.ts';
import { Participation } from './participation.ts';
import { Peers } from './peers.ts';
import { isSettled, progressOf, type ReconcilerView, successor } from './plan.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { MOVE_LEADER_MS_MAX, reconcile } from './reconciler.ts';
import { Recovery, type RecoveryRequest } from './recovery.ts';
import { keepsVote, quorumOf, type Stores, votersKey, votes } from './registry.ts';
import { RegistryStore } from './registry-store.ts';
import { Roster } from './roster.ts';
import { canTakeWrites, type Report, within } from './status.ts';
import { Tunnels } from './tunnels.ts';

/** The pause of each job, ms: while the cluster is idle, while it is healthy, and while something is about to change. */
const IDLE_MS = 4000;
const CALM_MS = 500;
const BUSY_MS = 100;
/**
 * The pause of the tasks by activity, ms. Under writes, the reports show how far the log may be trimmed, and whether the disks
 * have space.
 */
const PAUSES_MS: Readonly<Record<Activity, number>> = { changing: CALM_MS, writing: 1000, idle: IDLE_MS };
const SEARCH_MS = 5000;
/**
 * How often observations of other nodes are saved, ms. They are also saved when a node goes silent and at a stop, so this only
 * matters for a crash of all nodes.
 */
const OBSERVATIONS_MS = 10_000;
const REVIEW_MS = 1000;
/** A delay that lets the response to a `remove-peer` of this node be sent, ms. */
const REMOVED_AFTER_MS = 1000;
/** An idle node checks its disk and its etcd process this often, ms. */
const IDLE_SUPERVISE_MS = 1000;
/** A report does not wait longer for etcd, whatever the multiplier: the node that asks may have a smaller one, ms. */
const REPORT_MS_MAX = 600;
/**
 * Consecutive failed status exchanges after which a stopping node treats the quorum as lost. The first may fail on an old
 * connection.
 */
const QUORUM_MISSES_MAX = 2;

export class RunningMember implements RaftMember {
  readonly client: EtcdClient;
  readonly leaser: QuorumLeaser;
  readonly multiplier: number;
  readonly cluster: Membership;
  readonly removed: Promise<void>;
  readonly roster: Roster;
  readonly store: RegistryStore;
  readonly local: LocalMember;
  readonly peers: Peers;
  readonly replicaPeers: ReplicaPeers;
  readonly logCheck: LogCheck;
  readonly tunnels: Tunnels;
  readonly #options: MemberOptions;
  readonly #sockets: string;
  readonly #runner: EtcdRunner;
  readonly #recovery: Recovery | undefined;
  readonly #participation: Participation;
  readonly #scope = createScope();
  readonly #removal = Promise.withResolvers<void>();
  readonly #jobs: Jobs;
  readonly #activityTracker: ActivityTracker;
  #listener: Listener | undefined;
  #closing: Promise<void> | undefined;
  #quorumLost: Promise<void> | undefined;
  #isStopped = false;
  #status: EtcdStatus | undefined;
  #statusAt = Number.NEGATIVE_INFINITY;
  #lastActivity: Activity = 'changing';
  /** The newest Raft term, and when this node first saw it. */
  #term = { number: 0, since: 0 };
  #disk = UNKNOWN_DISK;
  #active = false;

  /** Takes ownership of the folder `sockets`. */
  constructor(
    options: MemberOptions,
    state: MemberState,
    dialler: Dialler,
    sockets: string,
    request?: RecoveryRequest,
  ) {
    const { env, folder, performanceMultiplier: multiplier = 1 } = options;
    const padding = new Padding({
      log: options.env.log,
      multiplier,
      status: () => this.#status,
      openPeerSocket: () => this.local.open('peer'),
    });
    const client = new EtcdClient([], { onTransaction: (txn) => padding.follow(txn), multiplier });
    const report = () => this.#report();
    const roster = new Roster(folder, state, env.crypto);
    const store = new RegistryStore(client, roster, this.#scope.signal);
    this.client = client;
    this.multiplier = multiplier;
    this.#activityTracker = new ActivityTracker(env.clock);
    this.#options = options;
    this.#sockets = sockets;
    this.#jobs = new Jobs(env, undefined, this.#scope);
    this.#runner = new EtcdRunner(env, folder, sockets);
    this.roster = roster;
    this.store = store;
    this.removed = this.#removal.promise;
    this.tunnels = new Tunnels({
      crypto: env.crypto,
      clock: env.clock,
      roster,
      dialler,
      sockets,
      ask: (pin) => this.peers.poll(pin),
      isActive: () => this.#active,
    });
    this.peers = new Peers({ options, roster, dialler, tunnels: this.tunnels, report });
    const room = () => this.#disk.room;
    this.local = new LocalMember({ options, roster, runner: this.#runner, sockets, client, store, room });
    const logCheck = new LogCheck({
      options,
      roster,
      client,
      store,
      signal: this.#scope.signal,
      reports: () => this.#reports(),
    });
    this.logCheck = logCheck;
    store.onDamage = () => logCheck.suspect();
    this.cluster = new Membership({
      options,
      roster,
      store,
      peers: this.peers,
      report,
      logCheck,
      stores: () => this.#stores(),
      diskOf: (pin) => this.#diskOf(pin),
    });
    const { local, peers, tunnels } = this;
    this.replicaPeers = new ReplicaPeers({ options, roster, peers, tunnels });
    this.#recovery =
      request &&
      new Recovery(
        { options, roster, store, local, peers, dialler, client, stores: () => this.#stores() },
        request,
      );
    this.#participation = new Participation({ options, roster, store, peers, tunnels });
    const network = new TunnelNetwork(roster, tunnels, multiplier);
    this.leaser = new QuorumLeaser({ env, multiplier, network, record: leaseRecord(client) });
    this.#setEndpoints();
    roster.onChange(() => {
      this.#setEndpoints();
      this.leaser.configurationChanged();
      this.#jobs.wake();
    });
  }

  /** Starts serving the other nodes on the cluster port. */
  async listen(): Promise<void> {
    this.#listener = await this.#options.port.serve(
      this.tunnels.services(
        (channel) => this.local.open(channel),
        (socket, caller) => this.peers.accept(socket, caller),
        {
          copy: (socket, caller) =>
            this.#recovery?.withholdsCopies ? socket.destroy() : this.replicaPeers.accept(socket, caller),
          lease: (socket, { pin }) => serveLease(socket, (message) => this.leaser.answer(pin, message)),
        },
      ),
    );
  }

  /** Starts the tasks. */
  run(): void {
    const recovery = this.#recovery;
    const { env, folder } = this.#options;
    const quorum = new QuorumWatch(env, peersFile(folder), this.multiplier);
    this.#startJob('exchange status with Raft peers', async () => {
      await this.peers.refresh();
      return this.#pause();
    });
    this.#startJob('start Raft storage', async (signal) => {
      await recovery?.prepare(signal);
      await orAborted(this.#participation.introduce(), signal);
      if (recovery !== undefined)
        this.#startJob('finish the recovery', (ending) => recovery.finish(ending).then(() => 'done'));
      this.#startJob('run etcd', () => this.#superviseEtcd(quorum));
      this.#startJob('change the Raft membership', (ending) => this.#reconcileIfLeader(ending));
      this.#startJob('record this node in the Raft configuration', () =>
        this.#participation.record().then(() => Math.max(CALM_MS, this.#pause())),
      );
      this.#startJob('compare the Raft logs', () => this.logCheck.review().then(() => REVIEW_MS));
      this.#startJob('remember the Raft peers', async () => {
        this.roster.keepObservations();
        return OBSERVATIONS_MS;
      });
      this.#startJob('look for Raft peers', (ending) => this.#search(ending));
      this.#startJob('keep the sockets of etcd', () =>
        touchSockets(this.#sockets, new Date(env.clock.now())).then(() => TOUCH_MS),
      );
      return 'done';
    });
  }

  /** Runs a background job in a loop. Failures of etcd are expected without a quorum, which is logged elsewhere. */
  #startJob(name: string, run: Job<number | 'done'>['run']): void {
    this.#jobs.loop({
      name,
      run,
      failure: (error) => [error instanceof EtcdProblem ? 'debug' : 'error', `cannot ${name}`],
      retryMs: (error) => (error instanceof EtcdProblem ? BUSY_MS : CALM_MS),
    });
  }

  isVoter(): boolean {
    const { self } = this.roster;
    return (
      self !== undefined &&
      keepsVote(self) &&
      !this.logCheck.isDiverged(self) &&
      this.#recovery?.report === undefined
    );
  }

  awaitsVote(): boolean {
    const { self } = this.roster;
    return !this.isVoter() && !self?.nonVoter && !self?.zone;
  }

  setActive(active: boolean): void {
    this.#active = active;
    this.#jobs.wake();
  }

  whyDiskFull(need: SpacePriority): string | undefined {
    const voters = this.roster.registry.nodes.filter(votes);
    return whyQuorumDiskFull(
      voters.map(({ id, pin }) => ({ id, room: this.#diskOf(pin)?.room })),
      need,
    );
  }

  freeSpace(): RaftFreeSpace {
    return { isShort: this.#disk.room !== 'enough', whyQuorumFull: this.whyDiskFull('ordinary') };
  }

  canTakeOver(nodeId: string): boolean {
    return this.roster.peers.some(
      (node) => node.id === nodeId && keepsVote(node) && canTakeWrites(this.peers.reportOf(node.pin)),
    );
  }

  hasDiskSpace(nodeId: string, bytes: number): boolean {
    return this.roster.registry.nodes.some(({ id, pin }) => id === nodeId && fits(bytes, this.#diskOf(pin)));
  }

  quorumLost(): Promise<void> {
    this.#quorumLost ??= this.#watchVoters();
    return this.#quorumLost;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#active = false;
    if (this.roster.self?.leaving) await this.cluster.awaitRemoval(this.#options.self.id);
    this.leaser.close();
    await this.#scope.end();
    // If the leadership transfer fails, an election follows.
    await Promise.race([this.#handOver(), this.quorumLost()]).catch(() => undefined);
    // A leader that is told to stop attempts a hand-over of its own.
    const kill = isLeader(this.#status) ? this.quorumLost() : undefined;
    this.client.close();
    await this.local.stop(kill);
    this.#isStopped = true;
    this.roster.trustOnly([]);
    this.roster.keepObservations();
    this.peers.dropUntrusted();
    this.tunnels.close();
    await this.#listener?.close();
    await this.#runner.close();
    // A failed save, as on a full disk, is ignored: the other nodes send the registry again.
    await this.roster.save().catch(() => undefined);
  }

  async #watchVoters(): Promise<void> {
    const { roster, peers } = this;
    for (let misses = 0; misses < QUORUM_MISSES_MAX && !this.#isStopped;) {
      await Promise.all([peers.refresh(), this.#options.env.timers.sleep(BUSY_MS)]);
      const voters = roster.registry.nodes.filter(votes);
      const live = voters.filter(({ pin }) => peers.live.has(pin));
      misses = live.length < quorumOf(voters.length) ? misses + 1 : 0;
    }
  }

  async #handOver(): Promise<void> {
    await this.#refreshStatus();
    if (!isLeader(this.#status)) return;
    await this.peers.refresh();
    const next = successor({ ...this.#reconcilerView(), registry: this.roster.registry })?.member;
    if (next !== undefined)
      await this.client.moveLeader(this.#options.self.id, next.id, { timeoutMs: MOVE_LEADER_MS_MAX });
  }

  async #superviseEtcd(quorum: QuorumWatch): Promise<number | 'done'> {
    const { env, folder } = this.#options;
    const { roster, peers, local } = this;
    if (roster.self === undefined) {
      env.log.write('warn', 'this node has been removed from the Raft cluster');
      await local.stop();
      await roster.save();
      await env.timers.sleep(REMOVED_AFTER_MS, this.#scope.signal);
      this.#removal.resolve();
      return 'done';
    }
    const disk = await diskOf(folder);
    if (disk.room !== 'enough' && this.#disk.room === 'enough')
      env.log.write('warn', 'the disk of Raft storage is nearly full', { path: folder });
    this.#disk = disk;
    const reports = [await this.#report(), ...peers.reports.values()];
    const mayRun = this.#participation.review();
    quorum.observe(
      reports.some(({ hasLeader }) => hasLeader),
      roster.registry,
      peers.live,
    );
    await this.tunnels.converge();
    await (mayRun ? local.converge(this.#status) : local.stop());
    await roster.save();
    return Math.min(IDLE_SUPERVISE_MS, this.#pause());
  }

  async #reconcileIfLeader(signal: Signal): Promise<number> {
    const { env, self } = this.#options;
    if (!isLeader(this.#status)) return this.#pause();
    const parts = { client: this.client, store: this.store, log: env.log, endpoint: self.id };
    if (!(await reconcile(parts, this.#reconcilerView(), signal))) return this.#pause();
    await this.#refreshStatus();
    return 0;
  }

  /** Searches for the other nodes when all of them have moved. Otherwise the nodes that moved find those that did not. */
  async #search(signal: Signal): Promise<number> {
    const { env, seeds } = this.#options;
    await env.timers.sleep(CALM_MS, signal);
    if (
      seeds !== undefined &&
      !hasLeader(this.#status) &&
      this.peers.reports.size < this.roster.peers.length
    ) {
      await orAborted(
        seeds(AbortSignal.timeout(SEARCH_MS)).then((hosts) => this.peers.search(hosts)),
        signal,
      );
    }
    return SEARCH_MS;
  }

  async #report(): Promise<Report> {
    const isRecent = this.#options.env.clock.monotonic() - this.#statusAt < IDLE_MS;
    if (!isRecent || this.#activity() !== 'idle') await within(this.#refreshStatus(), REPORT_MS_MAX);
    return this.#lastReport();
  }

  async #refreshStatus(): Promise<void> {
    const status = await this.local.status();
    const before = this.#status;
    this.#status = status;
    this.#statusAt = this.#options.env.clock.monotonic();
    if (status !== undefined && status.raftTerm !== this.#term.number)
      this.#term = { number: status.raftTerm, since: this.#options.env.clock.monotonic() };
    if (isLeader(status) && !isLeader(before)) this.#jobs.wake();
  }

  #lastReport(): Report {
    const status = this.#status;
    const raft = status && { term: status.raftTerm, appliedIndex: status.raftAppliedIndex };
    return {
      active: this.#active,
      disk: this.#disk,
      raft,
      revision: status?.header?.revision,
      hasLeader: hasLeader(status),
      savedVoters: votersKey(this.roster.savedRegistry),
      store: this.replicaPeers.status,
      recovery: this.#recovery?.report,
    };
  }

  #diskOf(pin: string): Disk | undefined {
    return pin === this.roster.pin ? this.#disk : this.peers.reportOf(pin)?.disk;
  }

  #reconcilerView(): Omit<ReconcilerView, 'registry' | 'members'> {
    const self = this.roster.pin;
    const ledMs = (this.#options.env.clock.monotonic() - this.#term.since) / this.multiplier;
    return {
      self,
      ledMs,
      live: this.peers.recentlyLive,
      stores: this.#stores(),
      ...progressOf(self, this.#reports()),
    };
  }

  #reports(): ReadonlyMap<string, Report> {
    return new Map(this.peers.reports).set(this.roster.pin, this.#lastReport());
  }

  #stores(): Stores {
    const stores = new Map([...this.#reports()].map(([pin, { store }]) => [pin, store]));
    return this.replicaPeers.hasStore || [...stores.values()].some(Boolean) ? stores : undefined;
  }

  #setEndpoints(): void {
    const { roster, tunnels } = this;
    const local = {
      name: this.#options.self.id,
      local: true,
      open: () => this.local.open('client'),
    };
    const remote = roster.peers
      .filter(({ member }) => member !== undefined)
      // A node that joins again keeps its endpoint, and has another pin.
      .map(({ id }) => ({
        name: id,
        open: () => tunnels.open(roster.peers.find((node) => node.id === id)?.pin ?? '', 'client'),
      }));
    const hasMember =
      roster.self?.member !== undefined ||
      roster.registry.version === 0 ||
      this.#recovery?.report !== undefined;
    this.client.setEndpoints(hasMember ? [local, ...remote] : remote);
    this.logCheck.updateRouting();
  }

  #pause(): number {
    const isStarting =
      this.roster.self?.member !== undefined && this.#status === undefined && this.local.isStarting;
    if (isStarting || !isSettled(this.roster.registry, this.peers.live)) return BUSY_MS;
    return PAUSES_MS[this.#activity()];
  }

  /** Classifies the cluster's activity. If it has increased, this wakes the jobs from their longer pauses. */
  #activity(): Activity {
    const { roster, peers, leaser } = this;
    const reports = [this.#lastReport(), ...peers.reports.values()];
    const more = `${roster.registry.version} ${leaser.lastRenewal()?.holder.id}`;
    const reported = this.#activityTracker.activityOf(reports, more);
    const activity = reports.length > roster.peers.length ? reported : 'changing';
    if (PAUSES_MS[activity] < PAUSES_MS[this.#lastActivity]) this.#jobs.wake();
    this.#lastActivity = activity;
    return activity;
  }
}

function hasLeader(status: EtcdStatus | undefined): boolean {
  return status !== undefined && status.leader !== '0';
}

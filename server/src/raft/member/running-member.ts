/** A node's part in the cluster while it runs: wires tunnels, etcd and reconciler, and keeps each of them going. */
import type { Signal } from '@holdfast/core/base/env';
import { createScope, orAborted } from '@holdfast/core/base/scope';
import type { Listener } from '@holdfast/core/replication/link/network';
import type { Need } from '@holdfast/core/storage/engine';
import type { EtcdStatus } from '../../storage/etcd/api.ts';
import { EtcdClient } from '../../storage/etcd/client.ts';
import type { Dialler } from './dialler.ts';
import { type MemberState, peersFile } from './directory.ts';
import { type Disk, diskOf, fits, noRoomAmong, UNKNOWN_DISK } from './disk-room.ts';
import { EtcdRunner, leads } from './etcd-process.ts';
import { LocalMember } from './local-member.ts';
import { Membership } from './membership.ts';
import type { MemberOptions, RaftMember } from './options.ts';
import { Participation } from './participation.ts';
import { Peers } from './peers.ts';
import { isSettled, progressOf, successor, type View } from './plan.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { MOVE_LEADER_MS_MAX, reconcile } from './reconciler.ts';
import { Recovery, type RecoveryRequest } from './recovery.ts';
import { keepsVote, votes } from './registry.ts';
import { RegistryStore } from './registry-store.ts';
import { Roster } from './roster.ts';
import { touchSockets } from './sockets.ts';
import type { Report } from './status.ts';
import { BUSY_MS, CALM_MS, Tasks } from './tasks.ts';
import { Tunnels } from './tunnels.ts';

const SEARCH_MS = 5000;
/** Sightings are also saved when a node goes silent, and at a stop. This is for a crash of all nodes, ms. */
const SIGHTINGS_MS = 10_000;
const TOUCH_MS = 3_600_000;
/** Lets the answer to a `remove-peer` of this node get out, ms. */
const REMOVED_AFTER_MS = 1000;

export class RunningMember implements RaftMember {
  readonly client: EtcdClient = new EtcdClient([]);
  readonly cluster: Membership;
  readonly removed: Promise<void>;
  readonly roster: Roster;
  readonly store: RegistryStore;
  readonly local: LocalMember;
  readonly peers: Peers;
  readonly tunnels: Tunnels;
  readonly #options: MemberOptions;
  readonly #sockets: string;
  readonly #runner: EtcdRunner;
  readonly #recovery: Recovery | undefined;
  readonly #participation: Participation;
  readonly #scope = createScope();
  readonly #removal = Promise.withResolvers<void>();
  readonly #tasks: Tasks;
  #listener: Listener | undefined;
  #closing: Promise<void> | undefined;
  #status: EtcdStatus | undefined;
  /** The newest Raft term, and when this node first saw it. */
  #term = { number: 0, since: 0 };
  #disk = UNKNOWN_DISK;
  #active = false;

  /** Owns the folder `sockets` from then on. */
  constructor(
    options: MemberOptions,
    state: MemberState,
    dialler: Dialler,
    sockets: string,
    request?: RecoveryRequest,
  ) {
    const { env, folder } = options;
    const { client } = this;
    const report = () => this.#report();
    const roster = new Roster(folder, state, env.crypto);
    const store = new RegistryStore(client, roster, this.#scope.signal);
    this.#options = options;
    this.#sockets = sockets;
    this.#tasks = new Tasks(env, this.#scope);
    this.#runner = new EtcdRunner(env, folder, sockets);
    this.roster = roster;
    this.store = store;
    this.removed = this.#removal.promise;
    this.tunnels = new Tunnels({
      crypto: env.crypto,
      roster,
      dialler,
      sockets,
      ask: (pin) => this.peers.ask(pin),
    });
    this.peers = new Peers({ options, roster, dialler, tunnels: this.tunnels, report });
    this.local = new LocalMember({ options, roster, runner: this.#runner, sockets, client, store });
    this.cluster = new Membership({ options, roster, store, peers: this.peers, report });
    const { local, peers, tunnels } = this;
    this.#recovery = request && new Recovery({ options, roster, store, local, peers, dialler }, request);
    this.#participation = new Participation({ options, roster, store, peers, tunnels });
    this.#setEndpoints();
    roster.onChange(() => {
      this.#setEndpoints();
      this.#tasks.wake();
    });
  }

  async listen(): Promise<void> {
    this.#listener = await this.#options.port.serve(
      this.tunnels.services(
        (channel) => this.local.open(channel),
        (socket, caller) => this.peers.accept(socket, caller),
      ),
    );
  }

  /** Starts the tasks. */
  run(): void {
    const recovery = this.#recovery;
    const { env, folder } = this.#options;
    const quorum = new QuorumWatch(env, peersFile(folder));
    this.#tasks.keep('exchange status with Raft peers', async () => {
      await this.peers.refresh();
      return this.#pause();
    });
    this.#tasks.keep('start Raft storage', async (signal) => {
      await recovery?.prepare(signal);
      await orAborted(this.#participation.introduce(), signal);
      if (recovery !== undefined)
        this.#tasks.keep('finish the recovery', () => recovery.finish().then(() => 'done'));
      this.#tasks.keep('run etcd', () => this.#tend(quorum));
      this.#tasks.keep('change the Raft membership', (ending) => this.#lead(ending));
      this.#tasks.keep('record this node in the Raft configuration', () =>
        this.#participation.record().then(() => CALM_MS),
      );
      this.#tasks.keep('remember the Raft peers', async () => {
        this.roster.keepSightings();
        return SIGHTINGS_MS;
      });
      this.#tasks.keep('look for Raft peers', (ending) => this.#search(ending));
      this.#tasks.keep('keep the sockets of etcd', () =>
        touchSockets(this.#sockets, new Date(env.clock.now())).then(() => TOUCH_MS),
      );
      return 'done';
    });
  }

  isVoter(): boolean {
    const { self } = this.roster;
    return self !== undefined && keepsVote(self);
  }

  hasNode(id: string, address: string): boolean {
    const { self } = this.#options;
    return id === self.id ? address === self.address : this.peers.hasNodeAt(address);
  }

  setActive(active: boolean): void {
    this.#active = active;
    this.#tasks.wake();
  }

  noRoom(need: Need): string | undefined {
    const voters = this.roster.registry.nodes.filter(votes);
    return noRoomAmong(
      voters.map(({ id, pin }) => ({ id, room: this.#diskOf(pin)?.room })),
      need,
    );
  }

  hasDiskRoom(nodeId: string, bytes: number): boolean {
    return this.roster.registry.nodes.some(({ id, pin }) => id === nodeId && fits(bytes, this.#diskOf(pin)));
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#active = false;
    await this.#scope.end();
    // An election takes the place of a hand-over that fails.
    await this.#handOver().catch(() => undefined);
    this.client.close();
    await this.local.stop();
    this.roster.trustOnly([]);
    this.roster.keepSightings();
    this.peers.dropUntrusted();
    this.tunnels.close();
    await this.#listener?.close();
    await this.#runner.close();
    // The other nodes pass the registry on again if the disk is full.
    await this.roster.save().catch(() => undefined);
  }

  async #handOver(): Promise<void> {
    await this.#report();
    if (!leads(this.#status)) return;
    await this.peers.refresh();
    const next = successor({ ...this.#seen(), registry: this.roster.registry })?.member;
    if (next !== undefined)
      await this.client.moveLeader(this.#options.self.id, next.id, { timeoutMs: MOVE_LEADER_MS_MAX });
  }

  async #tend(quorum: QuorumWatch): Promise<number | 'done'> {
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
    return this.#pause();
  }

  async #lead(signal: Signal): Promise<number> {
    const { env, self } = this.#options;
    if (!leads(this.#status)) return this.#pause();
    const parts = { client: this.client, store: this.store, log: env.log, endpoint: self.id };
    if (!(await reconcile(parts, this.#seen(), signal))) return this.#pause();
    await this.#report();
    return 0;
  }

  /** Nodes that moved find those that did not. This is for when all of them have moved. */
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
    const status = await this.local.status();
    const before = this.#status;
    this.#status = status;
    if (status !== undefined && status.raftTerm !== this.#term.number)
      this.#term = { number: status.raftTerm, since: this.#options.env.clock.monotonic() };
    if (leads(status) && !leads(before)) this.#tasks.wake();
    return this.#lastReport();
  }

  #lastReport(): Report {
    const status = this.#status;
    const raft = status && { term: status.raftTerm, appliedIndex: status.raftAppliedIndex };
    return {
      active: this.#active,
      disk: this.#disk,
      raft,
      hasLeader: hasLeader(status),
      recovery: this.#recovery?.report,
    };
  }

  #diskOf(pin: string): Disk | undefined {
    return pin === this.roster.pin ? this.#disk : this.peers.reportOf(pin)?.disk;
  }

  #seen(): Omit<View, 'registry' | 'members'> {
    const self = this.roster.pin;
    const reports = new Map(this.peers.reports).set(self, this.#lastReport());
    const ledMs = this.#options.env.clock.monotonic() - this.#term.since;
    return { self, ledMs, live: this.peers.recentlyLive, ...progressOf(self, reports) };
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
    const hasMember = roster.self?.member !== undefined || roster.registry.version === 0;
    this.client.setEndpoints(hasMember ? [local, ...remote] : remote);
  }

  #pause(): number {
    const isStarting =
      this.roster.self?.member !== undefined && this.#status === undefined && this.local.isStarting;
    return isStarting || !isSettled(this.roster.registry, this.peers.live) ? BUSY_MS : CALM_MS;
  }
}

function hasLeader(status: EtcdStatus | undefined): boolean {
  return status !== undefined && status.leader !== '0';
}

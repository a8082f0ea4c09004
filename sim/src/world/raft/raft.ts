/**
 * Raft storage below the nodes of a cluster. Each runs the real replica, embedded store, commit log and lease. The consensus is the
 * model of etcd, whose quorum does not depend on the nodes: it also commits where a real one would stall.
 */
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import { QuorumLeaser } from '@holdfast/core/cluster/lease/quorum/leaser';
import type { LeaseNetwork } from '@holdfast/core/cluster/lease/quorum/ports';
import { decodeCommit } from '@holdfast/core/cluster/replica/commit';
import { Replica } from '@holdfast/core/cluster/replica/replica';
import type { LogLimits } from '@holdfast/core/cluster/replica/retention';
import { MemoryMembers } from '@holdfast/core/cluster/replica/testing/memory-peers';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import type { MemberStore } from '@holdfast/core/storage/ledger/member/store';
import { leaseRecord } from '@holdfast/server/raft/lease/record';
import { etcdCommitLog } from '@holdfast/server/raft/log/commit-log';
import { boundsIn, createLog } from '@holdfast/server/raft/log/format';
import { commitKey, decodeStored, partKey, WRITER_KEY } from '@holdfast/server/raft/log/keys';
import { EtcdClient } from '@holdfast/server/storage/etcd/client';
import { endpointTo } from '@holdfast/server/storage/etcd/testing/model';
import { writerRowIn } from '@holdfast/server/storage/etcd/writer';
import { EtcdMembers } from '../etcd-members.ts';
import type { MachineOptions } from '../machine.ts';
import type { Process } from '../process.ts';
import type { Random } from '../random.ts';
import type { Opened, Opening } from '../shared-store.ts';
import { LogDisk } from './log-disk.ts';
import { MemberDisk } from './member-disk.ts';
import { SimPeers } from './peers.ts';
import { Inspector } from './stored.ts';

/** One start of a node. */
export type Member = {
  readonly process: Process;
  readonly replica: Replica;
  readonly peers: SimPeers;
  readonly leaser: QuorumLeaser;
};

export type RaftWatch = {
  appended?(sequence: number): void;
  trimmed?(): void;
  /** The node was promoted or removed. */
  reconfigured?(name: string): void;
  starting?(name: string): void;
  /** The log has violated the commit log contract. */
  broke?(text: string): void;
};

/** A commit counts as 4 kB, so with the small limits a node that is down for seconds needs a copy. */
const LOG_BYTES_MAX = [50_000, 50_000, 200_000, 64_000_000] as const;
const ASK_MS_MAX = 2000;

export class SimRaft extends EtcdMembers {
  readonly log: LogDisk;
  readonly inspector: Inspector;
  readonly configuration: MemoryMembers = new MemoryMembers();
  readonly disks: Map<string, MemberDisk> = new Map();
  readonly members: Map<string, Member> = new Map();
  readonly watches: Set<RaftWatch> = new Set();
  readonly limits: LogLimits;
  /** The oldest commit of the log. */
  oldest = 1;
  /** A bit has flipped in a retained WAL entry. Copies spread the hole. */
  hasWalHole = false;
  /** Called for each sync on any disk, and of each transaction of etcd. */
  onStep: (() => void) | undefined;
  #empty: VolumeDisk | undefined;

  constructor(
    { disk, scheduler, realCrypto }: MachineOptions,
    random: Random,
    bytesMax: number = random.pick(LOG_BYTES_MAX),
  ) {
    super(disk, scheduler, random);
    assert(disk instanceof LogDisk, 'the disk of a Raft cluster follows its log');
    this.log = disk;
    this.inspector = new Inspector(realCrypto);
    this.limits = { bytesMax, copyBytesMax: 8 * bytesMax };
  }

  /** Initializes the cluster. Every node begins as a voter, with the rows that the cluster's disk was given. */
  async found(names: readonly string[]): Promise<void> {
    const { inspector, log, model } = this;
    const content = await inspector.format(log.rows);
    this.#empty = await inspector.format();
    for (const name of names) {
      this.disks.set(name, new MemberDisk(content, log.knobs, this.random));
      this.diskOf(name).onSync = () => this.onStep?.();
      this.configuration.votes.set(name, true);
    }
    const data = await inspector.read(content);
    assert(data !== undefined, 'a cluster begins with data');
    log.found(data);
    const endpoint = endpointTo('founder', async (method, request) => model.answer(method, request));
    await createLog(new EtcdClient([endpoint], { time: { now: () => 0, after: () => () => undefined } }));
    model.applied = () => this.#mirror();
  }

  get voters(): readonly string[] {
    return [...this.configuration.votes].flatMap(([name, votes]) => (votes ? [name] : []));
  }

  /** A node can take over only with a majority around it. */
  override get serves(): boolean {
    return super.serves && this.apart.size === 0 && this.hasQuorumAmong(this.voters);
  }

  hasQuorumAmong(names: readonly string[]): boolean {
    const { voters } = this;
    const isFit = (name: string) => {
      const [member, { full, slowChance }] = [this.members.get(name), this.diskOf(name).knobs];
      const isWell = member?.process.paused === false && !this.cut.has(name) && !full && slowChance === 0;
      return isWell && member.replica.whyNotLead() === undefined;
    };
    return 2 * voters.filter((name) => names.includes(name) && isFit(name)).length > voters.length;
  }

  diskOf(name: string): MemberDisk {
    const disk = this.disks.get(name);
    assert(disk !== undefined, `there is no node ${name}`);
    return disk;
  }

  async open(opening: Opening): Promise<Opened> {
    const { node, process, env } = opening;
    for (const watch of this.watches) watch.starting?.(node);
    const store = await this.diskOf(node).open(process, env);
    await env.timers.sleep(0);
    this.#noteStaged(node, store);
    const client = this.connect(opening);
    const log = etcdCommitLog(client, { onDamage: (reason) => this.#broke(reason) });
    const peers = new SimPeers(this.configuration, node, {
      timers: env.timers,
      latencyMs: () => this.#nearMs(),
      reaches: (other) => this.members.get(other)?.process.paused === false && !this.areApart(node, other),
    });
    const replica = Replica.start({ env, store, log, peers, limits: this.limits });
    const leaser = new QuorumLeaser({ env, record: leaseRecord(client), network: this.#network(opening) });
    this.members.set(node, { process, replica, peers, leaser });
    const consensus = {
      readConsensus: () => leaser.readConsensus(),
      confirmQuorum: () => leaser.confirmQuorum(),
      isVoter: () => peers.isVoter(),
      setActive: () => undefined,
    };
    return { storage: replica, leaser, consensus };
  }

  holder(): NodeInfo | undefined {
    return [...this.members.values()].map(({ leaser }) => leaser.lastRenewal()?.holder).find(Boolean);
  }

  override died(node: string): void {
    super.died(node);
    this.members.get(node)?.peers.died();
    this.members.delete(node);
    this.diskOf(node).kill();
  }

  override calm(): void {
    super.calm();
    for (const { knobs } of this.disks.values()) Object.assign(knobs, this.log.knobs);
  }

  /** Wipes the disk of a node that is down. */
  wipe(name: string): void {
    assert(this.#empty !== undefined, 'the cluster is founded');
    this.diskOf(name).content = this.#empty.crashed();
  }

  reconfigure(name: string, role: 'voter' | 'non-voter' | 'removed'): void {
    if (role === 'removed') this.configuration.votes.delete(name);
    else this.configuration.votes.set(name, role === 'voter');
    for (const { process, leaser } of this.members.values())
      process.deliver(() => leaser.configurationChanged());
    for (const watch of this.watches) watch.reconfigured?.(name);
  }

  #nearMs(): number {
    return Math.min(this.latencyMs, 50) * this.random.between(0.5, 1.5);
  }

  /** A paused node answers late. */
  #network({ node, process }: Opening): LeaseNetwork {
    const others = () => [...this.configuration.votes.keys()].filter((name) => name !== node);
    return {
      self: node,
      configuration: () => ({ generation: 0, voters: this.voters, others: others() }),
      ask: (name, question) =>
        new Promise((resolve, reject) => {
          const timeout = process.after(ASK_MS_MAX, () => reject(new Error(`${name} does not answer`)));
          const target = process.alive && !this.areApart(node, name) ? this.members.get(name) : undefined;
          target?.process.after(this.#nearMs(), () => {
            const answer = target.leaser.answer(node, question);
            if (this.areApart(node, name)) return;
            this.scheduler.cancel(timeout);
            process.after(this.#nearMs(), () => resolve(answer));
          });
        }),
    };
  }

  /** Staged data never passes through the log, so the model takes it from the first node that holds it. */
  #noteStaged(node: string, store: MemberStore): void {
    const { content } = this.diskOf(node);
    const setPrepared = store.setPrepared.bind(store);
    store.setPrepared = async (prepared) => {
      await setPrepared(prepared);
      if (prepared === undefined || this.log.staged.has(prepared.id)) return;
      const data = await this.inspector.read(content.crashed(), prepared.generation);
      if (data !== undefined) this.log.staged.set(prepared.id, data);
    };
  }

  /** Updates the model after each etcd transaction. */
  #mirror(): void {
    const { log } = this;
    this.onStep?.();
    const { oldest, last } = boundsIn(writerRowIn(this.model.range({ key: WRITER_KEY }).kvs[0]));
    if (oldest > this.oldest) {
      this.oldest = oldest;
      for (const watch of this.watches) watch.trimmed?.();
    }
    if (last === log.last) return;
    const commit = decodeCommit(this.#bytesOf(last), this.inspector.sha256);
    if (commit === undefined) this.#broke(`the keys of commit ${last} are not exactly its parts`);
    else if (commit.previous.hash !== log.at(log.last).hash) this.#broke(`commit ${last} forks the log`);
    else {
      log.append(commit);
      for (const watch of this.watches) watch.appended?.(last);
    }
  }

  #bytesOf(sequence: number): Bytes {
    const [stored] = this.model.range({ key: commitKey(sequence) }).kvs;
    const inline = stored && decodeStored(stored.value)?.inline;
    const { kvs } = this.model.range({ key: partKey(sequence, 0), rangeEnd: partKey(sequence + 1, 0) });
    return new Uint8Array(Buffer.concat([...(inline ? [inline] : []), ...kvs.map(({ value }) => value)]));
  }

  #broke(text: string): void {
    for (const watch of this.watches) watch.broke?.(text);
  }
}

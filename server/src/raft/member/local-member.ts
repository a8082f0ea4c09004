/**
 * Runs this node's etcd process and restarts it when it exits. The registry, which is the cluster's list of nodes, says which
 * etcd member this node is. If the member's data is lost or damaged, this requests a new member. The roster holds this node's
 * copy of the registry, and its `state.data` records which member the data folder belongs to and whether that has ever served. A
 * node's `serial` rises with each replacement of its member.
 */
import { rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { backoffMs } from '@holdfast/api/retry';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { EtcdStatus } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { dataFolder, hasDataAside, type MemberState, setDataAside, walFiles } from './directory.ts';
import type { SpaceLevel } from './disk-space.ts';
import { etcdFlags, type Launch } from './etcd-flags.ts';
import { suggestsDamage } from './etcd-log.ts';
import { type EtcdRunner, type Exit, type Run, untilLeading } from './etcd-process.ts';
import type { MemberOptions } from './options.ts';
import { type NodeRecord, peerUrl, withNewMember } from './registry.ts';
import type { RegistryStore } from './registry-store.ts';
import type { Roster } from './roster.ts';
import { connectTo, SOCKETS } from './sockets.ts';

const RESTART_MS_MIN = 100;
const RESTART_MS_MAX = 5000;
/** After running this long, etcd's earlier exits no longer count, ms. */
const STABLE_MS = 30_000;
/** Consecutive fatal errors after which the data counts as damaged. */
const DAMAGE_EXITS = 3;
const STATUS_MS_MAX = 500;

/** The action that this node has to take for its etcd member. */
export type MemberAction =
  /** It has no member: it waits for the learner slot, or was removed. */
  | 'idle'
  | 'run'
  /** The data folder belongs to an earlier member. */
  | 'start-empty'
  /** Its member needs to be replaced, because the data is lost. */
  | 'ask-for-member';

/** Chooses the action from the node's registry entry, the member that its data folder belongs to, and the state of those files. */
export function memberActionOf(
  node: NodeRecord | undefined,
  data: MemberState['data'],
  files: 'usable' | 'absent' | 'damaged',
): MemberAction {
  if (node?.member === undefined) return 'idle';
  if (data?.memberId !== node.member.id) return node.member.voter ? 'ask-for-member' : 'start-empty';
  if (files === 'damaged' || (files === 'absent' && (data.served || node.member.voter)))
    return 'ask-for-member';
  return 'run';
}

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly runner: EtcdRunner;
  readonly sockets: string;
  readonly client: EtcdClient;
  readonly store: RegistryStore;
  room(): SpaceLevel;
};

type Running = { readonly run: Run; readonly since: number };

export class LocalMember {
  readonly #parts: Parts;
  #running: Running | undefined;
  #exits = 0;
  #fatalExits = 0;
  #startAt = 0;
  /** The member whose loss has been logged. */
  #lost: string | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get isStarting(): boolean {
    const now = this.#parts.options.env.clock.monotonic();
    return this.#running !== undefined && now - this.#running.since < RESTART_MS_MAX;
  }

  /**
   * Connects to the local etcd. A new member listens immediately, but responds only after it has queried the others and created
   * its log. Two that start together would wait for each other.
   */
  async open(channel: keyof typeof SOCKETS): Promise<Socket> {
    const { options, sockets } = this.#parts;
    if ((await walFiles(dataFolder(options.folder))).length === 0)
      throw new Fault('etcd has not started yet');
    return connectTo(join(sockets, SOCKETS[channel]));
  }

  /** etcd's status. Undefined unless it responds. */
  async status(): Promise<EtcdStatus | undefined> {
    if (this.#running === undefined) return undefined;
    const { client, options } = this.#parts;
    return client.status(options.self.id, { timeoutMs: STATUS_MS_MAX }).catch(() => undefined);
  }

  /** Performs the current `MemberAction`: starts or stops etcd, clears its data, or requests a new member. */
  async converge(status: EtcdStatus | undefined): Promise<void> {
    const { options, roster } = this.#parts;
    const { self, state } = roster;
    const action = memberActionOf(self, state.data, await this.#files());
    if (action !== 'run') await this.stop();
    if (self?.member === undefined) return;
    const memberId = self.member.id;
    if (action === 'ask-for-member') return this.#requestNewMember(memberId);
    if (action === 'start-empty') {
      // A rebuild that fails must not replace the files of the member that was lost first.
      const wasDamaged =
        this.#lost !== undefined || (state.data && self.damagedMember === state.data.memberId);
      const isKept = wasDamaged && (state.data?.served || !(await hasDataAside(options.folder)));
      if (isKept) await setDataAside(options.folder);
      else await rm(dataFolder(options.folder), { recursive: true, force: true });
      [this.#fatalExits, this.#lost] = [0, undefined];
    }
    // Record the member ID durably before etcd starts. This also repeats an earlier write that failed.
    await roster.setData({
      memberId,
      served: action === 'run' && (state.data?.served === true || status !== undefined),
    });
    if (this.#running === undefined && options.env.clock.monotonic() >= this.#startAt) this.#start('join');
  }

  /** Starts etcd as the only voter, and returns its member ID once it leads. Rejects with Fault if it exits first. */
  async startAlone(mode: 'found' | 'force', signal?: Signal): Promise<string> {
    await this.stop();
    return untilLeading(this.#start(mode), () => this.status(), this.#parts.options.env.timers, signal);
  }

  #start(mode: Launch['mode']): Run {
    const { options, roster, runner } = this.#parts;
    const urls = (nodes: readonly NodeRecord[]) =>
      nodes.flatMap((node) => (node.member ? peerUrl(node, node.member.serial) : []));
    const launch = {
      mode,
      data: resolve(dataFolder(options.folder)),
      peerUrl: peerUrl(roster, roster.self?.member?.serial ?? 1),
      others: mode === 'join' ? urls(roster.peers) : [],
    };
    const run = runner.start(
      options.etcd.path,
      etcdFlags(options.etcd.version, launch, options.performanceMultiplier),
    );
    const running = { run, since: options.env.clock.monotonic() };
    this.#running = running;
    void run.exited.then((exit) => {
      if (this.#running === running) this.#exited(running, exit);
    });
    return run;
  }

  /** Stops etcd. `kill` cuts the wait for a clean exit short. */
  async stop(kill?: Promise<void>): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.run.stop(kill);
  }

  async #files(): Promise<'usable' | 'absent' | 'damaged'> {
    if (this.#running !== undefined) return 'usable';
    if ((await walFiles(dataFolder(this.#parts.options.folder))).length === 0) return 'absent';
    return this.#fatalExits >= DAMAGE_EXITS ? 'damaged' : 'usable';
  }

  /**
   * Requests a replacement member. The registry changes only if the other nodes have a quorum, and the files stay where they are
   * until then.
   */
  async #requestNewMember(memberId: string): Promise<void> {
    const { options, roster, store } = this.#parts;
    if (this.#lost !== memberId) {
      options.env.log.write(
        'error',
        'the Raft data of this node is damaged or missing; it is rebuilt from the other nodes when they have a quorum, and the old files are kept in etcd.old',
        { path: options.folder },
      );
    }
    this.#lost = memberId;
    try {
      await store.update((registry) => withNewMember(registry, roster.pin, memberId));
    } catch (error) {
      // The quorum may depend on this member, and what made etcd fail may have been transient. So its files get another try.
      this.#fatalExits = Math.min(this.#fatalExits, DAMAGE_EXITS - 1);
      throw error;
    }
  }

  #exited({ since }: Running, { how, fatal }: Exit): void {
    const { options, roster } = this.#parts;
    const { clock, log, metrics } = options.env;
    this.#running = undefined;
    if (clock.monotonic() - since > STABLE_MS) [this.#exits, this.#fatalExits] = [0, 0];
    this.#fatalExits =
      fatal !== undefined && suggestsDamage(fatal, this.#parts.room()) ? this.#fatalExits + 1 : 0;
    const pauseMs = backoffMs(this.#exits++, RESTART_MS_MIN, RESTART_MS_MAX);
    this.#startAt = clock.monotonic() + pauseMs;
    // etcd ends when its member is removed, and a new member when the membership changed while it started.
    const { self, state } = roster;
    const isReplaced = self === undefined || self.leaving || self.member?.serial !== self.serial;
    const isExpected = isReplaced || (state.data?.served !== true && this.#exits < DAMAGE_EXITS);
    if (!isExpected) metrics.increment('vault.raft.etcd.restarts');
    log.write(isExpected ? 'debug' : 'error', 'etcd exited; restarting it', {
      reason: fatal ?? how,
      backoff_ms: pauseMs,
    });
  }
}

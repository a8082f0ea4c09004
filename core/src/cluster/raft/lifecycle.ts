/**
 * The life cycle of a node with Raft storage. This class holds its one state and makes every transition (`state.ts`). A lone node
 * runs without etcd. It becomes a cluster member by joining a cluster, or by converting itself when the first other node joins
 * it. A member first is `connecting`: an empty `Vault` instance serves its status, and `HeldKeys` collects the root key, until
 * the node can read the cluster's data. A grant is the data with which a joining node starts its etcd member.
 */
import { messageOf } from '@holdfast/api/values';
import { assert } from '../../base/assert.ts';
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Env, Log, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope, orAborted, ScopeEnded } from '../../base/scope.ts';
import type { RaftCandidate } from '../../model/ha/raft.ts';
import type { Vault } from '../../node/vault.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import type { ClusterNode } from '../election/cluster-node.ts';
import { convertToMember } from './conversion.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import { HeldKeys } from './held-keys.ts';
import type { Member, RaftHost } from './host.ts';
import type { Joiner } from './join/joiner.ts';
import {
  closeLocalVault,
  type LocalVault,
  type LocalVaultDeps,
  openEmptyVault,
  openLocalVault,
} from './local-vault.ts';
import { MemberData } from './member-data.ts';
import {
  keepSealEntries,
  openMemberNode,
  showProgress,
  untilQuorum,
  unwrapUntilHeld,
} from './member-tasks.ts';
import { assertTransition, type RaftState } from './state.ts';

export type LifecycleDeps = {
  readonly env: Env;
  readonly host: RaftHost;
  readonly store: EmbeddedStore;
  readonly vault: LocalVaultDeps;
  /** The node cannot continue, and the process must end. */
  failed(reason: string): void;
};

type Converting = Extract<RaftState, { kind: 'converting' }>;
type Connecting = Extract<RaftState, { kind: 'connecting' }>;

/** How long requests wait for a converted node to become active, ms. After that they are routed as on any standby. */
const TAKEOVER_MS_MAX = 10_000;
/** How long a stopping node tries to hand over before its member is stopped, ms. */
const HAND_OVER_MS_MAX = 2000;
/** How often a failure of the storage may interrupt an unseal with held keys. */
const UNSEAL_RETRIES_MAX = 5;
const POLL_MS = 10;

export const REMOVED =
  'this node was removed from its Raft cluster. To add it again, stop it, delete the contents of its storage directory, and start it';

/** Holds requests while one vault of a node takes the place of another, so that clients see a delay instead of an error. */
class RequestPause {
  #current: { readonly ended: PromiseWithResolvers<void>; holders: number } | undefined;

  /** Resolves when the pause ends. Undefined while there is no pause. */
  get ended(): Promise<void> | undefined {
    return this.#current?.ended.promise;
  }

  /** Begins a pause, and returns the function that ends it. Pauses may overlap. */
  begin(): () => void {
    this.#current ??= { ended: Promise.withResolvers(), holders: 0 };
    const pause = this.#current;
    pause.holders += 1;
    return () => {
      pause.holders -= 1;
      if (pause.holders > 0) return;
      this.#current = undefined;
      pause.ended.resolve();
    };
  }
}

export class Lifecycle {
  readonly pause: RequestPause = new RequestPause();
  readonly #deps: LifecycleDeps;
  readonly #log: Log;
  readonly #scope = createScope();
  /** An init and the beginning of a join exclude each other. */
  readonly #firstUse = new Mutex();
  #state: RaftState;

  constructor(deps: LifecycleDeps, state: RaftState) {
    this.#deps = deps;
    this.#log = deps.env.log.named('raft');
    this.#state = state;
  }

  get state(): RaftState {
    return this.#state;
  }

  /** The vault that answers requests now. */
  get vault(): Vault {
    return this.#state.kind === 'member' ? this.#state.node : this.#state.local.vault;
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  start(): void {
    const state = this.#state;
    if (state.kind !== 'connecting') return;
    this.run((signal) => unwrapUntilHeld(this.#deps.env, state.keys, signal));
    this.run((signal) => this.#runMember(state, signal));
  }

  /** Runs a task until the node is closed. Its failure is fatal. */
  run(task: (signal: Signal) => Promise<void>): void {
    this.#scope.run(task, (error) => this.#deps.failed(messageOf(error)));
  }

  /** Whether `condition` became true within `msMax`. */
  async until(condition: () => boolean, msMax: number): Promise<boolean> {
    const { clock, timers } = this.#deps.env;
    const deadline = clock.monotonic() + msMax;
    while (!condition() && !this.signal.aborted && clock.monotonic() < deadline) await timers.sleep(POLL_MS);
    return condition();
  }

  async close(): Promise<void> {
    void this.#scope.end();
    // A join that is just completing still adds tasks.
    if (this.#state.kind === 'joining') await this.#state.scope.end();
    await this.#scope.end();
    await this.#release(this.#state);
  }

  // Joining.

  /** Whether a join may begin: the node has no data, and no other join has obtained a cluster's root key. */
  mayJoin(): boolean {
    const state = this.#state;
    if (state.kind === 'joining') return state.joiner.keys.rootKey === undefined;
    return state.kind === 'lone' && state.local.vault.core.nodeState() === 'uninitialized';
  }

  /** Runs an init, while no join can begin. */
  initialize<T>(work: () => Promise<T>): Promise<T> {
    return this.#firstUse.run(work);
  }

  /** Begins a join, replacing one that still waits for keys. False if the node was initialized meanwhile. */
  beginJoin(joiner: Joiner): Promise<boolean> {
    return this.#firstUse.run(async () => {
      if (this.#state.kind === 'joining' && this.mayJoin()) await this.#state.scope.end();
      const state = this.#state;
      if (this.signal.aborted || (state.kind !== 'lone' && state.kind !== 'joining')) return false;
      if (state.kind === 'lone' ? !this.mayJoin() : !state.scope.signal.aborted) return false;
      if (state.kind === 'joining' && state.joiner.keys !== joiner.keys) state.joiner.keys.forget();
      const scope = createScope(this.signal);
      this.#become({ kind: 'joining', local: state.local, joiner, scope });
      this.#log.write('info', joiner.reason());
      scope.run(
        (signal) => joiner.run((grant) => this.#enter(state.local, joiner, grant), signal),
        (error) => this.#deps.failed(messageOf(error)),
      );
      return true;
    });
  }

  /** Makes the node uninitialized again, unless the join has succeeded meanwhile. */
  abandonJoin(joiner: Joiner): Promise<void> {
    return this.#firstUse.run(async () => {
      const state = this.#state;
      if (state.kind !== 'joining' || state.joiner !== joiner) return;
      await state.scope.end();
      if (this.#state !== state) return;
      joiner.keys.forget();
      this.#become({ kind: 'lone', local: state.local });
    });
  }

  async #enter(lone: LocalVault, { self, keys }: Joiner, grant: Bytes): Promise<void> {
    const { host, store } = this.#deps;
    await store.setUncommittedMember(true);
    const member = await host.joinCluster(self, grant);
    try {
      await store.becomeMemberWithoutData(keys.entries);
    } catch (error) {
      await member.close();
      throw error;
    }
    await this.#connect(member, keys, lone);
    this.#log.write('info', 'successfully joined the raft cluster', { node_id: self.id });
    this.run(() => lone.vault.close());
  }

  // Converting.

  /**
   * Converts a lone node. Resolves when the node is the first member of its new cluster, and is active or has had
   * `TAKEOVER_MS_MAX` to take over. After a rejection it is a lone node as before.
   */
  convert(self: RaftCandidate): Promise<void> {
    const state = this.#state;
    assert(state.kind === 'lone', 'only a lone node is converted');
    const converting = { kind: 'converting' as const, local: state.local };
    this.#become(converting);
    const done = this.#convert(converting, self);
    this.run(() => done.catch(() => undefined));
    return done;
  }

  async #convert(state: Converting, self: RaftCandidate): Promise<void> {
    const { env, host, store, vault } = this.#deps;
    const { vault: lone, ledger } = state.local;
    const stop: { resume?: () => void; rootKey?: Bytes | undefined } = {};
    const stopServing = async () => {
      // Apply most of a DR secondary's backlog of WAL entries first, so that the pause of requests is short.
      await ledger.inbox?.drain();
      stop.resume = this.pause.begin();
      stop.rootKey = await lone.node.drain(() => lone.core.seal.retire(), { waitsForRequests: true });
      await ledger.inbox?.drain();
      const entries = await readSealEntries(ledger);
      await ledger.close({ checkpoint: false });
      if (entries === undefined) throw new Fault('the seal configuration is missing');
      return entries;
    };
    this.#log.write('info', 'converting this node to a Raft cluster');
    try {
      const member = await convertToMember({ host, store, self, stopServing });
      const keys = new HeldKeys(env, vault, await store.sealEntries());
      if (stop.rootKey !== undefined) keys.hold(stop.rootKey.slice());
      await this.#connect(member, keys);
      const isStarting = () => this.#state.kind === 'connecting' || this.vault.core.nodeState() === 'standby';
      await this.until(() => !isStarting(), TAKEOVER_MS_MAX * member.multiplier);
      this.#log.write('info', 'this node is now the first member of a Raft cluster', { node_id: self.id });
    } catch (error) {
      await this.#stayAlone(stop.resume === undefined ? state.local : undefined, stop.rootKey, error);
      throw error;
    } finally {
      if (stop.rootKey !== undefined) wipe(stop.rootKey);
      stop.resume?.();
    }
  }

  /** Returns to the lone state after a failed conversion. `serving` is the `Vault` instance, unless it was stopped already. */
  async #stayAlone(
    serving: LocalVault | undefined,
    rootKey: Bytes | undefined,
    cause: unknown,
  ): Promise<void> {
    const { env, store, vault } = this.#deps;
    if (!(cause instanceof ScopeEnded)) {
      this.#log.write('error', 'could not convert this node to a Raft cluster', { reason: messageOf(cause) });
    }
    try {
      const local = serving ?? (await openLocalVault(env, vault, store));
      if (rootKey !== undefined) await local.vault.reopen(rootKey);
      this.#become({ kind: 'lone', local });
    } catch (error) {
      this.#deps.failed(messageOf(error));
    }
  }

  // As a member.

  /**
   * Enters the `connecting` state, and runs the member. `empty` is the `Vault` instance of a joining node, whose ledger must be
   * closed first.
   */
  async #connect(member: Member, keys: HeldKeys, empty?: LocalVault): Promise<void> {
    const local = await openEmptyVault(this.#deps.env, this.#deps.vault, 'connecting');
    const state: Connecting = {
      kind: 'connecting',
      local,
      member,
      data: new MemberData(this.#deps, member),
      keys,
    };
    this.#become(state);
    this.run(async (signal) => {
      await empty?.ledger.close();
      await this.#runMember(state, signal);
    });
  }

  async #runMember(state: Connecting, signal: Signal): Promise<void> {
    const { env, host, store, vault } = this.#deps;
    const { member, data, local } = state;
    const scope = createScope(signal);
    const failed = (error: unknown) => this.#deps.failed(messageOf(error));
    scope.run(async (until) => {
      const opening = createScope(until);
      opening.run(
        (ended) => showProgress(env, { member, local, progress: () => data.progress() }, ended),
        failed,
      );
      const node = await data
        .open(until)
        .then((storage) => openMemberNode({ env, host, vault, member, storage }, until))
        .finally(() => opening.end());
      await this.#adopt(state, node, until);
      scope.run(() => data.finishUpgrade(node, until), failed);
      await keepSealEntries(env, store, () => node.core.barrier.ledger, until);
    }, failed);
    await orAborted(member.removed, signal).finally(() => scope.end());
    const before = this.#state;
    const keys = new HeldKeys(env, vault, await store.sealEntries());
    this.#become({ kind: 'removed', local: await openEmptyVault(env, vault, 'removed'), keys });
    env.metrics.gauge('vault.core.unsealed', 0);
    this.#log.write('error', REMOVED);
    // Ignore failures: a removed node can no longer release its lease, or write anything else.
    await this.#release(before).catch(() => undefined);
  }

  /** Unseals the opened cluster node with the held keys, and enters the `member` state. */
  async #adopt(state: Connecting, node: ClusterNode, signal: Signal): Promise<void> {
    const { keys, member, data } = state;
    // The seal remembers this status for a time without a quorum.
    await node.core.seal.status().catch(() => undefined);
    for (let retries = 0; ; retries++) {
      const resume = this.pause.begin();
      const isOver = await keys
        .handOver(node.core.seal, retries < UNSEAL_RETRIES_MAX)
        .catch((error: unknown) => {
          this.#log.write('warn', 'the keys do not open the stored data; unseal this node again', {
            reason: messageOf(error),
          });
          return true;
        });
      if (isOver) this.#become({ kind: 'member', node, member, data });
      resume();
      if (isOver) return closeLocalVault(state.local);
      // A stopping node is adopted too, without keys, so that it is closed like any member.
      await untilQuorum(this.#deps.env, member, signal).catch(() => keys.forget());
    }
  }

  #become(next: RaftState): void {
    assertTransition(this.#state.kind, next.kind);
    this.#state = next;
  }

  async #release(state: RaftState): Promise<void> {
    if (state.kind === 'joining') state.joiner.keys.forget();
    if (state.kind === 'connecting') state.keys.forget();
    const closing = state.kind === 'member' ? state.node.close() : closeLocalVault(state.local);
    if ('member' in state) {
      // Without a quorum the node waits long for its storage. Closing the member ends those calls.
      const patience = createScope();
      const timeout = this.#deps.env.timers.sleep(
        HAND_OVER_MS_MAX * state.member.multiplier,
        patience.signal,
      );
      await Promise.race([closing, timeout, state.member.quorumLost()]).catch(() => undefined);
      await patience.end();
      const closingData = closing.finally(() => state.data.close());
      closingData.catch(() => undefined);
      await state.member.close().finally(() => closingData);
    }
    await closing;
  }
}

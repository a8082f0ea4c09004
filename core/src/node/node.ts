/**
 * The life cycle of a node. This class holds the node's one state and makes every transition (`state.ts`). A role is the set of
 * components that a node runs for the replication state of its cluster (role.ts). A node is retired when it loses leadership: it
 * stops, and a new instance reopens the storage with the same root key.
 *
 * Two locks order the transitions. The seal's mutex serialises unseal, takeover, seal and retirement. The gate serialises
 * whatever starts or stops a role, and holds client requests meanwhile.
 */

import type { NodeState } from '@holdfast/api';
import { assert } from '../base/assert.ts';
import { type Bytes, wipe } from '../base/bytes.ts';
import type { Log } from '../base/env.ts';
import { Refusal } from '../base/refusal.ts';
import { stopwatch } from '../base/stopwatch.ts';
import type { Drain } from '../model/ha/drain.ts';
import type { ReplicationLifecycle } from '../replication/control.ts';
import { servesForMs } from '../replication/dr/safety/stop-reads.ts';
import { isNodeMaterialOutdated } from '../replication/link/enroll/node-material.ts';
import { type Core, type RoleState, roleState } from '../requests/kernel/core.ts';
import { inactiveMounts } from '../requests/kernel/mounts/instances.ts';
import type { Gate } from '../requests/kernel/routing/gate.ts';
import type { HandlerTable } from '../requests/kernel/routing/handler-table.ts';
import type { RequestWorkers } from '../requests/serving/request-workers.ts';
import type { ServingScope } from '../requests/serving/serving-scope.ts';
import { StandbyReads } from '../requests/serving/standby-reads.ts';
import { isExported } from '../storage/ledger/features.ts';
import type { WriteAccess } from '../storage/seal/control.ts';
import { mustBeFinishedOrOwn } from '../storage/seal/self-init-marker.ts';
import { type ClusterInfo, ensureIdentity, readClusterInfo } from './cluster-info.ts';
import type { Conversions } from './conversions.ts';
import { drain } from './drain.ts';
import type { HaMode } from './ha-mode.ts';
import { handedKey } from './handed-key.ts';
import { type ActiveRole, type RoleDeps, startRole, stopRole } from './role.ts';
import type { SelfTests } from './self-tests.ts';
import { assertTransition, type State } from './state.ts';

export type NodeDeps = RoleDeps & {
  readonly gate: Gate;
  readonly ha: HaMode;
  readonly handlers: HandlerTable;
  readonly replication: ReplicationLifecycle;
  readonly conversions: Conversions | undefined;
  readonly selfTests?: SelfTests | undefined;
  readonly workers?: RequestWorkers | undefined;
};

export type Takeover = {
  /** Another node served until a moment ago, so the startup check for a newer epoch can be skipped. */
  readonly continues: boolean;
  /** The storage has lost WAL entries since then. */
  readonly lost: boolean;
};

export class Node {
  readonly #deps: NodeDeps;
  readonly #core: Core;
  readonly #ha: HaMode;
  readonly #log: Log;
  #state: State;
  #isRenewingTls = false;
  #lastRole: RoleState | undefined;

  constructor(deps: NodeDeps, initialized: boolean) {
    this.#deps = deps;
    this.#core = deps.core;
    this.#ha = deps.ha;
    this.#log = deps.core.env.log.named('core');
    this.#state = { kind: initialized ? 'sealed' : 'uninitialized' };
  }

  #become(next: State): void {
    assertTransition(this.#state.kind, next.kind);
    const before = this.cluster()?.identity?.clusterName;
    if (this.isRunning() && this.#hasRole()) this.#lastRole = roleState(this.#core.replication);
    this.#state = next;
    // The metrics keep the name for the time when this node is sealed.
    const cluster = this.cluster()?.identity?.clusterName;
    if (cluster !== undefined && cluster !== before)
      this.#core.env.metrics.gauge('vault.core.unsealed', 1, { cluster });
  }

  // Role changes.

  /**
   * Every role change runs through here: drain, close the gate, stop the old role, commit, start the new role. Clients are served
   * during the drain, so `commit` checks whatever they can change. If it fails, the role that the cluster has then is started.
   */
  changeRole<T>(reason: string, commit: () => Promise<T>): Promise<T> {
    return this.drain(() => this.#changeRole(reason, commit));
  }

  #changeRole<T>(reason: string, commit: () => Promise<T>): Promise<T> {
    return this.#deps.gate.exclusively(async () => {
      this.#log.write('info', 'this node is changing its role', { reason });
      const state = this.#state;
      // A node that is starting starts its role afterwards. One that is being sealed must not start any.
      if (state.kind !== 'serving') return this.#commit(commit);
      const { cluster, since, role } = state;
      this.#become({ kind: 'changing-role', cluster, since, before: this.reportedState() });
      try {
        await stopRole(this.#core, role);
        return await this.#commit(commit);
      } finally {
        await this.#resume(cluster).finally(() =>
          this.#core.events.close(reason === 'step-down' ? reason : 'role-change'),
        );
      }
    });
  }

  /** Returns a promise for the end of the role change in progress, or undefined if there is none. */
  roleChange(): Promise<void> | undefined {
    const { kind } = this.#state;
    if (kind !== 'changing-role' && kind !== 'resuming') return undefined;
    return this.#deps.gate.enter().then((leave) => leave());
  }

  /**
   * Runs a planned stop after waiting for calls to external systems, which the end of a role would abort. A fenced cluster stores
   * nothing more.
   */
  drain<T>(stop: () => Promise<T>, options: Drain = {}): Promise<T> {
    const { env, barrier } = this.#core;
    const role = barrier.ledger.frozen() ? undefined : this.activeRole();
    return drain({ env, gate: this.#deps.gate, role }, stop, options);
  }

  stepDown(): Promise<void> {
    return this.drain(() => this.#ha.stepDown(() => this.changeRole('step-down', async () => undefined)));
  }

  async #commit<T>(commit: () => Promise<T>): Promise<T> {
    const result = await commit();
    this.#cancelCeremonies();
    return result;
  }

  /** Starts the role after a change. A node that cannot is sealed, so that an unseal can start it. */
  async #resume(before: ClusterInfo): Promise<void> {
    try {
      if (this.#core.barrier.sealed() || this.#ha.isSteppingDown()) return;
      if (this.#core.replication.drMode() === 'secondary') this.#deps.conversions?.forgetEarlier();
      const cluster = await this.#storeClusterInfo();
      const since = this.#core.env.clock.now();
      this.#become({ kind: 'resuming', cluster, since });
      await this.#serve(cluster, since);
    } catch (failure) {
      // The caller may have stopped waiting for this change.
      this.#log.write('error', 'failed to start the new role', { reason: String(failure) });
      throw failure;
    } finally {
      if (this.#state.kind !== 'serving') {
        this.#become({ kind: 'stopped', cluster: before });
        // A node that is stepping down is retired instead, and stays unsealed.
        if (!this.#ha.isSteppingDown()) this.#sealAfterFailure();
      }
    }
  }

  /** Starts the role and begins serving. The caller holds the gate. */
  async #serve(cluster: ClusterInfo, since: number): Promise<void> {
    assert(cluster.identity !== undefined, 'a role starts only when the cluster has an identity');
    this.#become({ kind: 'serving', cluster, since, role: await startRole(this.#deps) });
    const { core, gate, rateLimits, workers } = this.#deps;
    const scope = this.activeRole()?.serving;
    if (scope && !isExported(core.barrier.ledger))
      workers?.serve({ core, gate, rateLimits, scope, servesForMs: () => this.servesForMs() });
  }

  /**
   * Seals the node in the background. It is not awaited, because sealing waits for the gate and for the command whose role change
   * failed.
   */
  #sealAfterFailure(): void {
    this.#log.write('error', 'no role is running; sealing this node');
    this.#core.seal.seal().catch((failure: unknown) => {
      this.#log.write('error', 'failed to seal this node', { reason: String(failure) });
    });
  }

  /**
   * Cancels the key ceremonies. Submitted shares outlive neither the keys nor the role: a leftover attempt would block those of
   * the next role.
   */
  #cancelCeremonies(): void {
    this.#core.ceremonies.generateRoot.cancel();
    this.#core.ceremonies.rekey.cancel();
    this.#core.ceremonies.recoveryRekey.cancel();
    this.#core.exports?.roleEnded();
  }

  // Init, unseal and seal. The seal holds its mutex while it calls `unsealed` and `sealing`.

  async initialize<T>(work: () => Promise<T>): Promise<T> {
    const result = await this.#ha.withWriteAccess(work);
    this.#noteInitialized();
    return result;
  }

  async unsealed(): Promise<void> {
    // The barrier closes itself when it fails to reload its keys. What was running then simply continues.
    if (this.isRunning()) return;
    this.#become({ kind: 'unsealing' });
    try {
      const loading = this.#deps.handlers.load();
      if (loading !== undefined) await loading;
      await this.#ha.unsealed({
        start: () => this.#start(false),
        standBy: () => this.#standBy(),
      });
      this.#deps.selfTests?.start();
    } catch (failure) {
      this.#become({ kind: 'sealed' });
      throw failure;
    }
  }

  /** Waits for the requests in flight and for a role change in progress, then stops everything. */
  async sealing(next: 'sealed' | 'retired'): Promise<void> {
    const stopped = stopwatch(this.#core.env, 'vault.core.pre_seal');
    const { conversions, selfTests } = this.#deps;
    selfTests?.stop(next);
    try {
      if (conversions !== undefined) await conversions.stop();
      await this.#deps.gate.exclusively(async () => {
        const state = this.#state;
        assert('cluster' in state, `a node that is ${state.kind} has nothing to stop`);
        this.#core.events.close(next === 'sealed' ? next : 'step-down');
        this.#become({ kind: 'sealing', cluster: state.cluster });
        if (state.kind === 'standby') await state.reads?.close();
        await stopRole(this.#core, state.kind === 'serving' ? state.role : undefined);
      });
    } finally {
      await this.#deps.replication.stop().finally(() => {
        this.#cancelCeremonies();
        this.#become({ kind: next });
        stopped();
      });
    }
  }

  sealed(): Promise<void> {
    return this.#ha.sealed();
  }

  /** Seals, and waits for the backups and drills that this has aborted. */
  async close(): Promise<void> {
    const { seal, backups, drills } = this.#core;
    seal.stop();
    await seal.seal();
    if (this.#deps.runsBackups) await Promise.all([backups.stopped(), drills.stopped()]);
  }

  /**
   * Unseals with the root key of the retired instance. If that key has been rotated since, and the new one was not handed to this
   * node, it stays sealed.
   */
  async reopen(rootKey: Bytes): Promise<void> {
    const { barrier, seal } = this.#core;
    if (await barrier.verifyRootKey(rootKey)) return seal.reopen(rootKey);
    const handed = await handedKey(barrier, this.#ha);
    if (handed.kind === 'missing') this.#noteOtherKeys(handed.advice);
    else await seal.reopen(handed.rootKey).finally(() => wipe(handed.rootKey));
  }

  async #start(continues: boolean): Promise<void> {
    const { gate, replication, conversions } = this.#deps;
    const started = stopwatch(this.#core.env, 'vault.core.post_unseal');
    const { selfInit } = this.#core.config;
    if (selfInit) await this.#core.barrier.read((tx) => mustBeFinishedOrOwn(tx, selfInit.id));
    if (conversions !== undefined) await conversions.pending.takeOver();
    const cluster = await this.#storeClusterInfo();
    this.#become({ kind: 'starting', cluster });
    try {
      await replication.start({ continues });
      // Requests and jobs wait for the startup check for a newer epoch: a primary must not serve if another cluster was promoted
      // meanwhile (guarantee R8).
      await gate.exclusively(async () => {
        await this.#core.replication.settled();
        await this.#serve(cluster, this.#core.env.clock.now());
      });
      started();
    } catch (failure) {
      this.#become({ kind: 'stopped', cluster });
      await replication.stop();
      throw failure;
    }
  }

  async #storeClusterInfo(): Promise<ClusterInfo> {
    const { store, barrier, env, config } = this.#core;
    const identity = await store.transact((tx) => ensureIdentity(tx, env, config.clusterName));
    return { identity, tls: await this.#ha.ensureTls(barrier) };
  }

  /**
   * On the active node: renews the certificate of the cluster's nodes after a root key rotation. Returns undefined if no renewal
   * has to start.
   */
  renewTls(): Promise<void> | undefined {
    const { barrier } = this.#core;
    const tls = this.#state.kind === 'serving' && !barrier.sealed() ? this.#state.cluster.tls : undefined;
    if (tls === undefined || this.#isRenewingTls || !isNodeMaterialOutdated(tls, barrier)) return undefined;
    return this.#renewTls();
  }

  /** It holds the gate, so that no role change replaces the data or the state meanwhile. */
  async #renewTls(): Promise<void> {
    this.#isRenewingTls = true;
    const leave = await this.#deps.gate.enter();
    try {
      const state = this.#state;
      if (state.kind !== 'serving') return;
      const tls = await this.#ha.ensureTls(this.#core.barrier);
      this.#become({ ...state, cluster: { ...state.cluster, tls } });
    } finally {
      leave();
      this.#isRenewingTls = false;
    }
  }

  #noteInitialized(): void {
    if (this.#state.kind !== 'uninitialized') return;
    this.#become({ kind: 'sealed' });
    this.#core.seal.wake();
  }

  #noteOtherKeys(advice: string): void {
    this.#deps.selfTests?.stop('sealed');
    if (this.#core.seal.health().kind === 'auto') {
      this.#log.write(
        'info',
        'the root key of this cluster was replaced; this node will unseal itself with the new one',
      );
      return;
    }
    this.#log.write('warn', advice);
    if (this.#state.kind === 'sealed') this.#become({ kind: 'sealed', reason: advice });
  }

  // Standby and takeover, in an HA cluster.

  async #standBy(): Promise<void> {
    const cluster = await this.#readCluster();
    const { follower } = this.#ha;
    const { performanceStandby, haEnabled } = this.#core.config;
    const reads =
      performanceStandby && haEnabled && follower ? new StandbyReads(this.#deps, follower) : undefined;
    this.#become({ kind: 'standby', cluster, reads });
  }

  /** Picks up what the active node has changed: the init, the keyring, the roles and the cluster info. */
  async refresh(): Promise<void> {
    const { barrier } = this.#core;
    if (this.#state.kind === 'uninitialized' && (await barrier.initialized())) this.#noteInitialized();
    const reload = () => this.standbyReads()?.refresh(() => this.#reload()) ?? this.#reload();
    await (this.#deps.conversions?.pending.follow(reload) ?? reload());
  }

  async #reload(): Promise<void> {
    const { barrier, seal } = this.#core;
    if (this.#state.kind !== 'standby' || barrier.sealed()) return;
    const advice = await this.#reloadKeys();
    if (advice !== undefined) {
      await seal.seal(async () => this.#noteOtherKeys(advice));
      // No start has failed, so an auto seal need not wait for its next retry.
      void seal.checkNow();
      return;
    }
    const cluster = await this.#readCluster();
    if (this.#state.kind === 'standby') this.#become({ ...this.#state, cluster });
  }

  /** Reloads the keyring. Returns advice for the operator if this node lacks its root key. */
  async #reloadKeys(): Promise<string | undefined> {
    const { barrier } = this.#core;
    try {
      await barrier.reloadKeyring();
    } catch (failure) {
      if (!(failure instanceof Refusal) || barrier.sealed()) throw failure;
      const handed = await handedKey(barrier, this.#ha);
      if (handed.kind === 'missing') return handed.advice;
      await barrier.reloadKeyring(handed.rootKey).finally(() => wipe(handed.rootKey));
      this.#log.write('info', 'this node has received the new root key', { id: barrier.rootKeyInfo().id });
    }
    return undefined;
  }

  /** Makes a standby the active node, once its ledger is writable. False if it is sealed. */
  takeOver({ continues, lost }: Takeover): Promise<boolean> {
    const { barrier, seal } = this.#core;
    return seal.whileOpen(async () => {
      assert(this.#state.kind === 'standby', `a node that is ${this.#state.kind} cannot take over`);
      const { reads } = this.#state;
      if (reads !== undefined) await this.#deps.gate.exclusively(() => reads.close());
      // Unsealing again brings the keyring and its encryption count up to date with the ledger.
      const rootKey = barrier.rootKey();
      try {
        await barrier.unseal(rootKey);
      } catch (failure) {
        const handed = failure instanceof Refusal ? await handedKey(barrier, this.#ha) : undefined;
        if (handed?.kind !== 'received') throw failure;
        await barrier.unseal(handed.rootKey).finally(() => wipe(handed.rootKey));
      } finally {
        wipe(rootKey);
      }
      await this.#start(continues);
      if (lost) await this.#openEpochAfterLoss();
      seal.wake();
    });
  }

  async #readCluster(): Promise<ClusterInfo> {
    await this.#deps.replication.observe();
    return readClusterInfo(this.#core.store);
  }

  /** Starts a new epoch, so that DR secondaries notice if they have WAL entries that this cluster has lost. */
  async #openEpochAfterLoss(): Promise<void> {
    const { barrier, replication } = this.#core;
    const identity = this.cluster()?.identity;
    if (identity === undefined || roleState(replication) !== 'active') return;
    const { epoch } = await barrier.openEpoch(identity.clusterId, async () => undefined);
    this.#log.write('warn', 'the storage lost WAL entries; this cluster begins a new epoch', {
      epoch: epoch.counter,
    });
  }

  // Views of the state. They change nothing.

  /** The state that clients see, and by which requests are admitted. */
  reportedState(): NodeState {
    const state = this.#state;
    if (state.kind === 'uninitialized' || state.kind === 'sealed') return state.kind;
    if (state.kind === 'retired') return 'standby';
    if (this.#core.barrier.sealed()) return state.kind === 'changing-role' ? state.before : 'sealed';
    return this.isServing() ? roleState(this.#core.replication) : this.#ha.idleState;
  }

  /**
   * Returns the state that follows from the cluster's DR role; on a stopped node, the last one. Undefined until a role has been
   * loaded.
   */
  knownRole(): RoleState | undefined {
    if (this.#hasRole()) return roleState(this.#core.replication);
    return this.#state.kind === 'unsealing' ? undefined : this.#lastRole;
  }

  /** Whether the DR role is loaded. One that is not reads as `disabled`. */
  #hasRole(): boolean {
    const { kind } = this.#state;
    return kind !== 'unsealing' && kind !== 'stopped' && kind !== 'sealing' && kind !== 'retired';
  }

  /** Whether this node serves requests for its cluster. A role change only delays requests. */
  isServing(): boolean {
    return 'since' in this.#state && !this.#ha.isSteppingDown();
  }

  /** Whether this is the active or a standby node. Undefined during every transition. */
  position(): 'active' | 'standby' | undefined {
    if (this.#state.kind === 'standby') return 'standby';
    return this.#state.kind === 'serving' && this.isServing() ? 'active' : undefined;
  }

  /**
   * Returns what this node may write: `all` on the active node of a cluster that writes its shared data, `own` on that of a
   * secondary or fenced cluster, and otherwise `none`.
   */
  writeAccess(): WriteAccess {
    if (this.#state.kind !== 'serving' || this.#ha.isSteppingDown()) return 'none';
    const { replication } = this.#core;
    const mode = replication.performance.mode();
    return roleState(replication) === 'active' && (mode === 'disabled' || mode === 'primary') ? 'all' : 'own';
  }

  /** Whether sealing has anything to stop. */
  isRunning(): boolean {
    return 'cluster' in this.#state;
  }

  /** Whether a closed barrier will be opened again without unseal keys. */
  isReopening(): boolean {
    return this.#state.kind === 'changing-role' || this.#state.kind === 'retired';
  }

  cluster(): ClusterInfo | undefined {
    return 'cluster' in this.#state ? this.#state.cluster : undefined;
  }

  activeSince(): number | undefined {
    return 'since' in this.#state ? this.#state.since : undefined;
  }

  sealReason(): string | undefined {
    return this.#state.kind === 'sealed' ? this.#state.reason : undefined;
  }

  activeRole(): ActiveRole | undefined {
    const state = this.#state;
    return state.kind === 'serving' && state.role.kind === 'active' ? state.role : undefined;
  }

  /** Returns the state for serving requests, on the active node or a performance standby node. */
  serving(): ServingScope | undefined {
    return this.activeRole()?.serving ?? this.standbyReads()?.scope();
  }

  standbyReads(): StandbyReads | undefined {
    return this.#state.kind === 'standby' ? this.#state.reads : undefined;
  }

  servesReads(): boolean {
    return this.standbyReads()?.isServing() === true;
  }

  /** For how many more ms this active node is certain that its cluster may serve. 0 on any other node. */
  servesForMs(): number {
    const { replication } = this.#core;
    const isActive = this.#state.kind === 'serving' && this.reportedState() === 'active';
    return isActive && replication.settled() === undefined ? servesForMs(replication.guard) : 0;
  }

  mounts(): Core['mounts'] {
    return this.serving()?.mounts ?? inactiveMounts(this.#core);
  }

  epochs(): ReturnType<Core['epochs']> {
    return this.serving()?.epochs() ?? this.#core.barrier.ledger.epochs();
  }
}

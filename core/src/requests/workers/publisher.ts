/**
 * Keeps shared memory up to date for the workers of a node: the change ring, which lists the keys that commits change, and the
 * grant, their time-limited permission to serve. A session is the period in which they use one root key and one set of node
 * settings (its facts).
 *
 * Invariants
 *   -   The grant ends no later than the leader lease and the write lease, and before a process pause would start a check for
 *       a newer epoch (R8). On a standby node it ends no later than the active node's permission to serve reads.
 *   R8  It is withdrawn in the step in which the ledger is frozen for a fence.
 *   -   A change of a keyring or of a role ends the session before the storage shows it. So does the first commit that leaves
 *       a performance secondary with partial data. A standby node ends it again when it has loaded another role.
 *   -   There is no grant while a write that a performance secondary has forwarded and acknowledged is missing here.
 */

import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import { needsWriter } from '../../base/refusal.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import type { DrMode } from '../../replication/control.ts';
import { ROLE_KEY as DR_ROLE_KEY } from '../../replication/dr/rows.ts';
import type { Key } from '../../storage/engine/engine.ts';
import type { WriterAccess } from '../../storage/ledger/writer-access.ts';
import type { Core } from '../kernel/core.ts';
import { hasLateWrites } from '../kernel/forwarding/freshness.ts';
import type { WriterNode } from '../serving/request-workers.ts';
import { LOADED_KEYS } from '../serving/serving-scope.ts';
import type { SessionFacts } from './calls.ts';
import type { ChangeRing, RingMark } from './change-ring.ts';
import type { SharedState } from './shared-state.ts';

export type SharedMemory = { readonly state: SharedState; readonly ring: ChangeRing };

/** A third of PROCESS_PAUSE_MS. */
export const GRANT_MS_MAX = 1000;
export const GRANT_RENEW_MS = 200;

/** False during the initial sync of a performance secondary, and while it resynchronizes. */
export function hasConsistentData({ replication: { performance } }: Core): boolean {
  return performance.mode() !== 'bootstrapping' && !performance.isPartial();
}

export class Publisher {
  readonly access: WriterAccess;
  readonly #node: WriterNode;
  readonly #memory: SharedMemory;
  readonly #granting: Scope = createScope();
  readonly #unwatch: readonly (() => void)[];
  /** Every key before this position is durable. Undefined while a commit from before the watch may be in progress. */
  #start: RingMark | undefined;
  /** Numbers of the last commit in the ring, and of the last that has changed the facts of a session. */
  #lastInRing = 0;
  #factsChangedIn = 0;
  /** The facts that the workers of this session were given. */
  #sessionFacts: { readonly rootKey: Bytes; readonly drMode: DrMode } | undefined;

  constructor(node: WriterNode, memory: SharedMemory) {
    const { barrier, env } = node.core;
    const { ledger } = barrier;
    this.#node = node;
    this.#memory = memory;
    this.access = ledger.writerAccess();
    this.#endSession();
    this.access.watch({
      writing: (sequence, key) => this.#writing(sequence, key),
      frozen: () => this.#withdraw(),
    });
    this.#unwatch = [
      ledger.onChange(() => this.publish()),
      ledger.onReplace(() => this.stopGranting()),
      // A session may have begun between the commit of a rotation and this moment, with the former key.
      barrier.onRootKey(() => this.#endSession()),
    ];
    barrier.countEncryptionsOf(() => memory.state.takeEncryptions());
    // This wait ends only when the ledger can no longer write. Its data may be stale then.
    ledger.advanced(Number.MAX_SAFE_INTEGER, this.#granting.signal).catch(() => this.stopGranting());
    const position = memory.ring.position();
    void this.access.settled().then(() => {
      if (this.#granting.signal.aborted) return;
      this.#start ??= { position, sequence: this.access.sequence() };
      this.renew();
    });
    new Jobs(env, 'core', this.#granting).every(GRANT_RENEW_MS, {
      name: 'renew the grant of the request workers',
      run: async () => this.renew(),
      failure: ['error', 'failed to renew the grant of the request workers'],
    });
  }

  /** Aborted by `stopGranting`. */
  get signal(): Signal {
    return this.#granting.signal;
  }

  /** Extends the grant, or withdraws it if the node may not serve now. */
  renew(): void {
    if (this.#start === undefined || this.#granting.signal.aborted) return;
    const { state } = this.#memory;
    const { env, replication } = this.#node.core;
    const { clock } = env;
    // The DR role is in no WAL entry, so a standby node on a shared storage sees no write of it.
    if (this.#sessionFacts !== undefined && this.#sessionFacts.drMode !== replication.drMode())
      this.#endSession();
    const [wall, monotonic] = [clock.now(), clock.monotonic()];
    const ms = this.#grantMs();
    this.publish();
    const steps = clock.stepBack?.()?.filter(({ until }) => until > clock.now()) ?? [];
    state.set('stepBackOffset', steps[0]?.offsetMs ?? 0);
    state.set('stepBackUntil', steps[0]?.until ?? 0);
    state.set('stepBackOffsetMax', Math.max(0, ...steps.map(({ offsetMs }) => offsetMs)));
    state.set('clockOffset', wall - monotonic);
    state.set('grantedUntilWall', wall + ms);
    state.set('grantedUntil', ms > 0 ? monotonic + ms : 0);
  }

  /** Stops granting permanently. The ring is kept up to date for the requests in flight. */
  stopGranting(): void {
    if (this.#granting.signal.aborted) return;
    void this.#granting.end();
    this.#endSession();
  }

  /** Call it after the last request of the workers. */
  close(): void {
    this.stopGranting();
    this.access.watch(undefined);
    for (const unwatch of this.#unwatch) unwatch();
    this.#node.core.barrier.countEncryptionsOf(undefined);
  }

  /**
   * Publishes the current state. The sequence number also advances over a commit that wrote nothing, of which no listener is
   * notified.
   */
  publish(): void {
    const { barrier, replication } = this.#node.core;
    const { state, ring } = this.#memory;
    const sequence = this.access.sequence();
    if (this.#start !== undefined && sequence >= this.#lastInRing)
      this.#start = { position: ring.position(), sequence };
    state.set('hasUnconfirmedKeys', replication.keys.isIdle ? 0 : 1);
    state.set('headIndex', barrier.ledger.head().index);
    // Set last, so that a worker that can use a new key also sees that the DR secondaries have not confirmed it (R34).
    ring.setDurable(sequence);
  }

  /**
   * Returns the root key and the settings with which a worker opens a session. Throws NeedsWriter unless that session is current
   * and granted.
   */
  factsOf(session: number): SessionFacts {
    const { core, standby } = this.#node;
    const { env, barrier, replication } = core;
    const { state } = this.#memory;
    const start = this.#start;
    if (start === undefined || session !== state.get('session') || !state.isGranted(env.clock)) needsWriter();
    this.#sessionFacts ??= { rootKey: inSharedMemory(barrier.rootKey()), drMode: replication.drMode() };
    return {
      ...this.#sessionFacts,
      node: standby === undefined ? 'active' : 'standby',
      start,
      trailsStorage: this.access.trailsStorage(),
      config: { ...core.config, capacity: core.config.workerCapacity, sanitized: {} },
      entryBytesMax: env.entryBytesMax,
      identity: core.identity(),
      head: barrier.ledger.head(),
      epochs: core.epochs(),
      guardsAll: replication.guard.guardsAll,
      isSemiSynchronous: replication.guard.isSemiSynchronous,
      performanceMode: replication.performance.mode(),
      setId: replication.performance.setId(),
      hasLeaderLease: core.ha.leaseLeftMs !== undefined,
    };
  }

  #writing(sequence: number, key: Key): void {
    const isPartial = sequence !== this.#lastInRing && !hasConsistentData(this.#node.core);
    if (isPartial || LOADED_KEYS.has(key) || key === DR_ROLE_KEY) {
      this.#factsChangedIn = sequence;
      this.#endSession();
    }
    this.#lastInRing = sequence;
    this.#memory.ring.append(sequence, key);
  }

  #grantMs(): number {
    const node = this.#node;
    const { barrier, ha } = node.core;
    if (this.access.sequence() < this.#factsChangedIn || barrier.ledger.frozen()) return 0;
    if (!hasConsistentData(node.core) || hasLateWrites(node.core) || ha.database.isUnreachable()) return 0;
    const leaseMs = node.standby === undefined ? ha.leaseLeftMs?.() : undefined;
    return Math.min(GRANT_MS_MAX, node.servesForMs(), leaseMs ?? GRANT_MS_MAX);
  }

  #withdraw(): void {
    this.#memory.state.set('grantedUntil', 0);
  }

  #endSession(): void {
    const { state } = this.#memory;
    this.#withdraw();
    state.set('session', state.get('session') + 1);
    if (this.#sessionFacts !== undefined) wipe(this.#sessionFacts.rootKey);
    this.#sessionFacts = undefined;
  }
}

/** Copies `secret` into shared memory, and wipes the original. */
function inSharedMemory(secret: Bytes): Bytes {
  const shared = new Uint8Array(new SharedArrayBuffer(secret.length));
  shared.set(secret);
  wipe(secret);
  return shared;
}

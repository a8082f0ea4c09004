/**
 * The storage of a member whose cluster was founded by 0.2.0, and keeps its data as rows in etcd. The replica is the new storage,
 * a copy of the data in the node's own store. The gate says whether all nodes are ready for the next step. The cluster converts
 * while it serves:
 *
 *   1. once every node runs this version, each copies the rows into its embedded store, and follows the WAL
 *   2. the active node stops its vault, and freezes the rows with one commit: they are sequence 0 of the commit log
 *   3. each node finishes its copy, commits it with one write to its root, and reopens its vault over the replica
 *   4. the active node deletes the rows (`cleanup.ts`)
 *
 * Until step 2 nothing that 0.2.0 reads has changed. A node that stops before its own commit begins its copy again.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env, Log, Signal } from '../../../base/env.ts';
import { FailureLog } from '../../../base/failure-log.ts';
import { withTracker } from '../../../base/jobs.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import type { FencingToken, RowEngine } from '../../../storage/engine/engine.ts';
import type { RowKeys } from '../../../storage/ledger/layout/rows.ts';
import type { StandbyLedger } from '../../../storage/ledger/standby-ledger.ts';
import type { ClusterNode } from '../../election/cluster-node.ts';
import { type ClusterStorage, sharedStorage } from '../../election/storage.ts';
import type { Leaser } from '../../lease/lease.ts';
import type { Replica } from '../../replica/replica.ts';
import { isSource } from '../../replica/retention.ts';
import type { EmbeddedStore } from '../embedded-store.ts';
import type { Member, OldRows, RaftHost } from '../host.ts';
import type { RequestPause } from '../request-pause.ts';
import { retryUntilSuccess } from '../retried.ts';
import { currentRows, freezeWrite } from './frozen-rows.ts';
import { type ConversionGate, conversionGateOf } from './gate.ts';
import { Preparation } from './preparation.ts';
import { withReads } from './with-reads.ts';

export type UpgradeDeps = {
  readonly env: Env;
  readonly host: RaftHost;
  readonly store: EmbeddedStore;
  readonly member: Member;
  readonly rows: OldRows;
  readonly pause: RequestPause;
  /** Starts the replica, once the store is a member's. */
  startReplica(): Promise<Replica>;
};

/** How long a ready majority waits for the other nodes, ms. */
const PATIENCE_MS = 30_000;
const GATE_MS = 1000;
const FOLLOW_MS = 250;
const POLL_MS = 20;
/** Maximum pause of requests, ms. After that they are routed as on any standby node. */
const PAUSE_MS_MAX = 10_000;
/** Pause between attempts to freeze, ms. Each attempt pauses requests. */
const FREEZE_RETRY_MS = 15_000;

const CONVERTING = 'the Raft storage is being converted';

export class Upgrade implements ClusterStorage {
  /** Adds this node's readiness to its heartbeats. */
  readonly leaser: Leaser;
  readonly #deps: UpgradeDeps;
  readonly #signal: Signal;
  readonly #log: Log;
  readonly #preparation: Preparation;
  readonly #overRows: ClusterStorage;
  /** The storage that opened the current ledger. */
  #storage: ClusterStorage;
  #gate: ConversionGate = { kind: 'closed', reason: 'the state of the other nodes is unknown' };
  /** When the gate reached its current kind, and when this node may next try to freeze, on the monotonic clock. */
  #gateSince = 0;
  #freezeAt = 0;
  #wantsFreeze = false;
  /** Present once the rows are known to be frozen. */
  #replica: Promise<Replica> | undefined;

  constructor(deps: UpgradeDeps, signal: Signal) {
    const {
      env,
      member: { leaser },
      rows,
    } = deps;
    this.#deps = deps;
    this.#signal = signal;
    this.#log = env.log.named('raft');
    this.#preparation = new Preparation({ ...deps, source: rows.engine }, signal);
    this.#overRows = sharedStorage(this.#untilFrozen(rows.engine), env);
    this.#storage = this.#overRows;
    this.leaser = {
      acquire: (info) => leaser.acquire(info),
      holder: () => leaser.holder(),
      members: () => leaser.members(),
      lastRenewal: () => leaser.lastRenewal?.(),
      watch: (listener) => leaser.watch?.(listener),
      echo: (info) =>
        leaser.echo(this.#isConverted() ? info : { ...info, conversion: this.#preparation.report }),
    };
  }

  /** The progress of the conversion, for operators. Undefined once this node is converted. */
  status(): string | undefined {
    if (this.#isConverted()) return undefined;
    if (this.#replica !== undefined || this.#gate.kind === 'open') return CONVERTING;
    return `the Raft storage still has the format of 0.2.0: ${this.#gate.reason}`;
  }

  async openLedger(signal: Signal, previous?: StandbyLedger): Promise<StandbyLedger> {
    if (this.#wantsFreeze) await orAborted(this.#freeze(), signal);
    // Without a quorum, try the rows. Frozen rows do not open, and accept no commit.
    await orAborted(
      this.#noticeFreeze().catch(() => undefined),
      signal,
    );
    const storage = this.#replica === undefined ? this.#overRows : await orAborted(this.#replica, signal);
    const ledger = await storage.openLedger(signal, previous);
    this.#storage = storage;
    return ledger;
  }

  acquire(): Promise<FencingToken> {
    return this.#storage.acquire();
  }

  retreat(): void {
    this.#storage.retreat();
  }

  followsByItself(): boolean {
    return this.#isConverted();
  }

  whyNotLead(): string | undefined {
    if (this.#isConverted()) return this.#storage.whyNotLead();
    if (this.#replica !== undefined) return CONVERTING;
    const { state, detail } = this.#preparation.report;
    return state === 'damaged' && this.#gate.kind === 'majority' && this.#gate.hasLeader ? detail : undefined;
  }

  /** Resolves when `node` runs over the replica. */
  async run(node: ClusterNode): Promise<void> {
    const waiting = new FailureLog(this.#deps.env.clock, this.#deps.env.log.named('raft'));
    await Promise.all([
      this.#repeat('review the Raft conversion', GATE_MS, () => this.#review(node, waiting)),
      this.#repeat('prepare the Raft conversion', FOLLOW_MS, async () =>
        this.#gate.kind === 'closed' ? undefined : this.#preparation.advance(),
      ),
      this.#repeat('await the Raft conversion', FOLLOW_MS, () => this.#noticeFreeze()).then(() =>
        this.#switchOver(node),
      ),
    ]);
  }

  /** Call it after the signal was aborted and the member was closed. */
  async close(): Promise<void> {
    await this.#replica?.catch(() => undefined);
    await this.#preparation.close();
  }

  #isConverted(): boolean {
    return this.#storage !== this.#overRows;
  }

  /** Repeats `work` until the rows are frozen. The node reports a missing quorum elsewhere. */
  async #repeat(name: string, ms: number, work: () => Promise<void>): Promise<void> {
    const { env } = this.#deps;
    const problem = new FailureLog(env.clock, env.log.named('raft'));
    await withTracker(env, name, this.#signal, async (track) => {
      while (this.#replica === undefined) {
        await orAborted(
          track(work).catch((error: unknown) =>
            problem.failed('debug', 'a step of the conversion failed; retrying', error),
          ),
          this.#signal,
        );
        if (this.#replica === undefined) await env.timers.sleep(ms, this.#signal);
      }
    });
  }

  async #review(node: ClusterNode, waiting: FailureLog): Promise<void> {
    const { env, member } = this.#deps;
    const gate = conversionGateOf(
      await member.cluster.servers(),
      await member.leaser.members(),
      member.multiplier,
    );
    const now = env.clock.monotonic();
    if (gate.kind !== this.#gate.kind) this.#gateSince = now;
    this.#gate = gate;
    if (this.#replica !== undefined || node.forwardedBy?.() === undefined) return;
    if (gate.kind !== 'open') {
      const isLate = now - this.#gateSince >= PATIENCE_MS * member.multiplier;
      // Without the row counts, which would make each reason a new one.
      waiting.failed(
        isLate ? 'warn' : 'info',
        'the conversion of the Raft storage is waiting',
        gate.reason.replaceAll(/ \(\d+ rows so far\)/g, ''),
      );
      if (gate.kind !== 'majority' || !isLate) return;
    }
    if (this.#preparation.report.state !== 'ready' || now < this.#freezeAt) return;
    if (node.core.replication.workflows.isRunning()) return;
    this.#freezeAt = now + FREEZE_RETRY_MS * member.multiplier;
    await this.#paused(async () => {
      this.#wantsFreeze = true;
      await orAborted(node.reopen(), this.#signal);
    });
  }

  /** Freezes the rows. After a failure, the stored row shows whether they are frozen. */
  async #freeze(): Promise<void> {
    const {
      env,
      rows: { engine },
    } = this.#deps;
    this.#wantsFreeze = false;
    try {
      const fence = await engine.acquire();
      const { keys } = await currentRows(env, engine);
      await this.#preparation.confirm(keys);
      await engine.commit([freezeWrite(env, keys)], fence, 'urgent');
    } catch (error) {
      this.#log.write('warn', 'could not convert the Raft storage; retrying', { reason: messageOf(error) });
    } finally {
      engine.retreat?.();
    }
  }

  async #noticeFreeze(): Promise<void> {
    if (this.#replica !== undefined) return;
    const { keys, isFrozen } = await currentRows(this.#deps.env, this.#deps.rows.engine);
    if (!isFrozen || this.#signal.aborted) return;
    this.#replica ??= this.#convert(keys);
    // The failure is reported to whoever awaits the replica.
    this.#replica.catch(() => undefined);
  }

  async #convert(keys: RowKeys): Promise<Replica> {
    const { env, rows, store, member, startReplica } = this.#deps;
    const generation = await retryUntilSuccess(
      env,
      'finish the Raft conversion',
      'could not finish the conversion of the Raft storage; retrying',
      this.#signal,
      async () => {
        await rows.raise();
        return this.#preparation.finish(keys, () => member.peers.list().some(isSource));
      },
    );
    await store.keepData(generation);
    this.#log.write('info', 'the Raft storage is converted to format 4; earlier versions cannot open it', {
      needs_copy: generation === undefined,
    });
    return startReplica();
  }

  /** Switches the node from the rows to the replica. A standby node that needs a copy first keeps forwarding requests meanwhile. */
  #switchOver(node: ClusterNode): Promise<void> {
    return this.#paused(async () => {
      const replica = this.#replica && (await orAborted(this.#replica, this.#signal));
      while (!this.#isConverted()) {
        if ((replica?.status()?.state ?? 'incomplete') !== 'incomplete')
          await orAborted(node.reopen(), this.#signal);
        else await this.#deps.env.timers.sleep(POLL_MS, this.#signal);
      }
    });
  }

  async #paused(work: () => Promise<void>): Promise<void> {
    const { env, pause, member } = this.#deps;
    const resume = pause.begin();
    const limit = createScope(this.#signal);
    void env.timers.sleep(PAUSE_MS_MAX * member.multiplier, limit.signal).then(resume, resume);
    await work().finally(() => limit.end());
  }

  /** Wraps the engine so that a vault over the frozen rows does not mistake their deletion for a deletion of its data. */
  #untilFrozen(engine: RowEngine): RowEngine {
    const checked = <T>(result: T): T => {
      if (this.#replica !== undefined) throw new Fault(CONVERTING);
      return result;
    };
    const latest = engine.latest?.bind(engine);
    const guarded = withReads(engine, {
      get: (key) => engine.get(key).then(checked),
      range: (range) => engine.range(range).then(checked),
      ...(latest && { latest: (keys) => latest(keys).then(checked) }),
    });
    // Once the copies have begun, their files may hold what a purge removes from the rows.
    return {
      ...guarded,
      compact: async () => (await engine.compact?.()) === true && !this.#preparation.hasBegun,
    };
  }
}

/**
 * Keeps etcd's database within its quota: compaction, defragmentation of one member at a time, and the NOSPACE alarm. Above the
 * quota etcd accepts no write at all, not even for the leader lease, so the engine refuses ordinary writes well before. A commit
 * log is bounded by its writer, and only needs what was trimmed to be freed. An idle cluster is not written to.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { ALARMS, type EtcdStatus, revisionOf } from './api.ts';
import type { EtcdClient } from './client.ts';
import type { EtcdEngine } from './engine.ts';
import type { Endpoint } from './link.ts';
import { EtcdProblem } from './problem.ts';

const MIB = 1024 * 1024;
const MEASURE_MS = 1000;
/** Measurement interval for an idle commit log, ms. */
const IDLE_MEASURE_MS = 10_000;
/** Fractions of the quota: where ordinary writes stop, and above which history is compacted as soon as possible. */
const WRITABLE_FRACTION = 0.8;
const COMPACT_FRACTION = 0.75;
/** Fractions of the quota, which counts free pages too: where a file is defragmented, and where it is about to raise the alarm. */
const DEFRAGMENT_FRACTION = 0.9;
const NEAR_ALARM_FRACTION = 0.95;
/** The pause after a compaction is at least `ms`, and `factor` times its duration: each scans the whole database. */
const COMPACTION_PAUSES = {
  routine: { ms: 5 * 60_000, factor: 30 },
  trimmed: { ms: 30_000, factor: 10 },
  soon: { ms: 3000, factor: 3 },
  alarmed: { ms: 3000, factor: 0 },
} as const;
/** Growth that is worth an earlier compaction, and free space that is worth a defragmentation, bytes. */
const WORTHWHILE_BYTES = 64 * MIB;
/** A smaller commit log has too little to free for a compaction after each occasional write. */
const SMALL_LOG_BYTES = 4 * MIB;
/** A commit log under load reuses its free pages. A member is paused for defragmentation only when this many bytes are free. */
const BUSY_LOG_FREE_BYTES = 1024 * MIB;
/** A database of this size is defragmented within the leader lease, so that no other member has to serve meanwhile. */
const QUICK_BYTES = 32 * MIB;
/** Pause after a failure, ms. */
const RETRY_MS = 10_000;
/** Between two warnings that the size is unknown, ms. */
const WARN_MS = 3_600_000;

export type MaintenanceOptions = {
  /** Absent where etcd keeps only a commit log. */
  readonly engine?: Pick<EtcdEngine, 'limitGrowth' | 'isWriter'> | undefined;
  readonly env: Pick<Env, 'log' | 'metrics'>;
  /** The members' `--quota-backend-bytes`. Otherwise it is known only from etcd 3.6, which reports it. */
  readonly quotaBytes?: number | undefined;
  /** Only measures, because the cluster is maintained externally. */
  readonly readOnly?: boolean;
  /**
   * Decides which node does the work if none has a local member. Otherwise the node with etcd's leader does it, even while
   * sealed.
   */
  readonly isActive?: () => boolean;
  /** Whether the disk of a member has space for a second copy of its data. */
  readonly hasDiskSpace?: (endpoint: string, bytes: number) => boolean;
  /** Whether a purge is defragmenting the members in its own order. */
  readonly isErasing?: () => boolean;
  /** Called with the local member's status in each round, and with undefined if there is none or on close. */
  readonly onLocalStatus?: (status: EtcdStatus | undefined) => void;
};

type MemberStatus = EtcdStatus & { readonly endpoint: string; readonly local: boolean };

type ClusterStatus = {
  /** The members that responded. */
  readonly members: readonly MemberStatus[];
  readonly allAnswered: boolean;
  /** Bytes in use on the fullest member. */
  readonly inUse: number;
  readonly size: number;
  /** Infinite if it is unknown. */
  readonly quota: number;
  readonly revision: number;
  readonly alarmed: boolean;
  readonly isCorrupt: boolean;
};

/** The last compaction. `inUse` is the lowest usage measured since. */
type Compaction = { readonly at: number; readonly tookMs: number; readonly revision: number; inUse: number };

export type Maintenance = { close(): void };

/** Starts the background job that measures and maintains the cluster. */
export function startMaintenance(client: EtcdClient, options: MaintenanceOptions): Maintenance {
  return new Maintainer(client, options);
}

/** Whether the cluster keeps serving while `member` is defragmented. The member still votes, but serves no client. */
export function mayPause(member: EtcdStatus, members: readonly EtcdStatus[]): boolean {
  const isCovered = members.some(
    (other) => other.header?.memberId !== member.header?.memberId && !other.isLearner,
  );
  return isCovered || member.dbSizeInUse < QUICK_BYTES;
}

class Maintainer {
  readonly #client: EtcdClient;
  readonly #options: MaintenanceOptions;
  readonly #closed = new AbortController();
  #stopTimer: () => void;
  /** Whether a task is running. Only one runs at a time, while measuring continues. */
  #busy = false;
  #notBefore = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;
  #previous: ClusterStatus | undefined;
  /** The members that were defragmented since the last compaction. */
  readonly #defragmented = new Set<string>();
  #compacted: Compaction;

  constructor(client: EtcdClient, options: MaintenanceOptions) {
    this.#client = client;
    this.#options = options;
    this.#compacted = { at: client.time.now(), tookMs: 0, revision: 0, inUse: 0 };
    this.#stopTimer = client.time.after(0, () => void this.#round());
  }

  close(): void {
    this.#closed.abort();
    this.#stopTimer();
    this.#options.onLocalStatus?.(undefined);
  }

  async #round(): Promise<void> {
    const cluster = await this.#measureCluster();
    if (this.#closed.signal.aborted) return;
    const pauseMs = cluster !== undefined && this.#isIdle(cluster) ? IDLE_MEASURE_MS : MEASURE_MS;
    this.#stopTimer = this.#client.time.after(pauseMs, () => void this.#round());
    this.#options.onLocalStatus?.(cluster?.members.find(({ local }) => local));
    if (cluster === undefined) return;
    this.#publish(cluster);
    this.#compacted.inUse = Math.min(this.#compacted.inUse, cluster.inUse);
    const task = this.#isFree() ? this.#choose(cluster) : undefined;
    this.#previous = cluster;
    if (task === undefined) return;
    this.#busy = true;
    await task().catch((error: unknown) => {
      this.#notBefore = this.#client.time.now() + RETRY_MS;
      if (this.#closed.signal.aborted) return;
      this.#options.env.log.write('warn', 'etcd maintenance failed; retrying', { reason: messageOf(error) });
    });
    this.#busy = false;
  }

  get #keepsLog(): boolean {
    return this.#options.engine === undefined;
  }

  #isIdle({ revision, alarmed }: ClusterStatus): boolean {
    return this.#keepsLog && !alarmed && revision === this.#previous?.revision;
  }

  #isFree(): boolean {
    return this.#options.readOnly !== true && !this.#busy && this.#client.time.now() >= this.#notBefore;
  }

  /** Measures the members. Returns undefined if none responds. */
  async #measureCluster(): Promise<ClusterStatus | undefined> {
    const { endpoints } = this.#client;
    const members = await this.#measure(endpoints.filter(({ local }) => local === true));
    // A node that neither writes nor maintains needs only its own member's sizes, for the metrics.
    if (members.length === 0 || members.some(isLocalLeader) || this.#options.engine?.isWriter)
      members.push(...(await this.#measure(endpoints.filter(({ local }) => local !== true))));
    if (members.length === 0) return undefined;
    const reported = members.map(({ dbSizeQuota }) => dbSizeQuota).filter((quota) => quota > 0);
    return {
      members,
      allAnswered: members.length === endpoints.length,
      inUse: Math.max(...members.map(({ dbSizeInUse }) => dbSizeInUse)),
      size: Math.max(...members.map(({ dbSize }) => dbSize)),
      quota: Math.min(this.#options.quotaBytes ?? Number.POSITIVE_INFINITY, ...reported),
      // A member that is cut off from the others must not hold compaction up.
      revision: Math.max(...members.map(revisionOf)),
      alarmed: members.some(({ errors }) => errors.some((error) => error.includes('NOSPACE'))),
      isCorrupt: members.some(({ errors }) => errors.some((error) => error.includes('CORRUPT'))),
    };
  }

  async #measure(endpoints: readonly Endpoint[]): Promise<MemberStatus[]> {
    const callOptions = { timeoutMs: MEASURE_MS, signal: this.#closed.signal };
    const results = await Promise.allSettled(
      endpoints.map(async ({ name, local = false }) => ({
        ...(await this.#client.status(name, callOptions)),
        ...{ endpoint: name, local },
      })),
    );
    for (const result of results) if (result.status === 'rejected') this.#warnIfRefused(result.reason);
    return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  }

  #warnIfRefused(error: unknown): void {
    const now = this.#client.time.now();
    if (!(error instanceof EtcdProblem && error.kind === 'refused') || now - this.#warnedAt < WARN_MS) return;
    this.#warnedAt = now;
    this.#options.env.log.write(
      'warn',
      'cannot measure the size of an etcd member, so the size limit does not protect it. etcd 3.5.28 to 3.5.31 and 3.6.0 to 3.6.11 report it only to the root role: upgrade etcd, or grant that role',
      { reason: error.message },
    );
  }

  #publish({ inUse, size, quota, alarmed, isCorrupt }: ClusterStatus): void {
    const { engine, env } = this.#options;
    env.metrics.gauge('vault.etcd.size_bytes', size);
    env.metrics.gauge('vault.etcd.used_bytes', inUse);
    env.metrics.gauge('vault.etcd.nospace_alarm', alarmed ? 1 : 0);
    env.metrics.gauge('vault.etcd.corrupt_alarm', isCorrupt ? 1 : 0);
    if (!Number.isFinite(quota)) return;
    const limit = this.#keepsLog ? quota : Math.floor(quota * WRITABLE_FRACTION);
    env.metrics.gauge('vault.etcd.limit_bytes', limit);
    // Only a defragmentation shrinks the file, so its size stops writes only where one will follow.
    const fileHeadroom = this.#options.readOnly === true ? quota : quota * NEAR_ALARM_FRACTION - size;
    engine?.limitGrowth(
      Math.min(limit - inUse, fileHeadroom),
      `the database has reached its size limit of ${Math.round(limit / MIB)} MiB`,
    );
  }

  #choose(cluster: ClusterStatus): (() => Promise<void>) | undefined {
    const hasLocal = this.#client.endpoints.some(({ local }) => local === true);
    if (hasLocal && !cluster.members.some(isLocalLeader)) return undefined;
    // Use the previous round's revision, so that reads in progress keep theirs.
    const revision = this.#previous?.revision ?? 0;
    const compact = this.#wantsCompaction(cluster, revision)
      ? () => this.#compact(revision, cluster)
      : undefined;
    // Any node may compact. Under the alarm none is active.
    if (!hasLocal && !cluster.alarmed && this.#options.isActive?.() !== true) return compact;
    const fragmented = cluster.members.find((member) => this.#wantsDefragmentation(cluster, member));
    if (fragmented !== undefined) return () => this.#defragment(fragmented, cluster);
    if (compact !== undefined) return compact;
    const hasSpace =
      cluster.size < cluster.quota * NEAR_ALARM_FRACTION && this.#compacted.revision >= cluster.revision;
    return cluster.alarmed && hasSpace ? () => this.#disarm() : undefined;
  }

  #wantsCompaction({ inUse, quota, alarmed }: ClusterStatus, revision: number): boolean {
    const last = this.#compacted;
    const headroom = quota * WRITABLE_FRACTION - last.inUse;
    const hasGrown = inUse - last.inUse > Math.min(Math.max(WORTHWHILE_BYTES, last.inUse / 2), headroom / 2);
    const isDue = hasGrown || inUse > quota * COMPACT_FRACTION;
    const usual = this.#keepsLog && inUse > SMALL_LOG_BYTES ? 'trimmed' : 'routine';
    const { ms, factor } = COMPACTION_PAUSES[alarmed ? 'alarmed' : isDue ? 'soon' : usual];
    return revision > last.revision && this.#client.time.now() - last.at > Math.max(ms, factor * last.tookMs);
  }

  /**
   * Whether `member` should be defragmented. etcd reuses free pages, so this is needed only to return disk space, and because the
   * quota counts them.
   */
  #wantsDefragmentation(
    { members, allAnswered, quota, alarmed, revision }: ClusterStatus,
    member: MemberStatus,
  ): boolean {
    const { dbSize, dbSizeInUse, endpoint } = member;
    // A learner refuses it, and would be chosen again ahead of all other work.
    if (member.isLearner) return false;
    if (this.#options.hasDiskSpace?.(endpoint, dbSizeInUse) === false) return false;
    const free = dbSize - dbSizeInUse;
    // What a compaction freed counts as in use until later writes, and under the alarm there are none.
    if (alarmed && this.#compacted.revision >= revision && !this.#defragmented.has(endpoint)) return true;
    if (alarmed || dbSize > quota * DEFRAGMENT_FRACTION) return free > dbSize / 10;
    if (this.#options.isErasing?.()) return false;
    if (this.#keepsLog && revision !== this.#previous?.revision && free < BUSY_LOG_FREE_BYTES) return false;
    const isWorthwhile = free > Math.max(dbSizeInUse, Math.min(WORTHWHILE_BYTES, quota / 4));
    return isWorthwhile && allAnswered && mayPause(member, members);
  }

  async #compact(revision: number, { inUse }: ClusterStatus): Promise<void> {
    const begun = this.#client.time.now();
    await this.#client.compact(revision, { signal: this.#closed.signal });
    const now = this.#client.time.now();
    this.#compacted = { at: now, tookMs: now - begun, revision, inUse };
    this.#defragmented.clear();
    this.#options.env.metrics.increment('vault.etcd.compactions');
  }

  async #defragment(
    { endpoint, dbSize, dbSizeInUse }: MemberStatus,
    { alarmed }: ClusterStatus,
  ): Promise<void> {
    const { log, metrics } = this.#options.env;
    const options = { signal: this.#closed.signal };
    const { revision } = this.#compacted;
    // The member may still be compacting. Under the alarm, what it frees afterwards would never show in its status.
    if (alarmed && revision > 0) await this.#client.compactAt(endpoint, revision, options);
    log.write('info', 'defragmenting an etcd member', { member: endpoint, bytes: dbSize, used: dbSizeInUse });
    await this.#client.defragment(endpoint, options);
    this.#defragmented.add(endpoint);
    metrics.increment('vault.etcd.defragmentations');
    // The next task waits for a measurement that began after this one finished.
    this.#notBefore = this.#client.time.now() + 2 * MEASURE_MS;
  }

  async #disarm(): Promise<void> {
    const options = { signal: this.#closed.signal };
    for (const alarm of await this.#client.alarms(options)) {
      if (alarm.alarm === ALARMS.noSpace) await this.#client.disarm(alarm, options);
    }
    this.#options.env.log.write('info', "cleared etcd's NOSPACE alarm");
  }
}

function isLocalLeader({ local, leader, header }: MemberStatus): boolean {
  return local && leader === header?.memberId;
}

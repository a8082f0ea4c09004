/**
 * Keeps etcd's database within its quota: compaction, defragmentation of one member at a time, and the NOSPACE alarm. Above the
 * quota etcd takes no write at all, not even for the leader lease, so the engine refuses ordinary writes well before.
 * A commit log is bounded by its writer, and only needs what was trimmed to be freed. An idle cluster is not written to.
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
/** Between two measurements of a commit log that stands still, ms. */
const IDLE_MEASURE_MS = 10_000;
/** Parts of the quota: where ordinary writes stop, and from where history is given up as soon as possible. */
const WRITABLE_PART = 0.8;
const PRESSING_PART = 0.75;
/** The quota counts free pages too. Parts of it: where a file is defragmented, and where it is about to raise the alarm. */
const CROWDED_PART = 0.9;
const ALARMING_PART = 0.95;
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
/** A commit log under load reuses its free pages. Only so many bytes of them are worth the pause of a member. */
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
  /** Only measures: the cluster is someone else's to maintain. */
  readonly readOnly?: boolean;
  /** Decides which node does the work if none has a local member. Otherwise that with etcd's leader does, sealed or not. */
  readonly isActive?: () => boolean;
  /** Whether the disk of a member has room for a second copy of its data. */
  readonly hasDiskRoom?: (endpoint: string, bytes: number) => boolean;
  /** Whether a purge is defragmenting the members in its own order. */
  readonly isErasing?: () => boolean;
  /** Told the status of the local member in each round; undefined if there is none, and at the end. */
  readonly onLocalStatus?: (status: EtcdStatus | undefined) => void;
};

type Measured = EtcdStatus & { readonly endpoint: string; readonly local: boolean };

type Survey = {
  /** Those that answered. */
  readonly members: readonly Measured[];
  readonly allAnswered: boolean;
  /** Of the fullest member, bytes. */
  readonly inUse: number;
  readonly size: number;
  /** Infinite if it is unknown. */
  readonly quota: number;
  readonly revision: number;
  readonly alarmed: boolean;
  readonly isCorrupt: boolean;
};

/** `inUse` is the least that was measured since. */
type Compaction = { readonly at: number; readonly tookMs: number; readonly revision: number; inUse: number };

export type Maintenance = { close(): void };

export function startMaintenance(client: EtcdClient, options: MaintenanceOptions): Maintenance {
  return new Maintainer(client, options);
}

/** Whether the cluster serves through the defragmentation of `member`, which goes on voting but answers no client. */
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
  /** One task runs at a time, while measuring goes on. */
  #busy = false;
  #notBefore = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;
  #previous: Survey | undefined;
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
    const survey = await this.#survey();
    if (this.#closed.signal.aborted) return;
    const pauseMs = survey !== undefined && this.#isIdle(survey) ? IDLE_MEASURE_MS : MEASURE_MS;
    this.#stopTimer = this.#client.time.after(pauseMs, () => void this.#round());
    this.#options.onLocalStatus?.(survey?.members.find(({ local }) => local));
    if (survey === undefined) return;
    this.#publish(survey);
    this.#compacted.inUse = Math.min(this.#compacted.inUse, survey.inUse);
    const task = this.#isFree() ? this.#choose(survey) : undefined;
    this.#previous = survey;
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

  #isIdle({ revision, alarmed }: Survey): boolean {
    return this.#keepsLog && !alarmed && revision === this.#previous?.revision;
  }

  #isFree(): boolean {
    return this.#options.readOnly !== true && !this.#busy && this.#client.time.now() >= this.#notBefore;
  }

  /** Undefined if no member answers. */
  async #survey(): Promise<Survey | undefined> {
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

  async #measure(endpoints: readonly Endpoint[]): Promise<Measured[]> {
    const asking = { timeoutMs: MEASURE_MS, signal: this.#closed.signal };
    const answers = await Promise.allSettled(
      endpoints.map(async ({ name, local = false }) => ({
        ...(await this.#client.status(name, asking)),
        ...{ endpoint: name, local },
      })),
    );
    for (const answer of answers) if (answer.status === 'rejected') this.#warnIfRefused(answer.reason);
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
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

  #publish({ inUse, size, quota, alarmed, isCorrupt }: Survey): void {
    const { engine, env } = this.#options;
    env.metrics.gauge('vault.etcd.size_bytes', size);
    env.metrics.gauge('vault.etcd.used_bytes', inUse);
    env.metrics.gauge('vault.etcd.nospace_alarm', alarmed ? 1 : 0);
    env.metrics.gauge('vault.etcd.corrupt_alarm', isCorrupt ? 1 : 0);
    if (!Number.isFinite(quota)) return;
    const limit = this.#keepsLog ? quota : Math.floor(quota * WRITABLE_PART);
    env.metrics.gauge('vault.etcd.limit_bytes', limit);
    // Only a defragmentation shrinks the file, so its size stops writes only where one will follow.
    const fileRoom = this.#options.readOnly === true ? quota : quota * ALARMING_PART - size;
    engine?.limitGrowth(
      Math.min(limit - inUse, fileRoom),
      `the database has reached its size limit of ${Math.round(limit / MIB)} MiB`,
    );
  }

  #choose(survey: Survey): (() => Promise<void>) | undefined {
    const hasLocal = this.#client.endpoints.some(({ local }) => local === true);
    if (hasLocal && !survey.members.some(isLocalLeader)) return undefined;
    // A second late, so that reads under way keep their revision.
    const revision = this.#previous?.revision ?? 0;
    const compact = this.#wantsCompaction(survey, revision)
      ? () => this.#compact(revision, survey)
      : undefined;
    // Any node may compact. Under the alarm none is active.
    if (!hasLocal && !survey.alarmed && this.#options.isActive?.() !== true) return compact;
    const fragmented = survey.members.find((member) => this.#wantsDefragmentation(survey, member));
    if (fragmented !== undefined) return () => this.#defragment(fragmented, survey);
    if (compact !== undefined) return compact;
    const hasRoom = survey.size < survey.quota * ALARMING_PART && this.#compacted.revision >= survey.revision;
    return survey.alarmed && hasRoom ? () => this.#disarm() : undefined;
  }

  #wantsCompaction({ inUse, quota, alarmed }: Survey, revision: number): boolean {
    const last = this.#compacted;
    const room = quota * WRITABLE_PART - last.inUse;
    const hasGrown = inUse - last.inUse > Math.min(Math.max(WORTHWHILE_BYTES, last.inUse / 2), room / 2);
    const isDue = hasGrown || inUse > quota * PRESSING_PART;
    const usual = this.#keepsLog && inUse > SMALL_LOG_BYTES ? 'trimmed' : 'routine';
    const { ms, factor } = COMPACTION_PAUSES[alarmed ? 'alarmed' : isDue ? 'soon' : usual];
    return revision > last.revision && this.#client.time.now() - last.at > Math.max(ms, factor * last.tookMs);
  }

  /** etcd reuses free pages, so this is needed only to return disk space, and because the quota counts them. */
  #wantsDefragmentation(
    { members, allAnswered, quota, alarmed, revision }: Survey,
    member: Measured,
  ): boolean {
    const { dbSize, dbSizeInUse, endpoint } = member;
    // A learner refuses it, and would be chosen again ahead of all other work.
    if (member.isLearner) return false;
    if (this.#options.hasDiskRoom?.(endpoint, dbSizeInUse) === false) return false;
    const free = dbSize - dbSizeInUse;
    // What a compaction freed counts as in use until later writes, and under the alarm there are none.
    if (alarmed && this.#compacted.revision >= revision && !this.#defragmented.has(endpoint)) return true;
    if (alarmed || dbSize > quota * CROWDED_PART) return free > dbSize / 10;
    if (this.#options.isErasing?.()) return false;
    if (this.#keepsLog && revision !== this.#previous?.revision && free < BUSY_LOG_FREE_BYTES) return false;
    const isWorthwhile = free > Math.max(dbSizeInUse, Math.min(WORTHWHILE_BYTES, quota / 4));
    return isWorthwhile && allAnswered && mayPause(member, members);
  }

  async #compact(revision: number, { inUse }: Survey): Promise<void> {
    const begun = this.#client.time.now();
    await this.#client.compact(revision, { signal: this.#closed.signal });
    const now = this.#client.time.now();
    this.#compacted = { at: now, tookMs: now - begun, revision, inUse };
    this.#defragmented.clear();
    this.#options.env.metrics.increment('vault.etcd.compactions');
  }

  async #defragment({ endpoint, dbSize, dbSizeInUse }: Measured, { alarmed }: Survey): Promise<void> {
    const { log, metrics } = this.#options.env;
    const options = { signal: this.#closed.signal };
    const { revision } = this.#compacted;
    // The member may still be compacting. Under the alarm, what it frees afterwards would never show in its status.
    if (alarmed && revision > 0) await this.#client.compactAt(endpoint, revision, options);
    log.write('info', 'defragmenting an etcd member', { member: endpoint, bytes: dbSize, used: dbSizeInUse });
    await this.#client.defragment(endpoint, options);
    this.#defragmented.add(endpoint);
    metrics.increment('vault.etcd.defragmentations');
    // The next one waits for a survey that began after this one.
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

function isLocalLeader({ local, leader, header }: Measured): boolean {
  return local && leader === header?.memberId;
}

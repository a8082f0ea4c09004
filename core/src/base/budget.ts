/**
 * The time that a node gives to background work (docs/decisions/0130-background-work.md).
 *
 * Invariants
 *   -   Under full client load, all throttled work together gets BACKGROUND_SHARE_MAX of the time, or the largest share among it
 *       if that is more. Only guaranteed shares come on top.
 *   -   Work pays after each step, and holds no lock or permit. So work that hangs blocks no other.
 *   -   No pause exceeds PAUSE_MS_MAX, so no work starves.
 */
import type { Clock, Env, Signal, Timers } from './env.ts';
import { type Pace, paceOf } from './pace.ts';

export const BACKGROUND_SHARE_MAX = 0.2;
/** A request counts for its duration, within these bounds. So 500 requests a second are always full load. */
const REQUEST_MS_MIN = 2;
const REQUEST_MS_MAX = 100;
/** The time constant of the load average. */
const LOAD_WINDOW_MS = 500;
/** Request workers report in bursts. The average may exceed full load by enough to bridge the gaps. */
const OVERLOAD_MAX = 3;
/** Health probes and status polls stay below this load. */
const IDLE_LOAD = 0.05;
/** Shorter pauses are added up. */
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 1000;
/** Work that takes no step for this long after its pause counts as finished or hung, and its share goes to other work. */
const CLAIM_MS = 500;
/** The write rate is measured over at least this time, which is longer than a slow sync of the disk. */
const WRITES_WINDOW_MS = 100;

/** The largest fraction of the time that some work takes under full load, and on an idle node (by default all of it). */
export type TimeShare = {
  readonly busy: number;
  readonly idle?: number;
  /** For work within a client's request, which has a timeout. Its share is never scaled down. */
  readonly isGuaranteed?: true;
  /**
   * For work that is throttled by the write load (`WriteLoad`): how much the load of all client requests counts too, from 0 to 1
   * (the default).
   */
  readonly readWeight?: number;
  /** Up to this much time spent waiting is saved up against later pauses. */
  readonly creditMs?: number;
  /** Under load, each step is followed by at least this pause, so that no client waits behind two. */
  readonly gapMs?: number;
};

/** The time share of each kind of background work. `backlog` is the deletion of expired entries. */
export const TIME_SHARES: Readonly<
  Record<
    'backlog' | 'backup' | 'snapshotSave' | 'snapshotLoad' | 'recovery' | 'events' | 'scrub' | 'awaitedScrub',
    TimeShare
  >
> = {
  // Every node applies its deletions, and compacts them later.
  backlog: { busy: 1 / 10 },
  backup: { busy: 1 / 12, readWeight: 1 / 2 },
  snapshotSave: { busy: 1 / 12, readWeight: 0, isGuaranteed: true },
  snapshotLoad: { busy: 1 / 5, creditMs: 1000 },
  recovery: { busy: 2 / 7, gapMs: 2 },
  events: { busy: 1 / 4, isGuaranteed: true },
  // Nobody waits for a routine scrub, so it does not make an idle node busy.
  scrub: { busy: 1 / 20, idle: 1 / 20 },
  // All Raft nodes check at once, and a follower does not see the readers of a node on the same host.
  awaitedScrub: { busy: 1 / 2, idle: 1 / 2, isGuaranteed: true },
};

/** Divides a node's time between client requests and background work. Each node has one, in `Env`. All times are monotonic. */
export class BackgroundBudget {
  /** How many times longer than estimated this host takes to archive its data. */
  readonly cpuFactor: number;
  readonly #claims = new Map<Throttle, { readonly share: number; readonly until: number }>();
  #load = 0;
  #loadAt = 0;

  constructor(cpuFactor = 1) {
    this.cpuFactor = cpuFactor;
  }

  /** Counts client requests, or the writes that another node has served. */
  noteRequests(now: number, count: number, eachMs = 0): void {
    const busyMs = count * Math.min(REQUEST_MS_MAX, Math.max(REQUEST_MS_MIN, eachMs));
    this.#load = Math.min(OVERLOAD_MAX, this.#decayed(now) + busyMs / LOAD_WINDOW_MS);
    this.#loadAt = now;
  }

  /** Returns the client load, from 0 (idle) to 1. */
  load(now: number): number {
    const load = this.#decayed(now);
    return load < IDLE_LOAD ? 0 : Math.min(1, load);
  }

  /** Returns the pause that `workMs` costs. Shares that exceed the budget together are scaled down alike. */
  charge(
    owner: Throttle,
    now: number,
    { busy, idle = 1, isGuaranteed }: TimeShare,
    workMs: number,
    load: number = this.load(now),
  ): number {
    let claimed = busy;
    for (const [other, { share, until }] of this.#claims) {
      if (until < now || other === owner) this.#claims.delete(other);
      else claimed += share;
    }
    const granted = isGuaranteed ? busy : busy * Math.min(1, Math.max(busy, BACKGROUND_SHARE_MAX) / claimed);
    const pauseMs = workMs * Math.max(1 / idle - 1, load * (1 / granted - 1));
    this.#claims.set(owner, { share: busy, until: now + Math.min(pauseMs, PAUSE_MS_MAX) + CLAIM_MS });
    return pauseMs;
  }

  #decayed(now: number): number {
    return this.#load * Math.exp(Math.min(0, this.#loadAt - now) / LOAD_WINDOW_MS);
  }
}

type Wal = { head(): { readonly index: number } };

/** Measures the load of writers alone, for work that slows them down more than it does readers. */
export class WriteLoad {
  readonly #clock: Clock;
  readonly #wal: Wal;
  readonly #fullPerSecond: number;
  #since: number;
  #index: number;
  #load: number;

  /** `assumed` is the load until the first measurement. */
  constructor(clock: Clock, wal: Wal, fullPerSecond: number = 1000 / REQUEST_MS_MIN, assumed = 0) {
    this.#load = assumed;
    this.#clock = clock;
    this.#wal = wal;
    this.#fullPerSecond = fullPerSecond;
    this.#since = clock.monotonic();
    this.#index = wal.head().index;
  }

  /** Excludes one commit of the throttled work itself. */
  countOwn(): void {
    this.#index += 1;
  }

  /** Returns the current load, from 0 (idle) to 1. */
  current(): number {
    const now = this.#clock.monotonic();
    if (now - this.#since < WRITES_WINDOW_MS) return this.#load;
    const { index } = this.#wal.head();
    const perSecond = (1000 * Math.max(0, index - this.#index)) / (now - this.#since);
    this.#load = Math.min(1, perSecond / this.#fullPerSecond);
    this.#since = now;
    this.#index = index;
    return this.#load;
  }
}

/** Keeps one long-running task within the node's budget. */
export class Throttle {
  share: TimeShare;
  readonly #env: Pick<Env, 'budget' | 'clock' | 'timers'>;
  readonly #signal: Signal | undefined;
  readonly #pace: Pace;
  readonly #writes: WriteLoad | undefined;
  #resumedAt: number;
  #owedMs: number;

  constructor(
    env: Pick<Env, 'budget' | 'clock' | 'timers'>,
    share: TimeShare,
    signal?: Signal,
    writes?: WriteLoad,
  ) {
    this.share = share;
    this.#env = env;
    this.#signal = signal;
    this.#pace = paceOf(env);
    this.#writes = writes;
    this.#owedMs = -(share.creditMs ?? 0);
    this.#resumedAt = env.clock.monotonic();
  }

  /**
   * Pauses as long as the budget requires; await it after each step. By default, all the time since the last pause counts as
   * work. Rejects when the signal is aborted. If `sleep` ends early, the rest of the pause is dropped.
   */
  async pause(
    workMs?: number,
    sleep: Timers['sleep'] = (ms, signal) => this.#env.timers.sleep(ms, signal),
  ): Promise<void> {
    if (this.#signal?.aborted) throw this.#signal.reason;
    const ms = this.pauseMs(workMs);
    await (ms > 0 ? sleep(ms, this.#signal) : this.#pace());
    this.#resumedAt = this.#env.clock.monotonic();
  }

  /**
   * Returns the length of the next pause, for a caller that sleeps by itself. Time since the last pause that was not work counts
   * as a pause.
   */
  pauseMs(workMs: number = Number.POSITIVE_INFINITY): number {
    const now = this.#env.clock.monotonic();
    const elapsedMs = Math.max(0, now - this.#resumedAt);
    const workedMs = Math.min(workMs, elapsedMs);
    const load = Math.max(
      this.#writes?.current() ?? 0,
      (this.share.readWeight ?? 1) * this.#env.budget.load(now),
    );
    const costMs = this.#env.budget.charge(this, now, this.share, workedMs, load);
    this.#owedMs = Math.max(-(this.share.creditMs ?? 0), this.#owedMs + costMs - (elapsedMs - workedMs));
    const gapMs = load > 0 ? (this.share.gapMs ?? 0) : 0;
    const isDue = gapMs > 0 || this.#owedMs >= PAUSE_MS_MIN;
    const ms = isDue ? Math.min(Math.max(this.#owedMs, gapMs), PAUSE_MS_MAX) : 0;
    if (ms > 0) this.#owedMs = 0;
    this.#resumedAt = now + ms;
    return ms;
  }
}

/** Creates the throttle of a backup or restore test. A scheduled one is as fast as a manual one, which may be queued behind it. */
export function backupThrottle(
  env: Pick<Env, 'budget' | 'clock' | 'timers'>,
  wal: Wal,
  signal?: Signal,
): Throttle {
  return new Throttle(env, TIME_SHARES.backup, signal, new WriteLoad(env.clock, wal));
}

/** Returns the interval after a periodic pass that took `workMs`, so that such passes take about `share` of the time. */
export function intervalAfter(
  workMs: number,
  share: number,
  msMin: number,
  msMax: number = Number.POSITIVE_INFINITY,
): number {
  return Math.min(msMax, Math.max(msMin, workMs * (1 / share)));
}

/**
 * One call to the cluster, tried on one member after another until its deadline. A stalled attempt is not cancelled when the next
 * begins. The first response wins, so a slow cluster still makes progress. A link is the connection to one member. A failure is
 * 'lost' if the request may have taken effect, 'unavailable' if it had none, and 'refused' if etcd rejected it for good.
 */

import { backoffMs } from '@holdfast/api/retry';
import type { Signal } from '@holdfast/core/base/env';
import { type Method, type Request, type Response, revisionOf } from './api.ts';
import type { Link, Pending, Stall } from './link.ts';
import { EtcdProblem } from './problem.ts';
import type { EtcdTime } from './time.ts';

const TIMEOUT_MS = 5000;
/** Backoff after every member has been tried, ms. It doubles from the minimum to the maximum. */
const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 50;

export type CallOptions = {
  /** Deadline for all attempts together. 5 s by default. */
  readonly timeoutMs?: number;
  readonly signal?: Signal;
  /**
   * Whether the call may be resent while the outcome of an earlier attempt is unknown. Reads always may. A transaction may if its
   * comparison fails once it has been applied; its caller then has to recognize its own write.
   */
  readonly repeatable?: boolean;
  /** Resends the call after this long even without a sign of failure, then after twice as long: Raft may drop a proposal silently. */
  readonly repeatAfterMs?: number;
  /** Responses from members that have not reached this revision are discarded. */
  readonly revisionMin?: number;
  /** Called when an attempt is left without a response. It may have been applied before the attempt that got one. */
  readonly onUnsure?: () => void;
};

/** A request with its options, and the members to send it to. */
export type CallPlan<M extends Method> = CallOptions & {
  readonly method: M;
  readonly request: Request<M>;
  /** Whether a member without a leader can answer. */
  readonly isLocalRead: boolean;
  /** Makes a single attempt at one member, whether or not it has a leader. */
  readonly once?: boolean;
  /** The members to try, best first. */
  links(): readonly Link[];
};

/**
 * An attempt without a response so far. It is 'awaited' at first, 'stalled' once a response is unlikely, and 'superseded' if the
 * request may be sent to the same member again, as after an election.
 */
type RunningAttempt = {
  readonly link: Link;
  readonly pending: Pending;
  state: 'awaited' | 'stalled' | 'superseded';
};

export class Call<M extends Method> {
  readonly response: Promise<Response<M>>;
  readonly #plan: CallPlan<M>;
  readonly #time: EtcdTime;
  readonly #settle = Promise.withResolvers<Response<M>>();
  readonly #running = new Set<RunningAttempt>();
  /** The members that were tried since the last pause. */
  readonly #tried = new Set<Link>();
  readonly #stopDeadline: () => void;
  readonly #abort = () => this.fail('the request was cancelled');
  /** Cancels the backoff timer or the resend timer. */
  #stopTimer: (() => void) | undefined;
  #retries = 0;
  #repeats = 0;
  readonly #repeatAfterMs: number | undefined;
  #unsure = false;
  #lastProblem: EtcdProblem | undefined;

  constructor(plan: CallPlan<M>, time: EtcdTime) {
    this.response = this.#settle.promise;
    this.#plan = plan;
    this.#time = time;
    this.#repeatAfterMs = plan.repeatAfterMs;
    this.#stopDeadline = time.after(plan.timeoutMs ?? TIMEOUT_MS, () => this.fail());
    plan.signal?.addEventListener('abort', this.#abort);
    if (plan.signal?.aborted === true) this.#abort();
    else this.#next();
  }

  /** Rejects the call now. */
  fail(why: string = this.#lastProblem?.message ?? 'etcd did not respond in time'): void {
    const isLost = this.#end();
    this.#settle.reject(new EtcdProblem(isLost ? 'lost' : 'unavailable', why, this.#lastProblem?.reason));
  }

  #next(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
    const running = [...this.#running];
    if (running.some(({ state }) => state === 'awaited')) return;
    const isFree = (link: Link) =>
      !this.#tried.has(link) && !running.some((other) => other.link === link && other.state === 'stalled');
    const link = this.#plan.links().find(isFree);
    if (link !== undefined) {
      this.#attempt(link);
      return;
    }
    this.#tried.clear();
    this.#stopTimer = this.#time.after(backoffMs(this.#retries++, PAUSE_MS_MIN, PAUSE_MS_MAX), () =>
      this.#next(),
    );
  }

  #attempt(link: Link): void {
    const { method, request, isLocalRead, once } = this.#plan;
    // A read requires a leader at first, so that a member that is cut off is noticed and others are preferred.
    const needsLeader = once !== true && (!isLocalRead || link.health === 'healthy');
    const pending = link.start({
      ...{ method, request, needsLeader },
      answered: (response) => this.#answered(running, response),
      failed: (problem) => this.#failed(running, problem),
      stalled: (why) => this.#stalled(running, why),
    });
    const running: RunningAttempt = { link, pending, state: 'awaited' };
    this.#running.add(running);
    this.#tried.add(link);
    if (this.#repeatAfterMs === undefined) return;
    this.#stopTimer = this.#time.after(backoffMs(this.#repeats, this.#repeatAfterMs), () => {
      this.#repeats += 1;
      link.noteLate();
      this.#stalled(running, 'new-term');
    });
  }

  #answered(running: RunningAttempt, response: Response<M>): void {
    if (revisionOf(response) < (this.#plan.revisionMin ?? 0)) {
      const message = 'the member has not yet applied the latest writes';
      this.#failed(running, new EtcdProblem('unavailable', message, 'future-revision'));
      return;
    }
    this.#running.delete(running);
    if (this.#end()) this.#plan.onUnsure?.();
    this.#settle.resolve(response);
  }

  #failed(running: RunningAttempt, problem: EtcdProblem): void {
    this.#running.delete(running);
    const { name } = running.link.endpoint;
    // An error from a member is more informative than a failed connection to another. A learner's refusal is never informative.
    const isInformative = problem.reason !== undefined || this.#lastProblem?.reason === undefined;
    if (isInformative && problem.reason !== 'learner') {
      this.#lastProblem = new EtcdProblem(problem.kind, `${name}: ${problem.message}`, problem.reason);
    }
    this.#unsure ||= problem.kind === 'lost';
    if (problem.kind === 'refused') {
      // The refusal says nothing about an earlier attempt, whose own response may still settle the outcome.
      if (this.#plan.onUnsure !== undefined && [...this.#running].some(({ pending }) => pending.wasSent())) {
        this.#stopTimer?.();
        return;
      }
      if (this.#end()) this.#plan.onUnsure?.();
      this.#settle.reject(problem);
    } else if (this.#mayRetry(problem)) this.#next();
    else this.fail(`${name}: ${problem.message}`);
  }

  #mayRetry(problem: EtcdProblem): boolean {
    if (problem.reason === 'stale-token') return true;
    return this.#plan.once !== true && (problem.kind !== 'lost' || this.#plan.repeatable === true);
  }

  #stalled(running: RunningAttempt, why: Stall): void {
    if (this.#plan.once === true) return;
    if (!running.pending.wasSent() && this.#plan.repeatable !== true) {
      // Only one attempt of such a call may ever be sent. The connection attempt continues.
      running.pending.cancel();
      this.#failed(running, new EtcdProblem('unavailable', 'the member does not respond'));
    } else if (this.#plan.repeatable === true && running.state !== 'superseded') {
      running.state = why === 'new-term' && running.pending.wasSent() ? 'superseded' : 'stalled';
      if (running.state === 'superseded') this.#tried.delete(running.link);
      this.#next();
    }
  }

  /** Cancels all timers and attempts. Returns whether an unanswered attempt may have taken effect. */
  #end(): boolean {
    this.#stopDeadline();
    this.#stopTimer?.();
    this.#plan.signal?.removeEventListener('abort', this.#abort);
    for (const { pending } of this.#running) {
      this.#unsure ||= pending.wasSent();
      pending.cancel();
    }
    this.#running.clear();
    return this.#unsure;
  }
}

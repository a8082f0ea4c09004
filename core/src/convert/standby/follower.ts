/**
 * The background loops of a warm standby, which follows a Vault or OpenBao cluster (the source). One pulls a snapshot at each
 * interval, and has `Mirror` convert and apply it. One sends heartbeats, renews the credential and, during a cut-over (a planned
 * move off the source), watches the source's Raft index. One discovers the source's other nodes. The host is the DR secondary
 * role that runs this follower, and stores its settings and its last applied snapshot. `Stopped` is the error that says why a
 * snapshot cannot be applied.
 */

import { backoffMs } from '@holdfast/api/retry';
import { messageOf } from '@holdfast/api/values';
import type { SourceKeyProgress } from '@holdfast/api/warm-standby';
import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { Wakeup } from '../../base/wakeup.ts';
import {
  type CutOver,
  type FollowerHost,
  type FollowerView,
  isUnsealed,
  mayServe,
  type ObservedNode,
  type SourceFollower,
} from '../../replication/dr/source/follower.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import {
  type AddressLimit,
  cancelLimit,
  wrongShareLimit,
} from '../../storage/seal/ceremonies/address-limit.ts';
import { mustHaveNoOlderNode } from '../restore/older-nodes.ts';
import { type ClientDeps, mustBeUnsealed } from './client.ts';
import { Mirror, type MirrorDeps } from './mirror.ts';
import { SourceNodes } from './nodes.ts';
import { SourceSession } from './session.ts';
import { Stopped } from './stopped.ts';

export type FollowerDeps = ClientDeps & MirrorDeps;

type Status = Pick<FollowerView, 'state' | 'error' | 'cause' | 'activity' | 'serves' | 'heard'>;

const HEARTBEAT_MS = 2000;
const SURVEY_MS = 10_000;
/** A promotion waits this long for a snapshot that is being converted. */
const FINISH_MS_MAX = 10_000;
/** Bounds the time in which a last write could go unnoticed. */
const CUT_OVER_HEARTBEAT_MS = 50;
/** A source holds the request for its index for as long as it seals, while its health already says so. */
const INDEX_MS_MAX = 1000;
/** A cut-over that no request continues for this long was given up. */
const CUT_OVER_MS_MAX = 15 * 60_000;
/** The minimum pause between two downloads, whatever triggers them. */
const PAUSE_MS_MIN = 250;
/** The pause after a failure that may be transient. It doubles up to the interval. */
const RETRY_MS_MIN = 1000;
/** A key holder who comes before the first download has ended waits this long. */
const KEY_WAIT_MS_MAX = 15_000;

export class Follower implements SourceFollower {
  readonly #deps: FollowerDeps;
  readonly #host: FollowerHost;
  readonly #mirror: Mirror;
  readonly #pulls: Wakeup;
  readonly #heartbeats: Wakeup;
  readonly #surveys: Wakeup;
  readonly #nodes: SourceNodes;
  readonly #shareLimit: AddressLimit;
  readonly #resetLimit: AddressLimit;
  /** Nobody can tell which share of a wrong quorum was wrong, so all count against the limit until one succeeds. */
  #areSharesLimited = false;
  /** Monotonic time since which no node may have served. */
  #downSince: number | undefined;
  #session: SourceSession;
  #status: Status = { state: 'starting', activity: 'waiting' };
  #cutOver: (CutOver & { readonly since: number; readonly until: number }) | undefined;
  /** Set when new keys or exclusions may let the latest snapshot be converted, even if the source is gone by now. */
  #isRetryDue = false;
  #isJustFilled = false;
  /** The session's count of writes before the last download, and before the one before. */
  #ownWrites: readonly [number, number] = [0, 0];

  constructor(deps: FollowerDeps, host: FollowerHost) {
    this.#deps = deps;
    this.#host = host;
    this.#mirror = new Mirror(deps, host);
    this.#pulls = new Wakeup(deps.env.timers);
    this.#heartbeats = new Wakeup(deps.env.timers);
    this.#surveys = new Wakeup(deps.env.timers);
    this.#nodes = new SourceNodes(host);
    this.#shareLimit = wrongShareLimit(deps.env.clock);
    this.#resetLimit = cancelLimit(deps.env.clock);
    this.#session = new SourceSession(deps, host.access());
  }

  view(): FollowerView {
    const mirror = this.#mirror.view();
    // A quorum has just come, and the loop has yet to continue.
    const isOpened = this.#status.state === 'needs-keys' && mirror.keysNeeded === undefined;
    const status = isOpened
      ? { ...this.#status, state: 'starting' as const, error: undefined }
      : this.#status;
    return {
      ...status,
      ...mirror,
      nodes: this.#nodes.view(),
      credential: this.#session.life,
      cutOver: this.#cutOver,
    };
  }

  /** Runs the heartbeats, and the discovery of the source's nodes (the survey), until `signal` is aborted. */
  async watch(signal: Signal): Promise<void> {
    await Promise.all([this.#sendHeartbeats(signal), this.#survey(signal)]);
  }

  async #survey(signal: Signal): Promise<void> {
    for (; ; await this.#surveys.sleep(SURVEY_MS, signal))
      await this.#nodes.survey(this.#session.client, signal);
  }

  async #sendHeartbeats(signal: Signal): Promise<void> {
    for (;;) {
      const session = this.#session;
      const seen = await this.sight(signal);
      if (this.#cutOver !== undefined) await this.#watchIndex(seen, signal);
      if (isUnsealed(seen)) await session.renew(seen, signal);
      await this.#heartbeats.sleep(this.#cutOver ? CUT_OVER_HEARTBEAT_MS : HEARTBEAT_MS, signal);
    }
  }

  /** Performs the initial sync: it pulls until a snapshot has been converted into a new staged ledger, and returns that. */
  fill(stage: () => Promise<Ledger>, rootKey: Bytes, signal: Signal): Promise<Ledger> {
    return this.#pullUntil(signal, async () => {
      const staged = await stage();
      await this.#mirror.fill(staged, rootKey, signal);
      mustHaveNoOlderNode(this.#deps.otherNodes());
      this.#isJustFilled = true;
      return staged;
    });
  }

  /** Pulls and applies a snapshot at each interval, until `signal` is aborted. */
  async follow(signal: Signal): Promise<void> {
    // Compare all data once, so that a restart of replication also restores what a forced reindex has dropped.
    if (!this.#isJustFilled) this.#mirror.compareAllNext();
    for (;;) {
      const changes = this.#isJustFilled
        ? 0
        : await this.#pullUntil(signal, () => this.#mirror.apply(signal));
      this.#isJustFilled = false;
      const { requested = 0 } = this.#host.applied() ?? {};
      const { intervalMs } = this.#host.access().source;
      this.#update({ state: 'following', error: undefined });
      this.#countForCutOver(requested, changes);
      await this.#pause(Math.min(intervalMs, requested + intervalMs - this.#deps.env.clock.now()), signal);
    }
  }

  /** Records why the last pull failed, for the status and the log. */
  failed(error: unknown): void {
    const {
      state,
      message,
      cause = message,
    } = error instanceof Stopped
      ? error
      : new Stopped('failed', 'a snapshot could not be read or applied', error);
    if (state === 'failed' || state !== this.#status.state) {
      const log = this.#deps.env.log.named('replication');
      log.write('warn', 'the warm standby cannot update its data; retrying', {
        state,
        error: messageOf(cause),
      });
    }
    this.#update({ state, error: message, cause: messageOf(cause) });
  }

  /** Starts a new session after the source's settings have changed, and retries at once. */
  reconfigured(): void {
    this.#session = new SourceSession(this.#deps, this.#host.access());
    this.#retry();
  }

  /**
   * Waits until the source has been down for long enough to count as stopped, or a node of it may be serving. Returns the last
   * observation.
   */
  async confirmStop(signal: Signal): Promise<ObservedNode> {
    const { clock, timers } = this.#deps.env;
    for (let waited = 0; ; await timers.sleep(PAUSE_MS_MIN, signal)) {
      const seen = await this.sight(signal, this.#nodes.candidates());
      if (mayServe(seen)) return seen;
      if (
        this.#downSince === undefined ||
        clock.monotonic() - this.#downSince < this.#nodes.view().stoppedAfterMs
      )
        continue;
      for (
        ;
        waited < FINISH_MS_MAX && ['converting', 'applying'].includes(this.#status.activity);
        waited += PAUSE_MS_MIN
      )
        await timers.sleep(PAUSE_MS_MIN, signal);
      if (this.#downSince !== undefined) return seen;
    }
  }

  /** Checks the source's health now, and updates the status. */
  async sight(signal: Signal, others: readonly string[] = this.#nodes.view().watched): Promise<ObservedNode> {
    const { clock } = this.#deps.env;
    const seen = await this.#session.client.observe(signal, others);
    this.#downSince = mayServe(seen) ? undefined : (this.#downSince ?? clock.monotonic());
    // The state follows at once, and not only at the next interval.
    if (this.#status.serves === !isUnsealed(seen)) this.#pulls.wake();
    this.#update({ serves: isUnsealed(seen) });
    if (isUnsealed(seen))
      this.#update({ heard: { node: seen, time: clock.now(), monotonic: clock.monotonic() } });
    return seen;
  }

  /** Submits a key share of the source, or with undefined discards those submitted so far. */
  async submitKey(share: Bytes | undefined, from: string, signal: Signal): Promise<SourceKeyProgress> {
    for (let waited = 0; this.#status.state === 'starting'; waited += PAUSE_MS_MIN) {
      if (waited >= KEY_WAIT_MS_MAX)
        throw new Refusal(503, 'a snapshot of the source is still being read: try again');
      await this.#deps.env.timers.sleep(PAUSE_MS_MIN, signal);
    }
    const isWanted = this.#mirror.view().keysNeeded !== undefined;
    if (isWanted) this.#admitShare(share === undefined, from);
    const progress = await this.#mirror.submitKey(share).catch((error: unknown) => {
      this.#areSharesLimited ||= isWanted;
      throw error;
    });
    if (progress.complete) {
      this.#areSharesLimited = false;
      this.#host.event('source-keys', 'info', "Key holders have opened the source's snapshot.");
      this.#retry();
    }
    return progress;
  }

  /** Starts or extends a cut-over, during which every write of the source triggers a pull. */
  cutOver(): void {
    const now = this.#deps.env.clock.now();
    if (this.#cutOver === undefined || this.#cutOver.snapshots === 0) this.#pulls.wake();
    const begun = { since: now, snapshots: 0, isBusy: false, last: undefined, stoppedSince: undefined };
    this.#cutOver = { ...(this.#cutOver ?? begun), until: now + CUT_OVER_MS_MAX };
    this.#heartbeats.wake();
    this.#surveys.wake();
  }

  close(): Promise<void> {
    return this.#mirror.close();
  }

  #admitShare(isReset: boolean, from: string): void {
    if (isReset) this.#resetLimit(from);
    else if (this.#areSharesLimited) this.#shareLimit(from);
    const what = isReset
      ? "the source's key shares were discarded"
      : 'a key share of the source was submitted';
    this.#deps.env.log.named('replication').write('info', what, { remote_address: from });
  }

  /** Pulls and converts until `use` has succeeded with a snapshot. */
  async #pullUntil<T>(signal: Signal, use: () => Promise<T>): Promise<T> {
    for (let retry = 0; ; retry++) {
      try {
        await this.#host.settle(signal);
        let isStale = this.#isRetryDue && this.#mirror.hasUnapplied();
        this.#isRetryDue = false;
        if (isStale) this.#pulls.wake();
        else
          await this.#download(signal).catch((error: unknown) => {
            // The snapshot whose conversion or update has failed may be the last one that the source ever gives.
            if (signal.aborted || this.#status.state !== 'failed' || !this.#mirror.hasUnapplied())
              throw error;
            isStale = true;
          });
        this.#update({ activity: 'converting' });
        await this.#mirror.convert(signal);
        this.#update({ activity: 'applying' });
        const result = await use();
        if (isStale) this.#pulls.wake();
        return result;
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        // An operator has responded to this failure meanwhile.
        if (!this.#isRetryDue) this.failed(error);
      } finally {
        this.#update({ activity: 'waiting' });
      }
      const { intervalMs } = this.#host.access().source;
      const isTransient = this.#status.state === 'unreachable' || this.#status.state === 'failed';
      await this.#pause(isTransient ? backoffMs(retry, RETRY_MS_MIN, intervalMs) : intervalMs, signal);
    }
  }

  async #download(signal: Signal): Promise<void> {
    const session = this.#session;
    const node = mustBeUnsealed(await this.sight(signal));
    const connection = createScope(signal);
    this.#update({ activity: 'downloading' });
    this.#ownWrites = [session.writes, this.#ownWrites[0]];
    try {
      await this.#mirror.receive(await session.download(node, connection.signal), signal);
    } finally {
      await connection.end();
    }
  }

  async #pause(ms: number, signal: Signal): Promise<void> {
    await this.#deps.env.timers.sleep(PAUSE_MS_MIN, signal);
    await this.#pulls.sleep(Math.max(0, ms - PAUSE_MS_MIN), signal);
  }

  #retry(): void {
    if (this.#status.state !== 'following') this.#update({ state: 'starting', error: undefined });
    this.#isRetryDue = true;
    this.#pulls.wake();
  }

  async #watchIndex(seen: ObservedNode, signal: Signal): Promise<void> {
    const time = this.#deps.env.clock.now();
    const index = isUnsealed(seen)
      ? (await this.#session.client.leadership(seen, signal, INDEX_MS_MAX)).index
      : undefined;
    const before = this.#cutOver;
    if (before === undefined || time > before.until) {
      this.#cutOver = undefined;
      return;
    }
    // A standby node may be behind what the active one has reported.
    const last =
      index === undefined ? before.last : { index: Math.max(index, before.last?.index ?? 0), time };
    this.#cutOver = {
      ...before,
      last,
      stoppedSince: mayServe(seen) ? undefined : (before.stoppedSince ?? time),
    };
    const { state, activity } = this.#status;
    const hasMoved = (index ?? 0) > (this.#host.applied()?.raftIndex ?? 0);
    if (state === 'following' && activity === 'waiting' && (hasMoved || before.isBusy)) this.#pulls.wake();
  }

  /**
   * Counts a snapshot that was applied during a cut-over. The source is busy if it has changes that this standby's own logins and
   * renewals do not explain.
   */
  #countForCutOver(requested: number, changes: number): void {
    const before = this.#cutOver;
    if (before === undefined || requested < before.since) return;
    const mayBeOwn = this.#session.writes !== this.#ownWrites[1];
    const isBusy = before.snapshots > 0 && changes > 0 && (before.isBusy || !mayBeOwn);
    this.#cutOver = { ...before, snapshots: before.snapshots + 1, isBusy };
  }

  #update(change: Partial<Status>): void {
    this.#status = { ...this.#status, ...change };
  }
}

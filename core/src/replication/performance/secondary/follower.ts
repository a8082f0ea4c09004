/** Keeps one connection to the primary, for a secondary or for its initial sync. */

import { messageOf } from '@holdfast/api/values';
import type { Log, Signal } from '../../../base/env.ts';
import { RECONNECT_MS_MAX, RECONNECT_MS_MIN, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { createScope } from '../../../base/scope.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { NotConverging } from '../../sync/run.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { EpochReport } from '../frames.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import type { Applier } from './applier.ts';
import {
  type Connected,
  connect,
  type Followed,
  followedIn,
  type Member,
  PrimaryStopped,
  RefusedByPrimary,
} from './connect.ts';
import { FollowerSession } from './follower-session.ts';
import { findSuccessor } from './successor-search.ts';

/** Pause after a sync that did not converge, ms. `recover` ends it. */
const NOT_CONVERGING_MS = 60_000;

export type FollowerParts = {
  readonly deps: PerformanceDeps;
  readonly barrier: BarrierControl;
  readonly applier: Applier;
  storeLink(link: PrimaryLink): Promise<void>;
  verified(): void;
  /** The primary has reported that it is none any more. */
  primaryStopped?(report: EpochReport): Promise<void>;
  /** Whether to stop after a failure that would repeat. */
  readonly givesUp: boolean;
};

export class Follower {
  readonly #parts: FollowerParts;
  readonly #log: Log;
  #member: Member;
  /** The latest, connected or not. */
  #session: FollowerSession | undefined;
  /** Why the last connection or attempt failed. */
  #problem: string | undefined;
  /** The only address of the next attempt: the former primary could answer first. */
  #successor: string | undefined;

  constructor(parts: FollowerParts, member: Member) {
    this.#parts = parts;
    this.#member = member;
    this.#log = parts.deps.env.log.named('replication');
  }

  get link(): PrimaryLink {
    return this.#member.link;
  }

  get lastSession(): FollowerSession | undefined {
    return this.#session;
  }

  /** Undefined while there is no connection. */
  get session(): FollowerSession | undefined {
    return this.#session?.signal.aborted ? undefined : this.#session;
  }

  get problem(): string | undefined {
    return this.session?.isPaused ? PERFORMANCE_TEXT.pausedByPrimary : this.#problem;
  }

  /** Until `signal` is aborted, or until it gives up and throws the reason. */
  async run(signal: Signal): Promise<void> {
    const { deps, barrier, givesUp } = this.#parts;
    for (let waitMs = RECONNECT_MS_MIN; ; waitMs = Math.min(2 * waitMs, RECONNECT_MS_MAX)) {
      let pauseMs = waitMs;
      try {
        const followed = await followedIn(barrier);
        await this.#follow(await this.#connect(followed, signal), followed, signal);
        waitMs = RECONNECT_MS_MIN;
        pauseMs = waitMs;
        if (!signal.aborted) this.#report('the primary closed the connection');
      } catch (error) {
        if (signal.aborted) return;
        this.#report(messageOf(error));
        // The report comes again with the next attempt.
        if (error instanceof PrimaryStopped)
          await this.#parts.primaryStopped?.(error.report).catch(() => undefined);
        const isRefused = error instanceof RefusedByPrimary && error.isFinal;
        if (givesUp && (isRefused || error instanceof NotConverging)) throw error;
        if (isRefused) pauseMs = RECONNECT_REFUSED_MS;
        if (error instanceof NotConverging) pauseMs = NOT_CONVERGING_MS;
      }
      await deps.env.timers.sleep(pauseMs, signal);
    }
  }

  async #connect(followed: Followed, signal: Signal): Promise<Connected> {
    const only = this.#successor === undefined ? {} : { addresses: [this.#successor] };
    this.#successor = undefined;
    let isRevoked = false;
    const revoked = () => {
      isRevoked = true;
    };
    try {
      return await connect(this.#parts.deps, this.#member, followed, signal, { ...only, revoked });
    } catch (error) {
      if (isRevoked) await this.#store({ ...this.link, isRevoked });
      throw error;
    }
  }

  async #follow(connected: Connected, followed: Followed, signal: Signal): Promise<void> {
    const { deps, barrier, applier, verified } = this.#parts;
    const advertised = (addresses: readonly string[]) => this.#remember(connected, addresses);
    const parts = { deps, barrier, applier, advertised, verified, secondaryId: this.link.secondaryId };
    const session = new FollowerSession(parts, connected, signal);
    this.#session = session;
    this.#problem = undefined;
    this.#log.write('info', 'connected to the performance primary', { primary: connected.address });
    const search = createScope(signal);
    search.run(
      async (searching) => {
        this.#successor = await findSuccessor(deps, this.#member, followed, session, searching);
        this.#log.write('warn', 'a DR secondary has replaced the performance primary', {
          primary: this.#successor,
        });
        session.close();
      },
      (error) =>
        this.#log.write('error', 'the search for a new primary stopped', { error: messageOf(error) }),
    );
    try {
      await session.run();
    } finally {
      await search.end();
      // A restart then knows how stale the data is. The node may be stopping because it has lost its storage.
      await applier.flush(true).catch(() => undefined);
    }
  }

  /** The address that answered is dialled first from now on. */
  #remember({ address, welcome }: Connected, addresses: readonly string[]): Promise<void> {
    return this.#store({
      ...this.link,
      primaryAddress: address,
      knownAddresses: addresses.flatMap((advertised) => dialAddress(advertised) ?? []),
      primaryClusterId: welcome.clusterId,
      primaryApiAddress: welcome.apiAddress,
      primaryClusterName: welcome.clusterName,
    });
  }

  async #store(link: PrimaryLink): Promise<void> {
    if (JSON.stringify(link) === JSON.stringify(this.link)) return;
    await this.#parts.storeLink(link);
    this.#member = { ...this.#member, link };
  }

  #report(problem: string): void {
    if (problem !== this.#problem)
      this.#log.write('warn', 'no connection to the performance primary; retrying', { error: problem });
    this.#problem = problem;
  }
}

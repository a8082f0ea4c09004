/**
 * Decides whether this node should be the active one, by comparing its fitness with that of the others. A cause is a failed
 * self-test, such as a full disk or an unreachable witness; a node is fitter if its causes are less severe. An active node that
 * suspects a fault sends a fitness query in its heartbeats, and the standby nodes reply with the results of their own tests. With
 * `routes`, the query also asks about the network routes to the witness and the other site. A report's `answers` is the ID of the
 * query that it replies to.
 *
 * Invariants
 *   -  The active role moves only to a node that is strictly fitter, by tests that began after the query. A fault that all nodes share therefore causes no hand-over.
 *   -  Unfitness delays a node's campaign, but never prevents it: if no node is fitter, this one serves what it can.
 */
import { NODE_ECHO_MS, PROCESS_PAUSE_MS } from '../../base/limits.ts';
import {
  CAUSES,
  type Cause,
  type FitnessQuery,
  type FitnessReport,
  isFitter,
  isSameReport,
  LOCAL_CAUSES,
} from '../../model/ha/fitness.ts';
import type { Echo, Member } from '../../model/ha/nodes.ts';
import type { ClusterParts } from './election.ts';
import type { ElectionState } from './state.ts';

type Parts = Pick<ClusterParts, 'env' | 'storage' | 'consensus' | 'membership' | 'fitness' | 'exclusiveUse'>;

/** How long the active node waits for replies to a fitness query, ms: heartbeats in both directions, and the slowest test. */
const QUERY_MS_MAX = 6000;
/** The active node's heartbeat interval while it waits for replies, ms. */
const QUERY_HEARTBEAT_MS = 250;
/** The head start of a fitter node, from the last sign of an active node, times `performance_multiplier`, ms. */
const HEAD_START_MS = 3000;
/** Pause before the next hand-over, after one in which no other node became active, ms. */
const RETRY_MS = 60_000;

export class Candidacy {
  readonly #parts: Parts;
  readonly #state: () => ElectionState;
  /** The current fitness query. `about` lists the suspected causes; a new cause needs a new query. */
  #query: (FitnessQuery & { readonly about: readonly Cause[]; readonly at: number }) | undefined;
  /** When a local cause last raised a query. */
  #suspectedAt = Number.NEGATIVE_INFINITY;
  #reported: FitnessReport | undefined;
  #notBefore = Number.NEGATIVE_INFINITY;
  #isHandingOver = false;
  /** When this node was a standby again after its last hand-over. */
  #handedOverAt = Number.NEGATIVE_INFINITY;
  /** The latest period in which this node left the lease to a fitter one. */
  #yielded = { since: Number.NEGATIVE_INFINITY, last: Number.NEGATIVE_INFINITY };

  constructor(parts: Parts, state: () => ElectionState) {
    this.#parts = parts;
    this.#state = state;
  }

  /** Returns why the lease holder must resign, or undefined if it need not. */
  whyResign(): string | undefined {
    const { env, storage, fitness } = this.#parts;
    const obstacle = storage.whyNotLead();
    const [cause] = fitness.causes();
    if (obstacle !== undefined || cause === undefined) return obstacle;
    const { core } = this.#state().instance.vault;
    // Workflows and pending restores would not survive a change of the active node.
    const isBusy =
      (core.replication.workflows.isRunning() && !fitness.isHung()) || core.conversions?.isPending();
    if (isBusy || !this.#hasSuccessor()) return undefined;
    fitness.handedOver();
    this.#isHandingOver = true;
    this.#notBefore = env.clock.monotonic() + RETRY_MS;
    return `${CAUSES[cause].reason}, and another node is fitter`;
  }

  /** True from the resignation for a fitter node until this node is a standby. */
  isHandingOver(): boolean {
    return this.#isHandingOver;
  }

  /** On the active node: whether a fitter node is known, or may still reply. */
  mayHandOver(): boolean {
    if (this.#hasSuccessor()) return true;
    // Wait only for queries about local causes. An unfit primary gives up its witness grants, which raises a query about network
    // routes, and waiting for that would restart the failover delay.
    const isRecent = this.#parts.env.clock.monotonic() - this.#suspectedAt < QUERY_MS_MAX;
    const shared = this.#sharedCauses();
    const own = this.#parts.fitness
      .causes()
      .filter((cause) => LOCAL_CAUSES.includes(cause) && !shared.includes(cause));
    const mayBeFitter = ({ fitness }: Member) => own.some((cause) => !fitness?.causes.includes(cause));
    return isRecent && this.#isAwaitingResponses() && this.#standbys().some(mayBeFitter);
  }

  /** Whether this standby node leaves a free lease to a fitter one for now. A takeover that fails earns no further head start. */
  yields(): boolean {
    const { env, membership, consensus } = this.#parts;
    const headStartMs = HEAD_START_MS * (consensus?.multiplier ?? 1);
    if (env.clock.monotonic() - this.#handedOverAt < headStartMs) return true;
    if ((membership.activeSeenAgoMs() ?? headStartMs) >= headStartMs || !this.#knowsFitter()) return false;
    const [now, { since, last }] = [env.clock.monotonic(), this.#yielded];
    this.#yielded = { since: now - last < headStartMs ? since : now, last: now };
    return now - this.#yielded.since < headStartMs;
  }

  /**
   * Whether a fitter node is known. A node that has missed a heartbeat may be dead, and one that still sends a query has yet to
   * step down.
   */
  #knowsFitter(): boolean {
    const { membership } = this.#parts;
    const { causes } = this.#report();
    const query = this.#selfTests().query();
    return membership
      .otherNodes()
      .filter(
        ({ sealed, fitnessQuery, lastEchoAgoMs }) =>
          !sealed && !fitnessQuery && lastEchoAgoMs < 2 * NODE_ECHO_MS,
      )
      .some(
        ({ fitness }) =>
          isFitter(fitness?.causes ?? [], causes, this.#isSecondary()) ||
          (query?.isAnswered === false && fitness?.answers === query.id),
      );
  }

  /** The fitness fields of this node's next heartbeat. */
  fields(): Pick<Echo, 'fitness' | 'fitnessQuery'> {
    const query = this.#state().kind === 'standby' ? undefined : this.#currentQuery();
    this.#reported = this.#report();
    return {
      fitness: this.#reported,
      ...(query && {
        fitnessQuery: {
          id: query.id,
          routes: query.routes,
          audit: query.about.includes('audit'),
          commits: query.about.includes('commits'),
        },
      }),
    };
  }

  /** On a standby node: picks up the active node's fitness query after each heartbeat. */
  afterHeartbeat(): void {
    if (this.#isHandingOver) this.#handedOverAt = this.#parts.env.clock.monotonic();
    this.#isHandingOver = false;
    this.#query = undefined;
    const active = this.#parts.membership.otherNodes().find((node) => node.active);
    if (active === undefined) return;
    this.#notBefore = Number.NEGATIVE_INFINITY;
    this.#selfTests().setQuery(active.fitnessQuery);
  }

  /** On a standby node: whether its fitness has changed, so that its next heartbeat should be sent now. */
  hasReportChanged(): boolean {
    return this.#reported !== undefined && !isSameReport(this.#reported, this.#report());
  }

  /** The time until the active node's next heartbeat. */
  heartbeatIntervalMs(): number {
    return this.#isAwaitingResponses() ? QUERY_HEARTBEAT_MS : NODE_ECHO_MS;
  }

  /**
   * Builds this node's fitness report. Its causes include those that are only suspected or have just ended. Route failures are
   * omitted if the query does not ask about routes, unless this node has stepped down for them before.
   */
  #report(): FitnessReport {
    const { fitness, storage, consensus } = this.#parts;
    const query = this.#selfTests().query();
    const causes = fitness
      .doubts()
      .filter(
        (cause) =>
          query?.routes !== false ||
          !['witness', 'secondary', 'primary'].includes(cause) ||
          fitness.isDistrusted(cause),
      );
    const answers = query?.isAnswered && storage.whyNotLead() === undefined && consensus?.isVoter() !== false;
    return { causes, ...(answers && { answers: query.id }) };
  }

  #currentQuery() {
    const { env, membership } = this.#parts;
    const about = this.#selfTests().suspicions();
    const last = this.#query;
    // A node that is reopening its storage runs no replication role, so keep the previous value.
    const routes =
      about.length > 0 &&
      (this.#state().kind === 'active' ? this.#selfTests().needsRoutes() : last?.routes === true);
    const at = env.clock.monotonic();
    if (about.some((cause) => LOCAL_CAUSES.includes(cause) && !last?.about.includes(cause)))
      this.#suspectedAt = at;
    if (about.length === 0) this.#query = undefined;
    else if (
      last === undefined ||
      (routes && !last.routes) ||
      about.some((cause) => !last.about.includes(cause))
    )
      this.#query = { id: `${membership.self.id} ${env.clock.now()}`, routes, about, at };
    // Each test of the witness raises that suspicion anew, which must not invalidate the replies.
    else
      this.#query = {
        ...last,
        routes,
        about: last.about.filter((cause) => cause === 'witness' || about.includes(cause)),
      };
    return this.#query;
  }

  #isAwaitingResponses(): boolean {
    const query = this.#currentQuery();
    return query !== undefined && this.#parts.env.clock.monotonic() - query.at < QUERY_MS_MAX;
  }

  /** Whether a fitter standby node can take over now. */
  #hasSuccessor(): boolean {
    const { env, consensus, fitness } = this.#parts;
    const query = this.#currentQuery();
    if (query === undefined || env.clock.monotonic() < this.#notBefore) return false;
    const [own, shared] = [fitness.causes(), this.#sharedCauses()];
    return this.#standbys().some(
      ({ id, fitness: report }) =>
        report?.answers === query.id &&
        consensus?.canTakeOver?.(id) !== false &&
        isFitter([...report.causes, ...shared], own, this.#isSecondary()),
    );
  }

  /** The causes that any other node would have as the active one, whatever it reports. */
  #sharedCauses(): readonly Cause[] {
    const { consensus, fitness } = this.#parts;
    const sharesStorage = consensus === undefined || consensus.freeSpace?.().whyQuorumFull !== undefined;
    const shared = fitness
      .causes()
      .filter((cause) => sharesStorage && (cause === 'storage' || cause === 'disk'));
    // Slow commits that are not waiting for a disk are waiting for overloaded voters, or behind other work. Another node would be
    // as slow.
    return consensus !== undefined && fitness.stall === 'elsewhere' ? [...shared, 'commits'] : shared;
  }

  #standbys(): readonly Member[] {
    const { membership, exclusiveUse } = this.#parts;
    if (exclusiveUse !== undefined) return [];
    return membership
      .otherNodes()
      .filter(({ sealed, lastEchoAgoMs }) => sealed === false && lastEchoAgoMs < PROCESS_PAUSE_MS);
  }

  #selfTests() {
    return this.#state().instance.vault.selfTests;
  }

  #isSecondary(): boolean {
    return this.#state().instance.vault.core.replication.drMode() === 'secondary';
  }
}

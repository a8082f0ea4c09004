/**
 * Lets one member ask all members for an immediate scrub. The request and the results travel in the status messages, so they need
 * no commit.
 */
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';
import type { MemberCheck } from '../../storage/ledger/member/view.ts';
import type { Peer } from './peers.ts';

/** The number of results that are kept: more than the members that may ask at once. */
const RESULTS_MAX = 8;

export class CheckRequests {
  readonly #env: Pick<Env, 'entropy'>;
  readonly #nodes: () => readonly Peer[];
  #pendingId: string | undefined;
  #results: StoreStatus['checks'];

  /** `nodes` includes this one. */
  constructor(env: Pick<Env, 'entropy'>, nodes: () => readonly Peer[]) {
    this.#env = env;
    this.#nodes = nodes;
  }

  /** The ID of this node's open request, for its status message. */
  get wanted(): string | undefined {
    return this.#pendingId;
  }

  /** This node's results by request ID: whether its store was intact. */
  get answers(): StoreStatus['checks'] {
    return this.#results;
  }

  /** Requests a scrub, and returns the ID of the request. A request that is still open is reused. */
  ask(): string {
    this.#pendingId ??= uuid(this.#env.entropy);
    return this.#pendingId;
  }

  /** Withdraws a request. Scrubs that have begun continue. */
  withdraw(id: string): void {
    if (this.#pendingId === id) this.#pendingId = undefined;
  }

  /** Closes this node's request once all members have reported. Called at each tick. */
  review(): void {
    if (this.#pendingId !== undefined && this.isAnswered(this.#pendingId)) this.#pendingId = undefined;
  }

  /** The requests that this node has yet to answer. */
  pending(): readonly string[] {
    return this.#nodes()
      .flatMap(({ isLive, status }) => (isLive ? (status?.checkWanted ?? []) : []))
      .filter((id) => this.#results?.[id] === undefined);
  }

  /** Records the result of a scrub for the requests `ids`. */
  answer(ids: readonly string[], isIntact: boolean): void {
    const all = [...Object.entries(this.#results ?? {}), ...ids.map((id) => [id, isIntact] as const)];
    if (ids.length > 0) this.#results = Object.fromEntries(all.slice(-RESULTS_MAX));
  }

  /** Whether every live member with a complete store has reported a result for the request. */
  isAnswered(id: string): boolean {
    return this.#nodes().every(
      ({ isLive, status }) => !isLive || status?.state !== 'complete' || status.checks?.[id] !== undefined,
    );
  }

  /** Returns the outcome of a request by node ID. */
  results(id: string): Readonly<Record<string, MemberCheck>> {
    return Object.fromEntries(this.#nodes().map((node) => [node.id, resultOf(node, id)]));
  }
}

function resultOf({ isLive, status }: Peer, id: string): MemberCheck {
  const isIntact = status?.checks?.[id];
  if (isIntact === false) return 'damaged';
  if (isLive && status !== undefined && status.state !== 'complete') return status.state;
  return isIntact ? 'intact' : 'unknown';
}

/**
 * Makes repeated step-downs reach every node. The fastest standby wins a free lease, so two nodes could pass it back and forth.
 * A node that has stepped down therefore gives a head start to those that have not been active since.
 */
import type { Clock } from '../../base/env.ts';
import type { Membership } from './membership.ts';

/**
 * The head start, from the last sign of an active node, times `performance_multiplier`, ms. It ends before the Raft lease of a
 * dead node does.
 */
const HEAD_START_MS = 1000;
/** How long a step-down counts, ms. A node that cannot lead, such as a non-voter, must not delay every later takeover. */
const REMEMBERED_MS = 60_000;
/** A node that is silent for longer gets no head start. This is two heartbeat intervals between standby nodes, ms. */
const SILENT_MS_MAX = 10_000;

export class Succession {
  readonly #clock: Clock;
  readonly #membership: Membership;
  readonly #headStartMs: number;
  #stepDown: { readonly at: number; readonly activeSince: Set<string> } | undefined;

  constructor(clock: Clock, membership: Membership, multiplier = 1) {
    this.#clock = clock;
    this.#membership = membership;
    this.#headStartMs = HEAD_START_MS * multiplier;
  }

  steppedDown(): void {
    this.#stepDown = { at: this.#clock.monotonic(), activeSince: new Set() };
  }

  sawActive(id: string): void {
    this.#activeSince()?.add(id);
  }

  /** Whether this node leaves a free lease to another for now. */
  yields(): boolean {
    const activeSince = this.#activeSince();
    const vacantMs = this.#membership.activeSeenAgoMs() ?? this.#headStartMs;
    if (activeSince === undefined || vacantMs >= this.#headStartMs) return false;
    return this.#membership
      .otherNodes()
      .some(
        ({ id, sealed, lastEchoAgoMs }) => !sealed && lastEchoAgoMs < SILENT_MS_MAX && !activeSince.has(id),
      );
  }

  #activeSince(): Set<string> | undefined {
    const last = this.#stepDown;
    return last && this.#clock.monotonic() - last.at < REMEMBERED_MS ? last.activeSince : undefined;
  }
}

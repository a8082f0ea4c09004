/**
 * Keeps the sealing of a standby node from causing an automatic failover, although it may cost the cluster its quorum. A standby
 * node that cannot reach the witness announces in its heartbeat that it is about to seal. The active node disarms automatic
 * failover, and confirms that in its own heartbeat.
 */
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { NODE_ECHO_MS } from '../../base/limits.ts';
import type { Echo, Member } from '../../model/ha/nodes.ts';

/**
 * How long a standby node waits for the confirmation: two heartbeats in each direction, and the round trip to the DR secondary,
 * with a margin.
 */
const CONFIRMATION_MS_MAX = 10 * NODE_ECHO_MS;
const POLL_MS = 100;

/** Keeps automatic failover disarmed for the length of an election. Returns whether a takeover by the DR secondary is ruled out. */
export type Disarm = () => boolean;

export class SealNotices {
  readonly #env: Env;
  readonly #members: () => readonly Member[];
  #notice: { readonly id: string; readonly confirmed: Promise<boolean> } | undefined;

  constructor(env: Env, members: () => readonly Member[]) {
    this.#env = env;
    this.#members = members;
  }

  /**
   * Returns the seal fields of this node's next heartbeat: a standby node's announcement, or the active node's confirmations.
   * Only the active node passes `disarm`.
   */
  fields(disarm: Disarm | undefined): Pick<Echo, 'sealAnnounced' | 'sealsConfirmed'> {
    if (disarm === undefined) return this.#notice ? { sealAnnounced: this.#notice.id } : {};
    const announced = this.#members()
      .filter(({ lastEchoAgoMs }) => lastEchoAgoMs < CONFIRMATION_MS_MAX)
      .flatMap(({ sealAnnounced }) => sealAnnounced ?? []);
    return announced.length > 0 && disarm() ? { sealsConfirmed: announced } : {};
  }

  /** Announces the seal, and resolves with whether the active node has confirmed. It waits only while `hasLeader`. */
  announce(hasLeader: () => boolean): Promise<boolean> {
    const id = uuid(this.#env.entropy);
    this.#notice ??= {
      id,
      confirmed: this.#awaitConfirmation(id, hasLeader).finally(() => {
        this.#notice = undefined;
      }),
    };
    return this.#notice.confirmed;
  }

  async #awaitConfirmation(id: string, hasLeader: () => boolean): Promise<boolean> {
    const { clock, timers } = this.#env;
    const deadline = clock.monotonic() + CONFIRMATION_MS_MAX;
    const isConfirmed = () => this.#members().some(({ sealsConfirmed }) => sealsConfirmed?.includes(id));
    while (!isConfirmed() && hasLeader() && clock.monotonic() < deadline) await timers.sleep(POLL_MS);
    return isConfirmed();
  }
}

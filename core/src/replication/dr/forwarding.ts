/**
 * Keeps clients served across a switchover. The successor is the secondary that takes over. It holds their requests until it is
 * promoted. The former primary holds them until it follows the successor, and forwards them for a while. During the overlap, the
 * former primary also keeps passing health checks, so that a load balancer finds the successor first.
 *
 * Invariants
 *   -    Only a request that has not begun to run is held or forwarded.
 *   -    A cluster that is taking over forwards nothing, so a failback cannot make a loop.
 */

import { type Bytes, toHex } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { holdsPin } from '../link/enroll/registry.ts';
import type { TlsMaterial } from '../link/network.ts';
import { clientMaterialOf, linkWithPin } from '../link/primary-link.ts';
import { listSecondaries } from './known-secondaries.ts';
import type { RoleStore } from './role-store.ts';
import type { Handover, Link } from './rows.ts';
import type { SafetySettings } from './safety/settings.ts';
import type { SecondaryView } from './secondary/view.ts';

/** Longest wait of a request for a successor: well below the 60 s after which Vault's clients give up. */
export const HOLD_MS_MAX = 15_000;
const POLL_MS = 10;
/** If no health check has arrived for this long, the node is assumed not to be behind a load balancer. */
const HEALTH_CHECK_MS_MAX = 60_000;

/** The successor's cluster port, and the key that it must present. */
export type SuccessorPort = {
  readonly apiAddress: string;
  /** `host:port`. */
  readonly address: string;
  readonly material: TlsMaterial;
  readonly pin: string;
};

export type ForwardingDeps = {
  readonly env: Env;
  readonly barrier: Store;
  readonly settings: SafetySettings;
  readonly store: RoleStore;
  readonly view: () => Readonly<SecondaryView>;
};

export class Forwarding {
  readonly #deps: ForwardingDeps;
  #isTakingOver = false;
  /** Monotonic time of the last health check. */
  #healthChecked = Number.NEGATIVE_INFINITY;
  #announcedOverlapMs = 0;

  constructor(deps: ForwardingDeps) {
    this.#deps = deps;
  }

  /** Records a health check, which shows that this node is behind a load balancer. */
  noteHealthCheck(): void {
    this.#healthChecked = this.#deps.env.clock.monotonic();
  }

  /** How long this primary would stay healthy after a hand-over, so that a load balancer finds the successor first. */
  overlapMs(): number {
    const { env, settings } = this.#deps;
    const isChecked = env.clock.monotonic() - this.#healthChecked < HEALTH_CHECK_MS_MAX;
    return isChecked && settings.forwardingMs > 0 ? settings.overlapMs : 0;
  }

  /** Whether this former primary still reports itself as healthy. */
  overlaps(): boolean {
    const handedOver = this.#handedOver();
    if (handedOver === undefined || handedOver.overlapMs === 0) return false;
    // However long the promotion takes, a load balancer has the whole overlap to notice it.
    return this.#sinceMs(handedOver) < handedOver.overlapMs + (handedOver.followed ? 0 : HOLD_MS_MAX);
  }

  /**
   * Restarts the overlap when the former primary first connects to its promoted successor. Call it whenever this secondary has
   * connected to its primary.
   */
  async linked(): Promise<void> {
    const handedOver = this.#handedOver();
    if (handedOver === undefined || handedOver.followed || !this.overlaps()) return;
    const time = this.#deps.env.clock.now();
    await this.#deps.store.amend('secondary', (row) => ({
      ...row,
      handedOver: { ...handedOver, time, followed: true },
    }));
  }

  /**
   * Routes a request that reached a DR secondary. `connectedMs` is the age of its connection: a load balancer in TCP mode does
   * not move open connections, so they are judged by when they were opened. Returns undefined if this cluster handles the
   * request, in whichever role it has by then, and `unreachable` if the successor should but cannot be reached.
   */
  async route(connectedMs: number): Promise<SuccessorPort | 'unreachable' | undefined> {
    const { clock, timers } = this.#deps.env;
    const begun = clock.monotonic();
    for (;;) {
      const waitedMs = clock.monotonic() - begun;
      const forwards = this.#forwards(connectedMs + waitedMs);
      if (!this.#isTakingOver) {
        const port = forwards ? this.#port() : undefined;
        if (!forwards || port !== undefined) return port;
      }
      if (this.#deps.store.row().mode !== 'secondary') return undefined;
      if (waitedMs >= HOLD_MS_MAX) return forwards ? 'unreachable' : undefined;
      await timers.sleep(POLL_MS);
    }
  }

  /** On the successor: holds requests until `endTakeover`. */
  beginTakeover(): void {
    this.#isTakingOver = true;
    this.#announcedOverlapMs = 0;
  }

  /** Records the overlap that the primary announced before it stopped. */
  setAnnouncedOverlap(overlapMs: number): void {
    this.#announcedOverlapMs = overlapMs;
  }

  /** Ends the takeover, whether or not it succeeded. */
  endTakeover(): void {
    this.#isTakingOver = false;
  }

  /** On the successor: how long the former primary keeps reporting itself as healthy once it follows. */
  announcedOverlapMs(): number {
    return this.#announcedOverlapMs;
  }

  /** Whether the owner of `certificate` handed over to this primary. Other secondaries may not forward clients' requests. */
  async isPredecessor(certificate: Bytes): Promise<boolean> {
    const { env, barrier, store } = this.#deps;
    if (store.row().mode !== 'primary') return false;
    const pin = toHex(env.crypto.spkiFingerprint(certificate));
    const known = await barrier.read(listSecondaries);
    return known.some((secondary) => holdsPin(secondary, pin) && secondary.handedOver === true);
  }

  #link(): Link | undefined {
    const row = this.#deps.store.row();
    return row.mode === 'secondary' ? row.link : undefined;
  }

  #handedOver(): Handover | undefined {
    const { store } = this.#deps;
    const current = store.row();
    if (current.mode !== 'secondary' || current.handedOver === undefined || store.role() === 'replaced')
      return undefined;
    return linkWithPin(current.link, current.handedOver.to) && current.handedOver;
  }

  #sinceMs({ time }: Handover): number {
    // A clock that was set back must not keep this cluster in the load balancer.
    return Math.abs(this.#deps.env.clock.now() - time);
  }

  #forwards(connectedMs: number): boolean {
    const handedOver = this.#handedOver();
    if (handedOver === undefined) return false;
    const { forwardingMs } = this.#deps.settings;
    return this.#sinceMs(handedOver) - connectedMs < handedOver.overlapMs + forwardingMs;
  }

  /** The successor's active node, as found by replication. The successor is promoted by then. */
  #port(): SuccessorPort | undefined {
    const { connection, contact } = this.#deps.view();
    const link = this.#link();
    if (link === undefined || connection !== 'ready' || contact?.address === undefined) return undefined;
    return {
      apiAddress: link.primaryApiAddress,
      address: contact.address,
      material: clientMaterialOf(link),
      pin: link.primaryPin,
    };
  }
}

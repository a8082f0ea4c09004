/** The lease of a cluster in memory, counted on one clock, with nodes that can be cut off from it. */
import type { Clock } from '../../base/env.ts';
import { LEASE_MS } from '../../base/limits.ts';
import { Fault } from '../../base/refusal.ts';
import type { Echo, NodeInfo } from '../../model/ha/nodes.ts';
import type { Lease, Leaser } from '../lease/lease.ts';

/** As on every real storage. */
const LISTED_MS = 60_000;

export class MemoryLeases {
  readonly #clock: Clock;
  readonly #echoes = new Map<string, { readonly info: Echo; readonly at: number }>();
  #held: { readonly info: NodeInfo; readonly token: object; until: number } | undefined;
  readonly cut: Set<string> = new Set<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the leaser as seen from the node `id`. */
  of(id: string): Leaser {
    const reach = () => {
      if (this.cut.has(id)) throw new Fault('the database is out of reach');
    };
    const now = () => this.#clock.monotonic();
    const holder = () => (this.#held !== undefined && now() < this.#held.until ? this.#held : undefined);
    return {
      acquire: async (info) => {
        reach();
        if (holder() !== undefined) return undefined;
        const held = { info, token: {}, until: now() + LEASE_MS };
        this.#held = held;
        let until = held.until;
        const lease: Lease = {
          until: () => until,
          renew: async () => {
            const begun = now();
            reach();
            if (this.#held !== held) return false;
            held.until = now() + LEASE_MS;
            until = begun + LEASE_MS;
            return true;
          },
          release: async () => {
            until = Number.NEGATIVE_INFINITY;
            reach();
            if (this.#held === held) this.#held = undefined;
          },
        };
        return lease;
      },
      holder: async () => {
        reach();
        return holder()?.info;
      },
      echo: async (info) => {
        reach();
        this.#echoes.set(info.id, { info, at: now() });
      },
      members: async () => {
        reach();
        return [...this.#echoes.values()]
          .filter(({ at }) => now() - at < LISTED_MS)
          .map(({ info, at }) => ({
            ...info,
            active: holder()?.info.id === info.id,
            lastEchoAgoMs: now() - at,
          }));
      },
    };
  }
}

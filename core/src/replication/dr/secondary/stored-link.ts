/**
 * Holds a secondary's link, the addresses and credentials with which it connects to its primary, and stores each change. The
 * primary advertises its addresses in its handshake response (the welcome) and in each heartbeat reply (a pong).
 */
import { withAddressesOf } from '../protocol/dial.ts';
import type { Welcome } from '../protocol/handshake.ts';
import type { Pong } from '../protocol/heartbeat.ts';
import type { Link } from '../rows.ts';

export class StoredLink {
  readonly #save: (link: Link) => Promise<void>;
  #link: Link;

  constructor(link: Link, save: (link: Link) => Promise<void>) {
    this.#link = link;
    this.#save = save;
  }

  get current(): Link {
    return this.#link;
  }

  /** Applies `change` to the link. It is stored first, so that renewed credentials are never used before they are durable. */
  async renew(change: Partial<Link>): Promise<void> {
    await this.#save({ ...this.#link, ...change });
    this.#link = { ...this.#link, ...change };
  }

  /** Stores the primary's identity from `welcome` and its addresses from `latest`. Writes only when something changed. */
  async update(welcome: Welcome, latest: Welcome | Pong): Promise<void> {
    const link = this.#link;
    const primaryClusterName = welcome.clusterName ?? link.primaryClusterName;
    const next = {
      ...withAddressesOf(link, latest),
      primaryClusterId: welcome.clusterId,
      primaryClusterName,
      isRevoked: undefined,
    };
    if (JSON.stringify(next) === JSON.stringify(link)) return;
    this.#link = next;
    await this.#save(next);
  }
}

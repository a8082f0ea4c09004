/**
 * Discovers the nodes of a warm standby's source cluster beyond the configured addresses. Otherwise, behind a load balancer or
 * with only one address of three, an election would look like an outage.
 */
import type { Signal } from '../../base/env.ts';
import { type FollowerHost, type FollowerView, isUnsealed } from '../../replication/dr/source/follower.ts';
import { originOf } from '../../replication/dr/source/settings.ts';
import type { SourceClient } from './client.ts';

const LEARNED_MAX = 16;
/** One failed health check does not show that a source has stopped. */
const STOPPED_MS_MIN = 2000;
/** With Vault's default timing an election begins within 10 s. Then a load balancer has to find the new active node. */
const ELECTION_MS_MAX = 20_000;

export class SourceNodes {
  readonly #host: FollowerHost;
  /** Addresses that the source has named as that of its active node, the latest first. */
  #leaders: readonly string[] = [];
  /** The addresses that have responded as the source. Silence from any other means nothing. */
  #confirmed: readonly string[] = [];

  constructor(host: FollowerHost) {
    this.#host = host;
  }

  /**
   * Returns the addresses to watch, and how long they must all be down until the source counts as stopped. That takes longer if
   * the voters that were never reached could form a quorum (`mayHideQuorum`).
   */
  view(): NonNullable<FollowerView['nodes']> {
    const { addresses } = this.#host.access().source;
    const voters = this.#host.applied()?.voters.length ?? 1;
    const confirmed = (some: readonly string[]) => some.filter((one) => this.#confirmed.includes(one)).length;
    const seen = Math.max(confirmed(this.#ofVoters()), addresses.length < voters ? 0 : confirmed(addresses));
    const mayHideQuorum = voters > 1 && voters - seen > voters / 2;
    return {
      watched: [...new Set([...addresses, ...this.#confirmed])],
      mayHideQuorum,
      stoppedAfterMs: mayHideQuorum ? ELECTION_MS_MAX : STOPPED_MS_MIN,
    };
  }

  /** Returns every address at which a node of the source may be. */
  candidates(): readonly string[] {
    return [...new Set([...this.#host.access().source.addresses, ...this.#ofVoters(), ...this.#leaders])];
  }

  /** Tries every candidate, and asks it for the active node. */
  async survey(client: SourceClient, signal: Signal): Promise<void> {
    const candidates = this.candidates();
    this.#confirmed = this.#confirmed.filter((address) => candidates.includes(address));
    const visits = candidates.map(async (address) => {
      const seen = await client.health(address, signal);
      if (!isUnsealed(seen)) return;
      this.#confirmed = [...new Set([...this.#confirmed, address])];
      const leader = originOf((await client.leadership(seen, signal)).address);
      if (leader?.startsWith('https:') || leader?.startsWith(this.#scheme()))
        this.#leaders = [...new Set([leader, ...this.#leaders])].slice(0, LEARNED_MAX);
    });
    await Promise.all(visits);
  }

  /**
   * Derives addresses from the voters: by default a node's cluster port is one above its API port. A snapshot's sealed checksums
   * cover its list of voters.
   */
  #ofVoters(): readonly string[] {
    const voters = this.#host.applied()?.voters ?? [];
    const apiOf = (voter: string) =>
      originOf(`${this.#scheme()}//${voter.replace(/(?<=:)\d+$/, (port) => String(Number(port) - 1))}`);
    return voters.length < 2 ? [] : voters.slice(0, LEARNED_MAX).flatMap((voter) => apiOf(voter) ?? []);
  }

  #scheme(): string {
    return this.#host.access().source.addresses.some((address) => address.startsWith('https:'))
      ? 'https:'
      : 'http:';
  }
}

/**
 * Decides whether this process may act as its node, and then records its address and version in the registry (the cluster's list
 * of nodes). Other nodes refuse a process that is a copy. A directory is displaced if a copy of it has acted as the node since it
 * last ran. The roster is this node's copy of the registry. Its `standing` is 'settled' if the registry has this node's address,
 * 'moving' if it does not have the new one yet, or 'displaced'.
 *
 * Invariants
 *   -    While any node refuses this process, it runs no etcd and has no tunnels to other nodes, because a node that cannot reach the original would accept it.
 *   -    A displaced directory never runs its etcd member again. It lacks what the copy voted for and acknowledged.
 */
import type { MemberOptions } from './options.ts';
import type { Peers } from './peers.ts';
import { withNewMember, withNodeDetails } from './registry.ts';
import type { RegistryStore } from './registry-store.ts';
import type { Roster } from './roster.ts';
import type { Tunnels } from './tunnels.ts';

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly store: RegistryStore;
  readonly peers: Peers;
  readonly tunnels: Tunnels;
};

export class Participation {
  readonly #parts: Parts;
  #isRecorded = false;
  #refusal: string | undefined;
  /** The etcd member that a copy has used. */
  #displaced: string | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.tunnels.setSuspended(parts.roster.standing !== 'settled');
  }

  /** Gives the other nodes the chance to object before etcd starts. Only a node at a new address waits for the silent ones. */
  async introduce(): Promise<void> {
    const { roster, peers } = this.#parts;
    if (roster.standing === 'settled') await peers.refresh();
    else await Promise.all(roster.peers.map(({ pin }) => peers.poll(pin)));
    this.review();
  }

  /** Whether etcd may run. Suspends or resumes the tunnels. */
  review(): boolean {
    const { options, roster, peers, tunnels } = this.#parts;
    const { log } = options.env;
    const { refusal } = peers;
    tunnels.setSuspended(refusal !== undefined);
    if (refusal !== undefined && refusal !== this.#refusal) {
      log.write(
        'error',
        'the Raft cluster does not accept this node. To replace the node, stop its other process, empty this storage directory and join again (docs/raft-copies.md)',
        { reason: refusal },
      );
    }
    this.#refusal = refusal;
    const { self, state, standing } = roster;
    if (
      standing === 'displaced' &&
      state.recovery === undefined &&
      this.#displaced !== state.data?.memberId
    ) {
      this.#displaced = state.data?.memberId;
      log.write(
        'warn',
        'a copy of this node has run in its place; its Raft data is rebuilt from the other nodes when they have a quorum',
        { address: self?.address ?? '' },
      );
    }
    return refusal === undefined && (this.#displaced === undefined || this.#displaced !== self?.member?.id);
  }

  /** Records this node's details in the registry: after a start, and again whenever the registry has another address for it. */
  async record(): Promise<void> {
    const { options, roster, store, peers } = this.#parts;
    roster.settle();
    if (peers.refusal !== undefined || (this.#isRecorded && roster.standing === 'settled')) return;
    await store.update((registry) => {
      // Reading the registry may have shown that this directory is displaced.
      this.review();
      const next = withNodeDetails(registry, roster.pin, {
        ...options.self,
        etcdVersion: options.etcd.version,
      });
      return this.#displaced === undefined ? next : withNewMember(next, roster.pin, this.#displaced);
    });
    this.#isRecorded = true;
  }
}

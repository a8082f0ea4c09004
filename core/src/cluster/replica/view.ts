/**
 * Builds the `MemberView` through which the rest of the server inspects a Raft member's store: its status, whether it is stale or
 * awaits a copy, and a scrub of all members.
 */
import type { Env } from '../../base/env.ts';
import type { MemberView } from '../../storage/ledger/member/view.ts';
import type { CheckRequests } from './check-requests.ts';
import type { Follower } from './follower.ts';
import type { LocalStore } from './local-store.ts';
import type { Peers } from './peers.ts';
import { isSource } from './retention.ts';
import type { Salvage } from './salvage.ts';

type ViewDeps = Pick<MemberView, 'status'> & {
  readonly env: Env;
  readonly local: LocalStore;
  readonly follower: Follower;
  readonly peers: Peers;
  readonly requests: CheckRequests;
  readonly salvage: Salvage;
};

const POLL_MS = 100;

/**
 * Builds the view. `awaitsCopy` is true if the store is damaged and another member can replace it. `committedIndex` is the
 * highest WAL index known here or at a complete peer. `untried` lists the peers that may still be able to repair this store.
 * `checkAll` starts a scrub on every member, and returns a function that waits for the results.
 */
export function memberView({ env, local, follower, peers, requests, salvage, status }: ViewDeps): MemberView {
  const awaitsCopy = () => status()?.state === 'damaged' && peers.list().some(isSource);
  return {
    status,
    awaitsCopy,
    isStale: () => !follower.isAnchored || follower.gap !== undefined || follower.failure !== undefined,
    committedIndex: () =>
      Math.max(
        local.machine.content.head.index,
        ...peers
          .list()
          .filter(isSource)
          .flatMap(({ status: other }) =>
            other && other.applied > local.position.sequence ? (other.walIndex ?? []) : [],
          ),
      ),
    untried: () =>
      peers
        .list()
        .filter((peer) => !peer.isLive || peer.status?.state !== 'incomplete')
        .filter((peer) => peer.status?.state !== 'damaged' || !salvage.hasTried(peer.id))
        .map(({ id }) => id),
    checkAll() {
      const id = requests.ask();
      void peers.refresh();
      return async (waitMsMax, signal) => {
        const end = env.clock.monotonic() + waitMsMax;
        // A node that awaits a copy has to respond before it steps down.
        while (env.clock.monotonic() < end && !requests.isAnswered(id) && !awaitsCopy()) {
          void peers.refresh();
          await env.timers.sleep(POLL_MS, signal);
        }
        const results = requests.results(id);
        requests.withdraw(id);
        return results;
      };
    },
  };
}

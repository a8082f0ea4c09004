/**
 * Logs when a Raft cluster loses its quorum, what to do about it, and when it is back. The registry lists the cluster's nodes,
 * and `live` has the pins (public key hashes) of those that respond.
 */
import type { Env } from '@holdfast/core/base/env';
import { type LivePins, quorumOf, type Registry, votes } from './registry.ts';

/** How long a cluster may be without a leader before this is logged, ms. It is longer than an election, or a start of all nodes. */
const GRACE_MS = 5000;
const REMINDER_MS = 60_000;

type State =
  | { readonly kind: 'quorum' }
  | { readonly kind: 'leaderless'; readonly since: number }
  | { readonly kind: 'lost'; readonly loggedAt: number };

export class QuorumWatch {
  readonly #env: Pick<Env, 'clock' | 'log' | 'metrics'>;
  readonly #peersFile: string;
  readonly #patienceMs: number;
  #state: State = { kind: 'quorum' };

  constructor(env: Pick<Env, 'clock' | 'log' | 'metrics'>, peersFile: string, multiplier = 1) {
    this.#patienceMs = GRACE_MS * multiplier;
    this.#env = env;
    this.#peersFile = peersFile;
  }

  /** Records the current state. `hasLeader` means that the local member, or that of a responding node, knows a leader. */
  observe(hasLeader: boolean, registry: Registry, live: LivePins): void {
    const { clock, log, metrics } = this.#env;
    const [state, now] = [this.#state, clock.monotonic()];
    metrics.gauge('vault.raft.quorum', hasLeader ? 1 : 0);
    if (hasLeader) {
      if (state.kind === 'lost') log.write('info', 'the Raft cluster has a quorum again');
      this.#state = { kind: 'quorum' };
    } else if (state.kind === 'quorum') {
      this.#state = { kind: 'leaderless', since: now };
    } else if (
      state.kind === 'lost' ? now - state.loggedAt >= REMINDER_MS : now - state.since >= this.#patienceMs
    ) {
      this.#state = { kind: 'lost', loggedAt: now };
      const voters = registry.nodes.filter(votes);
      const silent = voters.filter(({ pin }) => !live.has(pin));
      log.write(
        'error',
        `the Raft cluster has no quorum and cannot serve requests. Start the missing voters; if they are lost for good, rebuild the quorum with ${this.#peersFile} (docs/raft-recovery.md)`,
        {
          voters: voters.length,
          needed: quorumOf(voters.length),
          unreachable: silent.map(({ id, address }) => `${id} (${address})`).join(', '),
        },
      );
    }
  }
}

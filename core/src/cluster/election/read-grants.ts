/**
 * Read grants for standby nodes. Only the active node of a DR primary knows whether the cluster may serve: it runs the startup
 * check, which asks the secondaries whether one was promoted (invariant R8), and holds the write lease. So it grants standby
 * nodes their reads, for a limited time, in the heartbeats.
 *
 * A grant counts from the moment at which the standby asked for it, on the standby's own clock. It therefore ends no later than
 * the write lease behind it, however long a heartbeat was delayed.
 */
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { NODE_ECHO_MS } from '../../base/limits.ts';
import type { Echo, Member } from '../../model/ha/nodes.ts';

/** The maximum length of a grant. A request and its grant take three heartbeats, and the next grant a fourth. */
const GRANT_MS_MAX = 6 * NODE_ECHO_MS;

export type ReadsRole =
  | { readonly kind: 'asking'; readonly isServing: boolean }
  /** `servesForMs` is how long the cluster may certainly serve from now on. */
  | { readonly kind: 'granting'; servesForMs(): number };

export class ReadGrants {
  readonly #env: Pick<Env, 'clock' | 'entropy'>;
  /** Identifies this process, because the monotonic clock restarts with each process. */
  #id: string | undefined;

  constructor(env: Pick<Env, 'clock' | 'entropy'>) {
    this.#env = env;
  }

  /** The fields of this node's next heartbeat. */
  fields(
    role: ReadsRole | undefined,
    members: readonly Member[],
  ): Pick<Echo, 'servesReads' | 'readsAsked' | 'readsGranted'> {
    if (role === undefined) return {};
    if (role.kind === 'asking') {
      this.#id ??= uuid(this.#env.entropy);
      const readsAsked = { id: this.#id, time: Math.floor(this.#env.clock.monotonic()) };
      return { readsAsked, ...(role.isServing && { servesReads: true }) };
    }
    const asked = members.flatMap(({ readsAsked }) => readsAsked ?? []);
    const ms = asked.length === 0 ? 0 : Math.floor(Math.min(role.servesForMs(), GRANT_MS_MAX));
    return ms === 0 ? {} : { readsGranted: Object.fromEntries(asked.map(({ id, time }) => [id, time + ms])) };
  }

  /** Returns how much longer this standby node may serve reads. */
  leftMs(members: readonly Member[]): number {
    const id = this.#id;
    if (id === undefined) return 0;
    const now = this.#env.clock.monotonic();
    return members.reduce((ms, { readsGranted }) => Math.max(ms, (readsGranted?.[id] ?? now) - now), 0);
  }
}

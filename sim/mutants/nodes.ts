/** Bugs in what several nodes over one database agree on. */
import type { Mutant } from '../src/mutants/mutant.ts';

export const NODE_MUTANTS: readonly Mutant[] = [
  {
    name: 'link-without-the-lease',
    file: 'cluster/cluster-node.ts',
    find: 'leasedNetwork(deps.vault.network, ha)',
    replace: 'deps.vault.network',
    breaks: 'a paused node whose lease expired still acts as primary toward a secondary',
    profile: 'nodes-dr',
  },
  {
    name: 'an-unanswered-commit-is-sent-on',
    file: 'kernel/run-matrix.ts',
    find: "if (pass.phase === 'no-effect') pass.phase = 'committing';",
    replace: '',
    breaks: 'a request whose node lost its lease during the commit is retried and runs twice',
    profile: 'commit-unanswered',
  },
  {
    name: 'the-fence-is-not-looked-at',
    file: 'server/src/storage/postgresql/engine.ts',
    find: 'if (row?.[0] !== 1) await this.#confirm(turn, next, unsure);',
    replace: '',
    breaks: 'a node acknowledges a write that the database fenced',
    profile: 'nodes',
  },
  {
    name: 'commits-are-not-counted',
    file: 'server/src/storage/turn.ts',
    find: 'return { ...turn, commits: turn.commits + 1 };',
    replace: 'return turn;',
    breaks: 'a database that lost the latest commits accepts new ones',
    profile: 'database-failover',
  },
  {
    name: 'answers-past-its-lease',
    file: 'cluster/leadership.ts',
    find: "return this.#status !== 'lost' && this.#env.clock.monotonic() < this.lease.until();",
    replace: "return this.#status !== 'lost';",
    breaks: 'a paused node whose lease expired serves stale reads',
    profile: 'nodes',
  },
  {
    name: 'lost-records-are-not-put-back',
    file: 'ledger/open.ts',
    find: 'if (missing.length > 0) await this.apply(missing);',
    replace: '',
    breaks: 'a node does not replay the WAL entries that the database lost',
    profile: 'database-failover',
  },
  {
    name: 'the-first-leader-for-ever',
    file: 'cluster/membership.ts',
    find: 'this.#leader = await this.#leaser.holder();',
    replace: 'this.#leader ??= await this.#leaser.holder();',
    breaks: 'a standby node keeps forwarding to a dead node',
    profile: 'nodes',
  },
  {
    name: 'sent-on-after-it-ran',
    file: 'kernel/respond.ts',
    find: '...(refusal instanceof NotActive && { misdirected: true }),',
    replace: '...(refusal.status >= 500 && { misdirected: true }),',
    breaks: 'a request that may have run is forwarded again to the next active node',
    profile: 'nodes',
  },
];

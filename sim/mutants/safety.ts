/** Bugs in synchronous mode and in the write lease. */
import type { Mutant } from '../src/mutants/mutant.ts';

const GUARD = 'replication/dr/safety/write-guard.ts';

export const SAFETY_MUTANTS: readonly Mutant[] = [
  {
    name: 'a-timeout-counts-as-confirmed',
    file: GUARD,
    find: 'if (holders() >= wanted) return',
    replace: 'return',
    breaks: 'a synchronous write succeeds when its confirmation times out',
    profile: 'synchronous',
  },
  {
    name: 'one-secondary-counts-for-all',
    file: GUARD,
    find: 'const holders = () => sessionsHolding(sessions(), index).length',
    replace: 'const holders = () => sessionsHolding(sessions(), index).length * wanted',
    breaks: 'remote:2 is acknowledged after only one confirmation',
    profile: 'synchronous-two',
  },
  {
    name: 'confirmed-one-record-early',
    file: 'replication/dr/safety/quorum.ts',
    find: 'durable >= index',
    replace: 'durable >= index - 1',
    breaks: 'the confirmation of the previous WAL entry counts for a write',
    profile: 'synchronous',
  },
  {
    name: 'a-suspension-says-remote',
    file: GUARD,
    find: 'return required === wanted ? durability :',
    replace: 'return required <= wanted ? durabilityText(wanted) :',
    breaks: 'a promoted cluster without secondaries reports remote durability',
    profile: 'synchronous',
  },
  {
    name: 'a-repeated-deletion-does-not-wait',
    file: 'requests/kernel/durability/await-secondaries.ts',
    find: 'pass.admitted || assertsState(pass)',
    replace: 'pass.admitted',
    breaks: 'a no-op deletion is acknowledged without waiting for secondaries',
    profile: 'synchronous',
  },
  {
    name: 'promoted-within-the-lease',
    file: 'replication/dr/commands/promote.ts',
    find: 'await grantor.awaitExpiry(state.signal());',
    replace: '',
    breaks: 'a secondary is promoted while its primary holds the write lease',
    profile: 'write-lease',
  },
  {
    name: 'a-restart-forgets-the-grant',
    file: 'replication/dr/safety/lease-grantor.ts',
    find: 'this.#bind(this.#stored());',
    replace: '',
    breaks: 'a restarted secondary is promoted before the write lease expires',
    profile: 'write-lease',
  },
  {
    name: 'the-lease-counts-from-its-arrival',
    file: 'replication/dr/primary/lease-requests.ts',
    find: '...request.sent',
    replace: '...momentOf(this.#clock)',
    breaks: 'a delayed grant outlasts the promotion wait of the secondary',
    profile: 'write-lease',
  },
  {
    name: 'the-lease-is-checked-before-the-commit-only',
    file: GUARD,
    find: 'failover === undefined && !this.mayWrite()',
    replace: 'false',
    breaks: 'a slow commit is acknowledged after the write lease has expired',
    profile: 'write-lease',
  },
];

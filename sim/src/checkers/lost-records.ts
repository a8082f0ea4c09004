/** Which WAL entries count as lost when a cluster gives up a part of its history. */
import { STAGED_WRITES_PREFIX } from '@holdfast/core/storage/barrier/set-keys';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { Fact } from '../world/history.ts';
import { ABSENCES_KEY, MEMBERS_KEY, PROGRESS_KEY } from '../world/performance-set.ts';
import type { World } from '../world/world.ts';

const OF_CLIENTS = /^local\/(token|lease|cubbyhole|logical|auth)\//;

/** The WAL entries from index `from` to `head`, without those that only copy what other clusters of a performance set have sent. */
export function ownRecords(world: World, head: Head, from: number): readonly Fact[] {
  return world.history
    .chain(head.hash)
    .slice(from - 1)
    .flatMap((hash) => world.history.records.get(hash) ?? [])
    .filter((fact) => !isCopy(fact));
}

function isCopy({ record: { ops } }: Fact): boolean {
  return (
    ops.some(
      ({ key, value }) =>
        key === MEMBERS_KEY ||
        key === ABSENCES_KEY ||
        key.startsWith(STAGED_WRITES_PREFIX) ||
        (key === PROGRESS_KEY && value !== undefined),
    ) && !ops.some(({ key }) => OF_CLIENTS.test(key))
  );
}

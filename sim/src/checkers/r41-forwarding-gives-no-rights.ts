import { GRANT_POLICY } from '../actors/performance/commands.ts';
import type { Fact } from '../world/history.ts';
import type { PerformanceSet, SharedWrite } from '../world/performance-set.ts';
import type { SetInvariant } from './checker.ts';
import { writesIn } from './shared-writes.ts';

const GRANT_KEY = `shared/core/policy/acl/${GRANT_POLICY}`;

export const R41: SetInvariant = {
  id: 'R41',
  sentence:
    "No caller gains rights by being forwarded: the primary's current policies and the secondary's filter decide.",
  watch: (set) => ({
    committed({ fresh }) {
      for (const fact of fresh) {
        for (const write of writesIn(set, fact)) {
          if (isAllowed(set, write, fact)) continue;
          const { value, subject, machine } = write;
          set.environment.violate(
            'R41',
            `${fact.origin} wrote ${value} to ${subject} for a client of ${machine.name} that may not`,
          );
        }
      }
    },
  }),
};

/** Whether the policies allow the write, according to the writing cluster's data just before it. */
function isAllowed(set: PerformanceSet, write: SharedWrite, { origin, record }: Fact): boolean {
  const region = set.regionOf({ name: origin });
  const before = (key: string) => set.versionsAt(region, record.previousHash, key).at(-1)?.value;
  switch (write.right) {
    case 'always':
      return true;
    case 'never':
      return false;
    case 'create':
      return before(set.keyOf(write)) === undefined;
    case 'granted':
      return set.entries.text(before(GRANT_KEY)).includes('update');
  }
}

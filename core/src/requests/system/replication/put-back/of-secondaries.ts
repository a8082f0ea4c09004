/**
 * The put-back rule for lost revocations of performance secondaries. A lost enrolment is not put back.
 * `isNew` means that the lost writes created the entry, and `untouched` that
 * this cluster has not changed it since the failover. `otherwise` is the operator's message when `plan` returns undefined.
 */

import { namedRows, type PutBack, REVOKES, versionsOf } from '../../../../model/logical/lost-writes.ts';
import { isSameEnrolment } from '../../../../replication/link/enroll/registry.ts';
import { revokeSecondary } from '../../../../replication/performance/commands/primary.ts';
import {
  type KnownSecondary,
  ROLE_KEY,
  SECONDARIES_PREFIX,
} from '../../../../replication/performance/rows.ts';
import type { Core } from '../../../kernel/core.ts';

const REVOKE = 'replication/performance/primary/revoke-secondary';

export function revokedSecondaries({ replication }: Core): PutBack {
  return {
    ...namedRows('performance-secondary', SECONDARIES_PREFIX, `${REVOKE}/`),
    locate: async () => REVOKE,
    needs: [ROLE_KEY],
    otherwise:
      'A performance secondary was added, or the performance role changed. Compare "known_secondaries" with what you expect, and repeat the command.',
    async plan(at, rows) {
      const { tx, related, isNew, untouched } = at;
      // A demotion deletes these entries too, so nothing is put back if the lost writes changed the performance role.
      if (isNew || related.has(ROLE_KEY)) return undefined;
      const { lost, here } = await versionsOf<KnownSecondary>(at, rows);
      if (here === undefined) return lost ? undefined : { action: 'delete', state: 'same', apply() {} };
      if (lost && isSameEnrolment(lost, here)) return undefined;
      return {
        action: 'delete',
        name: here.id,
        state: untouched ? 'ready' : 'conflict',
        apply: async () => void (await revokeSecondary(replication.performance.roles, tx, here.id)),
      };
    },
    restrictions: async () => [REVOKES],
  };
}

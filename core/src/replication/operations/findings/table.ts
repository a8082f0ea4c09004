/**
 * Everything that the checks of a node can find, for readiness and the doctor. A check decides which finding applies, and returns
 * `finding(name, values)`. The row has the state, the condition, the type of the values, and the words.
 */
import { finderOf } from '@holdfast/api/checks';
import { DOCTOR_FINDINGS } from './doctor.ts';
import { FAILOVER_FINDINGS } from './failover.ts';
import { HOST_FINDINGS } from './host.ts';
import { KEY_FINDINGS } from './keys.ts';
import { PERFORMANCE_FINDINGS } from './performance.ts';
import { REPLICATION_FINDINGS } from './replication.ts';
import { SOURCE_FINDINGS } from './source.ts';

export const finding = finderOf({
  ...REPLICATION_FINDINGS,
  ...SOURCE_FINDINGS,
  ...KEY_FINDINGS,
  ...HOST_FINDINGS,
  ...FAILOVER_FINDINGS,
  ...PERFORMANCE_FINDINGS,
  ...DOCTOR_FINDINGS,
});

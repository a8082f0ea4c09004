/** The flag `-without-witness`, which allows a manual promotion although the witness is unreachable and so cannot record it. */

import { OVERRIDES } from '@holdfast/api/overrides';
import { flags } from '../../../flags/flag.ts';

export const WITHOUT_WITNESS_FLAG = flags({
  'without-witness': {
    kind: 'bool',
    usage: OVERRIDES.withoutWitness,
  },
});

export const NEEDS_WITHOUT_WITNESS =
  'The witness is unreachable, so this cluster cannot stop a primary that still reaches it (split brain). Make sure that the primary is down, then add -without-witness.';

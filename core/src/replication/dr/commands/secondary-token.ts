/** Issues an activation token for a new DR secondary, and adds that secondary to this primary's registry. */

import { badRequest } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { issueActivation, type SecondaryTokenOptions } from '../../link/enroll/issue.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { DrContext } from '../context.ts';
import { addSecondary } from '../known-secondaries.ts';
import { mustAllow } from '../role.ts';
import { TEXT } from '../texts.ts';
import { ENROLMENT } from './resolve-token.ts';

export async function secondaryToken(
  dr: DrContext,
  tx: Tx,
  options: SecondaryTokenOptions,
): Promise<Response> {
  mustAllow(dr.state.role(), 'secondary-token');
  const row = dr.state.row();
  if (row.mode !== 'primary') throw badRequest(TEXT.notPrimary);
  const { setId, authority, server } = row;
  return issueActivation(
    dr.deps,
    {
      kind: ENROLMENT,
      setId,
      authority,
      server,
      rotation: rotationOf(dr.deps.barrier),
      ...dr.self.addresses(),
      nodeAddresses: dr.self.identity(setId).clusterAddresses,
      enroll: (one) => addSecondary(tx, one),
    },
    options,
  );
}

import { sysReplicationDrPrimarySecondaryToken } from '@holdfast/api/endpoints/sys-replication';
import { systemRoute } from '../../../../kernel/core.ts';
import { tokenOptions } from '../../token-options.ts';

export const replicationDrPrimarySecondaryTokenRoute = systemRoute(sysReplicationDrPrimarySecondaryToken, {
  update: (context) => context.core.replication.secondaryToken(context.tx, tokenOptions(context)),
});

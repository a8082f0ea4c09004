/**
 * The commands of a DR primary. With `carried-rekey` a former primary hands over a rekey that the failover lost, so that this
 * cluster uses the same key shares.
 */

import {
  sysReplicationDrPrimaryDemote,
  sysReplicationDrPrimaryDisable,
  sysReplicationDrPrimaryEnable,
  sysReplicationDrPrimaryRejoinToken,
  sysReplicationDrPrimaryRevokeSecondary,
  sysReplicationDrPrimarySecondaryToken,
} from '@holdfast/api/endpoints/sys-replication';
import { sysReplicationDrPrimaryCarriedRekey } from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import { warned } from '../../../../model/logical/request.ts';
import { listSecondaries } from '../../../../replication/dr/known-secondaries.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { retireRootKey } from '../../rotate/root.ts';
import { tokenOptions } from '../token-options.ts';

export const drPrimaryRoutes = [
  systemRoute(sysReplicationDrPrimaryCarriedRekey, {
    update: async ({ core, fields }) => ({
      data: { lacking: await core.replication.lostRekey.take(fields) },
    }),
  }),
  systemRoute(sysReplicationDrPrimaryDemote, {
    update: ({ core, fields }) => core.replication.demote(fields.cluster),
  }),
  systemRoute(sysReplicationDrPrimaryDisable, {
    update: ({ core, fields }) => core.replication.disable({ force: fields.force }),
  }),
  systemRoute(sysReplicationDrPrimaryEnable, {
    update: ({ core, fields }) =>
      core.replication.enablePrimary({ primaryClusterAddr: fields.primary_cluster_addr }),
  }),
  systemRoute(sysReplicationDrPrimaryRejoinToken, {
    update: (context) =>
      context.core.replication.secondaryToken(context.tx, { ...tokenOptions(context), isRejoin: true }),
  }),
  systemRoute(sysReplicationDrPrimaryRevokeSecondary, {
    async update({ core, request, fields: { id } }) {
      const hasRootKey = (await core.store.read(listSecondaries)).some(
        (one) => one.id === id && one.usedBy !== undefined,
      );
      const response = await core.replication.revokeSecondary({ id });
      // A resumed rejoin revokes only its own earlier enrolment, and that cluster is to keep the key.
      return hasRootKey && !request.isFromPeer ? warned(await retireRootKey(core)) : response;
    },
  }),
  systemRoute(sysReplicationDrPrimarySecondaryToken, {
    update: (context) => context.core.replication.secondaryToken(context.tx, tokenOptions(context)),
  }),
];

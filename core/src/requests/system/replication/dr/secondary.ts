/** The commands of a DR secondary. */

import {
  sysGenerateOperationTokenAttempt,
  sysGenerateOperationTokenUpdate,
} from '@holdfast/api/endpoints/sys-generate-root';
import {
  sysReplicationDrSecondaryConfigReload,
  sysReplicationDrSecondaryDisable,
  sysReplicationDrSecondaryEnable,
  sysReplicationDrSecondaryGeneratePublicKey,
  sysReplicationDrSecondaryOperationTokenDelete,
  sysReplicationDrSecondaryPromote,
  sysReplicationDrSecondaryUpdatePrimary,
} from '@holdfast/api/endpoints/sys-replication';
import { badRequest } from '../../../../base/refusal.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import type { TokenCeremony } from '../../../../storage/seal/ceremonies.ts';
import { type Core, systemRoute } from '../../../kernel/core.ts';
import { attemptHandlers, updateHandler } from '../../generate-root/handlers.ts';
import { connectOptions } from '../connect-options.ts';
import { originOf } from './workflow.ts';

/**
 * Returns the ceremony that generates an operation token. Only a cluster that serves no clients has operation tokens: a DR
 * secondary, and a fenced primary. A sealed node does not know its role yet, and the ceremony itself refuses.
 */
function operationTokenCeremony(core: Core): TokenCeremony {
  if (core.nodeState() === 'active') throw badRequest('Not a DR secondary.');
  return core.ceremonies.drOperationToken;
}

export const drSecondaryRoutes = [
  systemRoute(sysReplicationDrSecondaryConfigReload, {
    async update({ fields }) {
      if (fields.subsystem !== 'license')
        throw badRequest(`subsystem ${JSON.stringify(fields.subsystem)} cannot be reloaded`);
      return NO_CONTENT;
    },
  }),
  systemRoute(sysReplicationDrSecondaryDisable, {
    update: ({ core, fields }) => core.replication.disable({ force: fields.force }),
  }),
  systemRoute(sysReplicationDrSecondaryEnable, {
    update: ({ core, fields }) => core.replication.enableSecondary(connectOptions(fields, fields.token)),
  }),
  systemRoute(
    sysGenerateOperationTokenAttempt,
    attemptHandlers('generate-operation-token', operationTokenCeremony),
  ),
  systemRoute(sysGenerateOperationTokenUpdate, {
    update: updateHandler('generate-operation-token', operationTokenCeremony),
  }),
  systemRoute(sysReplicationDrSecondaryGeneratePublicKey, {
    update: ({ core }) => core.replication.generatePublicKey(),
  }),
  systemRoute(sysReplicationDrSecondaryOperationTokenDelete, {
    async update({ core }) {
      await core.replication.deleteOperationToken();
      return NO_CONTENT;
    },
  }),
  systemRoute(sysReplicationDrSecondaryPromote, {
    update: ({ core, fields, caller, request }) =>
      core.replication.promote({
        primaryClusterAddr: fields.primary_cluster_addr,
        force: fields.force,
        withoutWitness: fields.without_witness,
        ...originOf({ caller, request }),
      }),
  }),
  systemRoute(sysReplicationDrSecondaryUpdatePrimary, {
    update: ({ core, fields }) =>
      core.replication.updatePrimary({
        ...connectOptions(fields, fields.token),
        updatePrimaryAddrs: fields.update_primary_addrs,
        force: fields.force,
      }),
  }),
];

/** The commands and paths filters of a performance primary. */

import {
  sysReplicationPerformancePrimaryDemote,
  sysReplicationPerformancePrimaryDisable,
  sysReplicationPerformancePrimaryDynamicFilter,
  sysReplicationPerformancePrimaryEnable,
  sysReplicationPerformancePrimaryMountFilter,
  sysReplicationPerformancePrimaryMountFilters,
  sysReplicationPerformancePrimaryPathsFilter,
  sysReplicationPerformancePrimaryPathsFilters,
  sysReplicationPerformancePrimaryRejoinToken,
  sysReplicationPerformancePrimaryRevokeSecondary,
  sysReplicationPerformancePrimarySecondaryToken,
} from '@holdfast/api/endpoints/sys-replication-performance';
import { heldMounts, intersection } from '../../../../model/mounts/mount-set.ts';
import { disable } from '../../../../replication/performance/commands/disable.ts';
import {
  demote,
  enablePrimary,
  revokeSecondary,
  secondaryToken,
} from '../../../../replication/performance/commands/primary.ts';
import { dynamicFilter, mountsFor } from '../../../../replication/performance/filters/filters.ts';
import { SECONDARIES } from '../../../../replication/performance/rows.ts';
import { systemRoute, systemRoutes } from '../../../kernel/core.ts';
import { demandOfMount } from '../../../kernel/durability/mount-demands.ts';
import { SYSTEM_MOUNT } from '../../../kernel/routing/system-mount.ts';
import { retireRootKey } from '../../rotate/root.ts';
import { tokenOptions } from '../token-options.ts';
import { checkFilterRequest, filterHandlers, listFilters } from './filter-handlers.ts';

export const performancePrimaryRoutes = [
  ...systemRoutes(sysReplicationPerformancePrimaryDemote, {
    update: ({ core }) => demote(core.replication.performance.roles),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryDisable, {
    update: ({ core }) => disable(core.replication.performance.roles, 'primary'),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryDynamicFilter, {
    async read({ core, tx, fields }) {
      checkFilterRequest(core, fields.id);
      const sent = intersection(await mountsFor(tx, fields.id), await heldMounts(tx));
      return { data: await dynamicFilter(core, tx, sent) };
    },
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryEnable, {
    update: ({ core, fields }) =>
      enablePrimary(core.replication.performance.roles, fields.primary_cluster_addr),
  }),
  systemRoute(sysReplicationPerformancePrimaryRejoinToken, {
    update: (context) =>
      secondaryToken(context.core.replication.performance.roles, context.tx, {
        ...tokenOptions(context),
        isRejoin: true,
      }),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryRevokeSecondary, {
    async update({ core, tx, fields: { id } }) {
      const { guard, performance } = core.replication;
      const known = await core.store.read((read) => SECONDARIES.list(read));
      if (!known.some((one) => one.id === id && one.usedBy !== undefined))
        return revokeSecondary(performance.roles, tx, id);
      // The revocation commits first, or the secondary would get the next root key too.
      const demands = [demandOfMount(core, SYSTEM_MOUNT)];
      await guard.admit(demands);
      const response = await core.store.transact((own) => revokeSecondary(performance.roles, own, id));
      await guard.confirm(demands);
      return { ...response, warnings: [...(response.warnings ?? []), ...(await retireRootKey(core))] };
    },
  }),
  ...systemRoutes(sysReplicationPerformancePrimarySecondaryToken, {
    update: (context) =>
      secondaryToken(context.core.replication.performance.roles, context.tx, tokenOptions(context)),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryMountFilters, { list: listFilters }),
  ...systemRoutes(
    sysReplicationPerformancePrimaryMountFilter,
    filterHandlers({ allow: 'whitelist', deny: 'blacklist' }),
  ),
  ...systemRoutes(sysReplicationPerformancePrimaryPathsFilters, { list: listFilters }),
  ...systemRoutes(
    sysReplicationPerformancePrimaryPathsFilter,
    filterHandlers({ allow: 'allow', deny: 'deny' }),
  ),
];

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
    update: ({ core }) => core.replication.performance.demote(),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryDisable, {
    update: ({ core }) => core.replication.performance.disable('primary'),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryDynamicFilter, {
    async read({ core, tx, fields }) {
      checkFilterRequest(core, fields.id);
      const sent = intersection(await mountsFor(tx, fields.id), await heldMounts(tx));
      return { data: await dynamicFilter(core, tx, sent) };
    },
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryEnable, {
    update: ({ core, fields }) => core.replication.performance.enablePrimary(fields.primary_cluster_addr),
  }),
  systemRoute(sysReplicationPerformancePrimaryRejoinToken, {
    update: (context) =>
      context.core.replication.performance.secondaryToken(context.tx, {
        ...tokenOptions(context),
        isRejoin: true,
      }),
  }),
  ...systemRoutes(sysReplicationPerformancePrimaryRevokeSecondary, {
    async update({ core, tx, fields: { id } }) {
      const { guard, performance } = core.replication;
      const known = await core.store.read((read) => SECONDARIES.list(read));
      if (!known.some((one) => one.id === id && one.usedBy !== undefined))
        return performance.revokeSecondary(tx, id);
      // The revocation commits first, or the secondary would get the next root key too.
      const demands = [demandOfMount(core, SYSTEM_MOUNT)];
      await guard.admit(demands);
      const response = await core.store.transact((own) => performance.revokeSecondary(own, id));
      await guard.confirm(demands);
      return { ...response, warnings: [...(response.warnings ?? []), ...(await retireRootKey(core))] };
    },
  }),
  ...systemRoutes(sysReplicationPerformancePrimarySecondaryToken, {
    update: (context) =>
      context.core.replication.performance.secondaryToken(context.tx, tokenOptions(context)),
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

/** sys/plugins/reload/backend/status: the result of a global reload on this cluster. */
import { sysPluginsReloadStatus } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { rfc3339 } from '../../../../../base/time.ts';
import { globalReloads } from '../../../../../model/mounts/plugin-reloads.ts';
import { type SystemContext, systemRoute, withSystemExternalCall } from '../../../../kernel/core.ts';

const read = withSystemExternalCall({
  async prepare({ tx, core, fields }: SystemContext<typeof sysPluginsReloadStatus>) {
    const reload = (await globalReloads(tx)).find(
      ({ id, namespaceId }) => id === fields.reload_id && (!tx.namespace || tx.namespace.id === namespaceId),
    );
    return { core, reload };
  },
  async call({ core, reload }) {
    const result = reload && (await core.mounts.plugins.reloaded(reload.id));
    if (result === undefined) return {};
    return { [core.identity()?.clusterName ?? '']: { timestamp: rfc3339(result.time), error: result.error } };
  },
  handle: async ({ fields }, results) => ({ data: { reload_id: fields.reload_id, results } }),
});

export const pluginsReloadStatusRoute = systemRoute(sysPluginsReloadStatus, { read });

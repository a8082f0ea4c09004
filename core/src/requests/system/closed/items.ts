/** Deletes an item that the conversion of a Vault or OpenBao snapshot left closed (stored but unusable). */
import { sysClosedItem } from '@holdfast/api/endpoints/sys-closed';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { deleteSomeOfClosedItem } from '../../../model/mounts/closed.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';

export const closedItemRoute = systemRoute(sysClosedItem, {
  // A closed namespace can have more entries than one transaction deletes.
  delete: withExternalCall({
    // The kernel passes a SystemContext to every sys route.
    prepare: async (context) => (context as SystemContext<typeof sysClosedItem>).fields.id,
    async call(id, { writeAll }) {
      for (let isLeft = true; isLeft;) isLeft = await writeAll((tx) => deleteSomeOfClosedItem(tx, id));
    },
    handle: async () => NO_CONTENT,
  }),
});

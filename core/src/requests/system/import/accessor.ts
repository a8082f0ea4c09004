/** sys/import/accessor: gives a mount the accessor that it had on the server being imported. */

import { sysImportAccessor } from '@holdfast/api/endpoints/sys-import';
import { sameNamespace } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { mountPrefix, pathInNamespace } from '../../../model/mounts/mount.ts';
import { mountByAccessorInCluster, storeMount } from '../../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { serial } from '../../kernel/matrix/serial.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt } from './given.ts';

export const accessorRoute = withSubject(
  systemRoute(sysImportAccessor, { update: serial(update) }),
  subjectOfField,
);

async function update({ tx, core, fields }: SystemContext<typeof sysImportAccessor>): Promise<Response> {
  const { mount } = await mountViewAt(tx, fields.mount);
  const accessor = idOf(fields.accessor);
  const owner = await mountByAccessorInCluster(tx, accessor);
  if (owner === undefined) {
    await storeMount(tx, { ...mount, accessor }, paceOf(core.env));
    // The source manages the same accounts.
    if (backendAt(core.backends, mount)?.jobs?.some((job) => job.changesOutside))
      await core.replication.copyState.noteImported(tx, mountPrefix(mount));
  } else if (owner.uuid !== mount.uuid)
    throw badRequest(
      `${sameNamespace(owner.namespace, tx.namespace) ? pathInNamespace(owner) : 'a mount in another namespace'} has the accessor ${accessor}`,
    );
  return NO_CONTENT;
}

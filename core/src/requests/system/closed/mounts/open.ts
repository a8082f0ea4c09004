/**
 * Opens a mount that the conversion of a Vault or OpenBao snapshot left closed, so that it serves requests. Its plugin must be
 * registered.
 */

import { sysClosedMountOpen } from '@holdfast/api/endpoints/sys-closed';
import { paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { whyUnregistered } from '../../../../model/mounts/closed.ts';
import { pluginOfMount } from '../../../../model/mounts/external-plugins.ts';
import { quoted } from '../../../../model/mounts/mount-path.ts';
import { mountByAccessorInCluster, storeMount } from '../../../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { serial } from '../../../kernel/matrix/serial.ts';

async function open({ tx, core, fields }: SystemContext<typeof sysClosedMountOpen>): Promise<Response> {
  const mount = await mountByAccessorInCluster(tx, fields.accessor);
  if (mount === undefined) throw badRequest(`no mount has the accessor ${quoted(fields.accessor)}`);
  const { closed, ...opened } = mount;
  const missing = await whyUnregistered(tx, pluginOfMount(mount));
  if (missing !== undefined) throw badRequest(`this mount cannot be opened: ${missing}`);
  if (closed) await storeMount(tx, opened, paceOf(core.env));
  tx.afterCommit(() => core.mounts.wakeJobs(opened));
  return NO_CONTENT;
}

export const closedMountOpenRoute = systemRoute(sysClosedMountOpen, { update: serial(open) });

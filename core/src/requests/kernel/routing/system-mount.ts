/** The mount of `sys/`, which exists even while the mount table cannot be read. */
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { DEFAULT_CONFIG } from '../../../model/mounts/table.ts';

export const SYSTEM_MOUNT: MountEntry = {
  table: 'mounts',
  path: 'sys/',
  type: 'system',
  description: 'system endpoints used for control, policy and debugging',
  uuid: 'system',
  accessor: 'system_00000000',
  local: false,
  sealWrap: true,
  externalEntropyAccess: false,
  options: null,
  config: { ...DEFAULT_CONFIG, passthroughRequestHeaders: ['Accept'] },
  runningVersion: CORE_PLUGIN_VERSION,
};

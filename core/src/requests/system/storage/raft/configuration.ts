import { sysStorageRaftConfiguration } from '@holdfast/api/endpoints/sys-storage-raft';
import { type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { thisNode } from './this-node.ts';

const show: SystemHandler<typeof sysStorageRaftConfiguration> = async ({ core }) => {
  const self = thisNode(core);
  const peers = (await core.raft?.servers()) ?? [{ ...self, voter: true }];
  const servers = peers.map(({ id, address, voter }) => ({
    node_id: id,
    address,
    leader: id === self.id,
    voter,
    protocol_version: '3',
  }));
  return { data: { config: { servers, index: 0 } } };
};

export const storageRaftConfigurationRoute = systemRoute(sysStorageRaftConfiguration, {
  read: show,
  update: show,
});

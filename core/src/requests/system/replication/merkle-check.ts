import {
  sysReplicationDrSecondaryMerkleCheck,
  sysReplicationMerkleCheck,
} from '@holdfast/api/endpoints/sys-replication';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';

const check = ({ core }: Pick<SystemContext, 'core'>) => core.replication.merkleCheck();

export const merkleCheckRoutes = [
  systemRoute(sysReplicationMerkleCheck, { read: check, update: check }),
  systemRoute(sysReplicationDrSecondaryMerkleCheck, { update: check }),
];

/** sys/leases/revoke-force and its old path: leases are deleted even if their engines fail to revoke them. */
import { sysLeasesRevokeForce, sysRevokeForce } from '@holdfast/api/endpoints/sys-leases';
import { systemRoute } from '../../kernel/core.ts';
import { revokeBelow } from './revoke-prefix.ts';

const update = revokeBelow({ force: true });

export const leasesRevokeForceRoute = systemRoute(sysLeasesRevokeForce, { update });
export const revokeForceRoute = systemRoute(sysRevokeForce, { update });

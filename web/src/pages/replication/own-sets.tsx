import { sysAuth } from '@holdfast/api/endpoints/sys-auth';
import { sysMounts } from '@holdfast/api/endpoints/sys-mounts';
import type { Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { StrandedSets } from './stranded-sets.tsx';
import type { ReplicationType } from './types.ts';

/**
 * Lists the stranded sets that are stored on this cluster, with the session's token. In the capability checks, `x` is a
 * placeholder for a set's ID.
 */
export function OwnSets({ type }: { readonly type: ReplicationType }) {
  const path = `sys/replication/${type}/stranded`;
  const whyNot = useDenialReason([`${path}/x`, `${path}/x/records`]);
  const engines = useRead(sysMounts);
  const methods = useRead(sysAuth);
  const mounts = new Map([
    ...pathsByUuid(engines.answer?.data ?? {}, ''),
    ...pathsByUuid(methods.answer?.data ?? {}, 'auth/'),
  ]);
  return (
    <StrandedSets
      type={type}
      mounts={mounts}
      whyNotDrop={whyNot(`${path}/x`, 'delete', 'sudo')}
      whyNotExport={whyNot(`${path}/x/records`, 'read', 'sudo')}
    />
  );
}

/** Returns pairs of mount UUID and path from the data of sys/mounts or sys/auth. `prefix` is a prefix for each path. */
function pathsByUuid(listing: Json, prefix: string): readonly (readonly [string, string])[] {
  return Object.entries(listing).flatMap(([path, entry]) => {
    const uuid = typeof entry === 'object' && entry !== null && 'uuid' in entry ? entry.uuid : undefined;
    return typeof uuid === 'string' ? [[uuid, `${prefix}${path}`] as const] : [];
  });
}

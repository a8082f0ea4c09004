import type { sysReplicationDrPrimarySecondaryToken } from '@holdfast/api/endpoints/sys-replication';
import type { SecondaryTokenOptions } from '../../../replication/link/enroll/issue.ts';
import type { SystemContext } from '../../kernel/core.ts';

type Asked = Pick<
  SystemContext<typeof sysReplicationDrPrimarySecondaryToken>,
  'fields' | 'given' | 'request'
>;

/** `-wrap-ttl` says how long the token is good as `ttl` does; of both the shorter time counts. */
export function tokenOptions({ fields, given, request }: Asked): SecondaryTokenOptions {
  const asked = request.wrapTtlMs || fields.ttl;
  const ttlMs = given.has('ttl') ? Math.min(fields.ttl, asked) : asked;
  return { id: fields.id, ttlMs, secondaryPublicKey: fields.secondary_public_key };
}

import type { sysReplicationDrPrimarySecondaryToken } from '@holdfast/api/endpoints/sys-replication';
import type { SecondaryTokenOptions } from '../../../replication/link/enroll/issue.ts';
import type { SystemContext } from '../../kernel/core.ts';

type TokenCall = Pick<
  SystemContext<typeof sysReplicationDrPrimarySecondaryToken>,
  'fields' | 'given' | 'request'
>;

/** Builds the options of an activation token. `-wrap-ttl` sets its lifetime as `ttl` does; if both are given, the shorter applies. */
export function tokenOptions({ fields, given, request }: TokenCall): SecondaryTokenOptions {
  const asked = request.wrapTtlMs || fields.ttl;
  const ttlMs = given.has('ttl') ? Math.min(fields.ttl, asked) : asked;
  return { id: fields.id, ttlMs, secondaryPublicKey: fields.secondary_public_key };
}

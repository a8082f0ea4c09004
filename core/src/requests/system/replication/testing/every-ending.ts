/**
 * What scenarios/every-ending.slow.test.ts needs besides the steps of every-write.ts. An ending is a request that revokes, destroys or
 * deletes something.
 */
import type { Json } from '../../../../model/logical/request.ts';
import { post, type Request, type Step } from './every-write.ts';
import { of } from './unwritten.ts';

const ending = (line: string, body: Json = {}, probe: Request | null = null): Step => ({
  line,
  body,
  fate: 'ends',
  probe,
});
const LEASE = post('sys/leases/lookup', { lease_id: '$o3Lease' });
const LOAN = { line: 'GET ldap/library/narrow/status' };
const ACCOUNT = { service_account_names: '$account' };
const UUID = '4a4a4a4a-4a4a-4a4a-4a4a-4a4a4a4a4a4a';

/** The targets that `BEFORE` lacks. */
export const TARGETS: readonly Request[] = [
  post('auth/approle/role/ids/secret-id', {}, { generated: 'data.secret_id' }),
  post('ldap/library/narrow/check-out', {}, { account: 'data.service_account_name' }),
  post('cubbyhole/note', { v: 1 }),
];

/** Further ending requests. Those of `sys/` without a probe have no live target. */
export const MORE_ENDINGS: readonly Step[] = [
  ending(
    'POST auth/approle/role/ids/secret-id/destroy',
    { secret_id: '$generated' },
    post('auth/approle/role/ids/secret-id/lookup', { secret_id: '$generated' }),
  ),
  ending('POST ldap/library/narrow/check-in', ACCOUNT, LOAN),
  ending('POST ldap/library/manage/narrow/check-in', ACCOUNT, LOAN),
  ending('POST sys/leases/revoke/$o3Lease', {}, LEASE),
  ending('POST sys/leases/revoke-prefix/ssh/creds/otp', {}, LEASE),
  ending('POST sys/leases/revoke-force/ssh/creds/otp', {}, LEASE),
  ending('POST sys/replication/dr/primary/revoke-secondary', { id: 'secondary' }),
  ending('DELETE sys/replication/dr/backup/config/nightly'),
  ending('DELETE sys/storage/raft/snapshot-auto/config/nightly'),
  ending(`DELETE sys/storage/raft/snapshot-load/${UUID}`),
  ending(`DELETE sys/recovery/status/${UUID}`),
  ending(`DELETE sys/closed/items/${UUID}`),
  ending('DELETE sys/plugins/catalog/secret/plugin'),
  ending('DELETE sys/plugins/pins/secret/plugin'),
  ending('DELETE sys/plugins/catalog/plugin'),
  ending('DELETE sys/loggers/core'),
  ending(`DELETE sys/replication/dr/stranded/7-${'4a'.repeat(8)}`),
];

/** Maps the path of a step to the same path below another parent in its mount. */
export const OTHER_PARENTS: readonly (readonly [RegExp, string])[] = [
  [/\/role\/ids\//, '/role/narrow/'],
  [/\/narrow\/check-in/, '/gone/check-in'],
];

/** The endings without a case, by reason. Each is `<backend> <path>`; the other paths of the same declaration count with it. */
export const UNTRIED: Readonly<Record<string, readonly string[]>> = {
  'It names no item and has no parent: it ends the one that the cluster or the caller has.': [
    ...of(
      'sys',
      `export generate-root/attempt import/batch-tokens loggers rekey/backup rekey/recovery-key-backup rekey/init rekey-recovery-key/init
      rekey/verify rekey-recovery-key/verify replication/dr/grace replication/dr/secondary/generate-operation-token/attempt
      replication/dr/secondary/operation-token/delete storage/raft/conversion`,
    ),
    ...of('token', 'revoke-self'),
  ],
  'It refuses every request here: it needs Raft storage, another replication role or a setting of the server.':
    of(
      'sys',
      `raw/{path...} storage/raft/remove-peer replication/performance/primary/revoke-secondary
    replication/performance/primary/paths-filter/{id} replication/performance/primary/mount-filter/{id} replication/performance/retained/{id}`,
    ),
  'It always refuses.': of('kv-v2', '{path...}'),
  'The request holds the whole certificate, and its signature covers the URL.': of('pki', 'acme/revoke-cert'),
};

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { type Area, sameReads } from '../area.ts';

const TUNING = {
  description: 'tuned',
  default_lease_ttl: '90m',
  max_lease_ttl: '9h',
  listing_visibility: 'unauth',
  audit_non_hmac_request_keys: ['a'],
  audit_non_hmac_response_keys: ['b'],
  passthrough_request_headers: ['X-In'],
  allowed_response_headers: ['X-Out'],
};

const SETTINGS = {
  'sys/mounts/system/kv': { type: 'kv', local: true, seal_wrap: true, config: { force_no_cache: true } },
  'sys/mounts/system/kv/tune': TUNING,
  'sys/mounts/system/slow': { type: 'kv' },
  'sys/auth/system-roles': { type: 'approle', local: true, config: { token_type: 'default-batch' } },
  'sys/auth/system-users': { type: 'userpass' },
  'sys/auth/system-users/tune': {
    ...TUNING,
    token_type: 'batch',
    user_lockout_config: {
      lockout_threshold: '2',
      lockout_duration: '1h',
      lockout_counter_reset_duration: '2h',
    },
  },
  'sys/auth/token/tune': { audit_non_hmac_request_keys: ['display_name'] },
  'sys/policies/acl/system/old': { policy: 'path "system/kv/*" { policy = "write" }' },
  'sys/policies/password/system': { policy: 'length = 12\nrule "charset" { charset = "abc" }' },
  'sys/config/cors': { allowed_origins: ['https://app.example'], allowed_headers: ['X-App'] },
  'sys/config/ui/headers/X-System': { values: ['a', 'b'] },
  'sys/config/auditing/request-headers/x-system': { hmac: true },
  'sys/rotate/config': { interval: '48h', max_operations: 2_000_000 },
  'sys/quotas/config': { enable_rate_limit_response_headers: true, rate_limit_exempt_paths: ['sys/health'] },
  'sys/quotas/rate-limit/system-path': {
    path: 'system/slow/a*',
    rate: 1,
    interval: '1h',
    block_interval: '1m',
  },
  'sys/quotas/rate-limit/system-role': { path: 'auth/system-roles', role: 'web', rate: 5.5 },
};

/** The target keeps its own built-in mounts, and OpenBao counts only by address. */
const NOT_EXPORTED = ['uuid', 'group_by'];

const area: Area = async (source, { exported }) => {
  for (const [path, body] of Object.entries(SETTINGS)) await source.must('POST', path, body);
  const { policy } = await source.read('sys/policies/acl/default');
  await source.putPolicy('default', `${policy}\npath "system/kv/no" { capabilities = ["deny"] }`);
  await source.must('POST', 'sys/mounts/system/generic', { type: 'generic' });
  await source.must('POST', 'system/generic/a', { b: 'c' });

  await source.must('POST', 'auth/system-users/users/ann', { password: 'right' });
  const logIn = async (site: Site, password: string) =>
    (await site.tryLogin('auth/system-users/login/ann', { password })).status;
  for (const password of ['wrong', 'wrong']) await logIn(source, password);

  const log = join(source.node.folder, 'system-audit.log');
  await source.must('POST', 'sys/audit/system', {
    type: 'file',
    options: { file_path: log, hmac_accessor: 'false' },
  });
  await source.must('POST', 'sys/audit/system-local', {
    type: 'file',
    local: true,
    options: { file_path: 'discard' },
  });
  const { hash } = (await source.must('POST', 'sys/audit-hash/system', { input: 'after the restore' })).data;

  const builtIn = ['sys/mounts/sys', 'sys/mounts/identity', 'sys/mounts/cubbyhole', 'sys/auth/token'];
  return {
    'mounts, policies and settings read the same': await sameReads(
      source,
      [...Object.keys(SETTINGS), ...builtIn, 'sys/policies/acl/default', 'sys/audit', 'system/generic/a'],
      [
        'running_plugin_version',
        'deprecation_status',
        'modified',
        'version',
        ...(exported ? NOT_EXPORTED : []),
      ],
    ),
    async 'the audit log goes on with the same hashes'(target) {
      await target.must('POST', 'system/kv/a', { value: 'after the restore' });
      assert.ok(readFileSync(log, 'utf8').includes(`"value":"${hash}"`));
    },
    async 'a rate limit holds'(target) {
      assert.equal(await target.statusOf('system/slow/ab'), 404);
      assert.equal(await target.statusOf('system/slow/ab'), 429);
    },
    async 'a user stays locked out until an operator unlocks them'(target) {
      assert.equal(await logIn(target, 'right'), 403);
      const { accessor } = await target.read('sys/auth/system-users');
      await target.must('POST', `sys/locked-users/${accessor}/unlock/ann`, {});
      assert.equal(await logIn(target, 'right'), 200);
    },
  };
};

export default area;

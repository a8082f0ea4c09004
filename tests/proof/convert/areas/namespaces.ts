import assert from 'node:assert/strict';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { type Area, sameReads } from '../area.ts';
import { fillIdentity } from '../people.ts';

const [OUTER, INNER, LOCKED] = ['namespaces-a/', 'namespaces-a/inner/', 'namespaces-locked/'];

const area: Area = async (source, { name, exported }) => {
  if (name !== 'openbao') return {};
  const entries = [
    'sys/namespaces/namespaces-a',
    `${OUTER}sys/namespaces/inner`,
    'sys/namespaces/namespaces-locked',
  ];
  for (const path of entries) await source.must('POST', path, { custom_metadata: { path } });
  for (const namespace of [OUTER, INNER, LOCKED]) {
    await source.must('POST', `${namespace}sys/mounts/kv`, { type: 'kv' });
    await source.must('POST', `${namespace}kv/a`, { namespace });
    await source.must('POST', `${namespace}sys/policies/acl/all`, {
      policy: 'path "*" { capabilities = ["read"] }',
    });
  }
  const tokenIn = async (site: Site, namespace: string, type = 'service'): Promise<string> =>
    (await site.must('POST', `${namespace}auth/token/create`, { policies: ['all'], type, ttl: '1h' })).auth
      .client_token;
  const [outer, inner] = [await tokenIn(source, OUTER), await tokenIn(source, INNER)];
  const quota = 'sys/quotas/rate-limit/namespaces';
  await source.must('POST', quota, { path: OUTER, rate: 10_000, inheritable: true });
  const { unlock_key } = (await source.must('POST', 'sys/namespaces/api-lock/lock/namespaces-locked', {}))
    .data;
  const reach = (site: Site, token: string) =>
    Promise.all([OUTER, INNER, LOCKED].map((at) => site.statusOf(`${at}kv/a`, token)));
  return {
    'namespaces keep their IDs, metadata and mounts': await sameReads(
      source,
      [...entries, quota, `${INNER}kv/a`, `${OUTER}kv/a`, `${INNER}sys/auth/token`, `${INNER}sys/mounts/kv`],
      // The token type `default` acts as `default-service`. OpenBao always groups a quota by IP address.
      [
        'uuid',
        'locked',
        'token_type',
        'running_plugin_version',
        'deprecation_status',
        ...(exported ? ['group_by'] : []),
      ],
    ),
    ...(await fillIdentity(source, INNER, exported?.origin === 'holdfast')),
    async 'a locked namespace opens only with its key, or after an export with a root token'(target) {
      const unlock = 'sys/namespaces/api-lock/unlock/namespaces-locked';
      assert.equal((await target.call('POST', unlock, { unlock_key: 'another' })).status, 400);
      assert.deepEqual(await reach(target, target.rootToken), [200, 200, 503]);
      await target.must('POST', unlock, exported ? {} : { unlock_key });
      assert.deepEqual(await reach(target, target.rootToken), [200, 200, 200]);
    },
    async 'old and new tokens stay within their namespace'(target) {
      assert.deepEqual(await reach(target, outer), [200, 200, 403]);
      for (const token of [inner, await tokenIn(target, INNER), await tokenIn(target, INNER, 'batch')])
        assert.deepEqual(await reach(target, token), [403, 200, 403]);
    },
    async 'a restored namespace can be deleted'(target) {
      const path = `${OUTER}sys/namespaces/inner`;
      await target.must('DELETE', path);
      await until('its name is free', async () => (await target.call('POST', path, {})).status === 200);
      assert.equal(await target.statusOf(`${INNER}kv/a`), 404);
      assert.equal(await target.statusOf('auth/token/lookup-self', inner), 403);
    },
  };
};

export default area;

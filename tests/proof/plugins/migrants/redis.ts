/** The Redis database plugin, external in Vault too. It has a name of its own, so the built-in one cannot stand in. */
import assert from 'node:assert/strict';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { insist, type Site } from '../../../../tools/cluster/site.ts';
import { needPlugin } from '../../../../tools/need.ts';
import { DATABASES } from '../../databases/servers.ts';
import type { SetUp } from '../migrant.ts';

export const redis: SetUp = async (t, vault, directory) => {
  const binary = directory.add(needPlugin('vault-plugin-database-redis'));
  const { config, creation, addUser, letsIn, run } = await DATABASES.redis(t);
  const administrator = await addUser('vault');
  await run('ACL SETUSER vault +@all');
  await addUser('app');
  await vault.must('PUT', 'sys/plugins/catalog/database/external-redis', binary);
  await vault.must('POST', 'sys/mounts/database', { type: 'database' });
  await vault.must('POST', 'database/config/cache', {
    ...config,
    ...administrator,
    plugin_name: 'external-redis',
    allowed_roles: '*',
  });
  await vault.must('POST', 'database/rotate-root/cache', {});
  await vault.must('POST', 'database/roles/reader', {
    db_name: 'cache',
    creation_statements: [creation],
    default_ttl: '1h',
  });
  await vault.must('POST', 'database/static-roles/app', {
    db_name: 'cache',
    username: 'app',
    rotation_period: '24h',
  });

  async function read(site: Site, path: string): Promise<AnyJson> {
    const answer = await insist(site, path, undefined, 'GET');
    assert.ok(await letsIn(answer.data), `Redis refuses ${path}`);
    return answer;
  }
  const { lease_id, data } = await read(vault, 'database/creds/reader');
  return {
    async use(site) {
      await read(site, 'database/creds/reader');
      const former = await read(site, 'database/static-creds/app');
      await insist(site, 'database/rotate-role/app', {});
      assert.notEqual((await read(site, 'database/static-creds/app')).data.password, former.data.password);
    },
    async revoke(site) {
      await insist(site, 'sys/leases/renew', { lease_id });
      assert.ok(await letsIn(data));
      await insist(site, 'sys/leases/revoke', { lease_id, sync: true });
      assert.ok(!(await letsIn(data)));
    },
  };
};

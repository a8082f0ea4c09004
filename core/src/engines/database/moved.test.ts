/** A performance secondary drops its users after their mount has moved into a namespace. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DatabaseFailure, type Databases } from '../../base/databases.ts';
import { Regions } from '../../testing/regions.ts';
import { PERFORMANCE } from '../../testing/sites.ts';

test("the server's socket serves the revocation, but no address or statement of the tenant", async () => {
  const regions = new Regions();
  const sent: string[] = [];
  const session: Databases['session'] = async (_lane, { isConfined, url }, _signal, work) => {
    if (isConfined) throw new DatabaseFailure('unreached', 'a mount in a namespace cannot use a Unix socket');
    return work(async (statement) => {
      sent.push(`${url} ${statement}`);
      return [];
    });
  };
  regions.outside = { ...regions.accounts, databases: { session } };
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await a.write('sys/namespaces/team');
  await a.write('sys/mounts/db', { type: 'database' });
  const names = ['same', 'changed'];
  for (const name of names) {
    await a.write(`db/config/${name}`, {
      ...{ plugin_name: 'postgresql-database-plugin', connection_url: `host=/${name}`, allowed_roles: '*' },
      ...{ username: name, password: 'first', verify_connection: false },
    });
    await a.write(`db/roles/${name}`, {
      db_name: name,
      creation_statements: 'CREATE ROLE "{{name}}"',
      revocation_statements: 'DROP ROLE "{{name}}"',
    });
  }
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  for (const name of names) assert.equal((await regions.settle(b.read(`db/creds/${name}`))).status, 200);
  regions.network.cut(a.address, b.address);
  await a.write('sys/remount', { from: 'db', to: 'team/db' });
  await a.write('team/db/roles/same', { revocation_statements: 'CREATE ROLE tenant' });
  await a.write('team/db/config/changed', { connection_url: 'host=/tenant', verify_connection: false });
  regions.network.heal(a.address, b.address);
  await regions.inStep(a, b);
  await regions.env.clock.advance(3000);
  assert.deepEqual((await b.send('list', 'sys/leases/lookup/db/creds/')).at('data.keys'), ['changed/']);
  assert.match(String(sent), /host=\/same DROP ROLE/);
  assert.doesNotMatch(String(sent), /tenant/);
});

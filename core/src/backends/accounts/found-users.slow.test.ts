/** Tests, for every engine, the put-back of a lease whose user may already have a new lease from the search for lost users. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { awsWorld } from '../../testing/backends/aws.ts';
import { AclServer, CONNECTION } from '../../testing/backends/database.ts';
import { type Answer, DR, Sites } from '../../testing/sites.ts';
import { CONFIG, MemoryDirectory, ROLE } from '../directory/testing/memory-directory.ts';
import { refuseDeleted } from './found-users.ts';
import { noteFound } from './serials.ts';

const loginOf = (user: Answer) => ({
  username: user.text('data.username'),
  password: user.text('data.password'),
});

/** A fixture for each engine, with the role `reader`, whose users live 100 s. */
const ENGINES = {
  async aws(sites: Sites, username_template: string) {
    const { a, works } = await awsWorld(sites);
    await a.write('aws/config/root', { username_template });
    return { a, works };
  },
  async database(sites: Sites, username_template: string) {
    const databases = new AclServer();
    sites.outside = { ...sites.accounts, databases };
    const a = await sites.add('a');
    await a.write('sys/mounts/database', { type: 'database' });
    await a.write('database/config/cache', { ...CONNECTION, username_template });
    await a.write('database/roles/reader', { db_name: 'cache', default_ttl: 100 });
    return { a, works: (user: Answer) => databases.letsIn(loginOf(user)) };
  },
  async ldap(sites: Sites, username_template: string) {
    const directories = new MemoryDirectory();
    sites.outside = { ...sites.accounts, directories };
    const a = await sites.add('a');
    await a.write('sys/mounts/ldap', { type: 'ldap' });
    await a.write('ldap/config', CONFIG);
    await a.write('ldap/role/reader', { ...ROLE, username_template });
    return { a, works: (user: Answer) => directories.letsIn(loginOf(user)) };
  },
};

for (const [engine, setUp] of Object.entries(ENGINES)) {
  async function afterFailover(template = 'v-{{random 20}}') {
    const sites = new Sites();
    const { clock } = sites.env;
    const { a, works } = await setUp(sites, template);
    const b = await sites.add('b');
    await a.write(`${DR}/primary/enable`);
    await sites.enable(a, b);
    await sites.part(a, b);
    const path = `${engine}/creds/reader`;
    const user = await a.read(path);
    const lease_id = user.text('lease_id');
    await sites.settle(a.write('sys/leases/renew', { lease_id, increment: 300 }));
    await sites.settle(a.write(`${DR}/primary/demote`));
    await sites.settle(b.operate('promote'));
    await clock.advance(6000);
    await sites.rejoin(b, a);
    const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
    return {
      ...{ sites, b, path, lease_id },
      works: () => works(user),
      putBack: () => sites.settle(b.write(set, { all: true })),
      states: async () => (await b.read(set)).rows('data.writes', 'kind', 'state'),
      renew: () => sites.settle(b.send('update', 'sys/leases/renew', { lease_id, increment: 500 })),
      async leases() {
        const keys = (await b.send('list', `sys/leases/lookup/${path}/`)).at('data.keys') ?? [];
        return (keys as string[]).map((key) => `${path}/${key}`);
      },
      async pass(seconds: number) {
        clock.setNow(clock.now() + (seconds - 6) * 1000);
        await clock.advance(6000);
      },
    };
  }

  test(`${engine}: a lease that is put back replaces that of the search, and decides how long the user lives`, async () => {
    const { sites, b, lease_id, works, putBack, states, renew, leases, pass } = await afterFailover();
    const [found] = await leases();
    assert.ok(found !== undefined && found !== lease_id);
    await putBack();
    assert.deepEqual([await leases(), await states()], [[lease_id], ['lease same']]);
    await sites.settle(b.write('sys/leases/revoke', { lease_id: found }));
    await pass(200);
    assert.deepEqual([works(), await leases(), (await renew()).status], [true, [lease_id], 200]);
    await pass(490);
    assert.ok(works());
    await pass(20);
    assert.deepEqual([works(), await leases()], [false, []]);
  });

  test(`${engine}: the lease of a user that this cluster has deleted is not put back`, async () => {
    for (const isRevoked of [true, false]) {
      const { sites, b, path, works, putBack, states, renew, leases, pass } = await afterFailover();
      await (isRevoked ? sites.settle(b.write(`sys/leases/revoke-prefix/${path}`)) : pass(120));
      assert.deepEqual([works(), await states()], [false, ['lease conflict']]);
      await putBack();
      assert.deepEqual([await leases(), (await renew()).status], [[], 400]);
    }
  });

  test(`${engine}: a user that no search can find ends with the lease that is put back`, async () => {
    const { works, putBack, renew, leases, pass } = await afterFailover('v-{{unix_time}}');
    assert.deepEqual(await leases(), []);
    await putBack();
    assert.deepEqual([works(), (await renew()).status], [true, 200]);
    await pass(510);
    assert.equal(works(), false);
  });
}

test('no lease renews a user that was deleted with the lease of the search', async () => {
  const user = { connection: 'c', epoch: 'e', serial: 1 };
  await mapStore().transact(async (view) => {
    await refuseDeleted(view, user);
    noteFound(view, user, 'lease');
    await assert.rejects(refuseDeleted(view, user), /has been deleted/);
  });
});

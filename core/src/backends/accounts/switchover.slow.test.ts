/** Credentials that somebody has changed by hand. The same in every engine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awsWorld } from '../../testing/backends/aws.ts';
import { AclServer, CONNECTION } from '../../testing/backends/database.ts';
import { DR, Sites } from '../../testing/sites.ts';
import { CONFIG, MemoryDirectory } from '../directory/testing/memory-directory.ts';

const ROLE = { username: 'app', rotation_period: '24h' };

const ENGINES = {
  async aws(sites: Sites) {
    const { a, aws } = await awsWorld(sites);
    await sites.settle(a.write('aws/static-roles/app', ROLE));
    aws.users.get('app')?.keys.pop();
    return { a, kept: () => [aws.users.get('app')?.keys.length === 1], warning: /IAM does not list/ };
  },
  async 'aws, imported'(sites: Sites) {
    const { a, aws } = await awsWorld(sites);
    const key = { access_key: 'AKIAGONE', secret_key: 'gone', id: aws.users.get('app')?.id };
    await a.write('aws/static-roles/app', { ...ROLE, ...key });
    return { a, kept: () => [aws.users.get('app')?.keys.length === 1], warning: /IAM does not list/ };
  },
  async database(sites: Sites) {
    const databases = new AclServer();
    sites.outside = { ...sites.accounts, databases };
    const a = await sites.add('a');
    await a.write('sys/mounts/database', { type: 'database' });
    await a.write('database/config/cache', CONNECTION);
    await a.write('database/static-roles/app', { ...ROLE, db_name: 'cache' });
    const users = ['app', 'imported'];
    for (const user of users) databases.users.set(user, 'by hand');
    const imported = { ...ROLE, db_name: 'cache', username: 'imported', skip_import_rotation: true };
    for (const password of ['first', 'first', 'second'])
      await a.write('database/static-roles/imported', { ...imported, password });
    assert.equal((await a.read('database/static-creds/imported')).at('data.password'), 'second');
    return {
      a,
      kept: () => users.map((user) => databases.users.get(user) === 'by hand'),
      warning: /does not log in from this host/,
    };
  },
  async ldap(sites: Sites) {
    const users = ['app', 'free', 'rotated'];
    let directory = new MemoryDirectory(...users);
    sites.outside = {
      ...sites.accounts,
      directories: {
        keyPairProblem: directory.keyPairProblem,
        session: (...all) => directory.session(...all),
      },
    };
    const a = await sites.add('a');
    await a.write('sys/mounts/ldap', { type: 'ldap' });
    await a.write('ldap/config', CONFIG);
    await a.write('ldap/static-role/app', ROLE);
    await a.write('ldap/library/pool', { service_account_names: 'free', skip_import_rotation: true });
    await a.write('ldap/library/own', { service_account_names: 'rotated' });
    directory = new MemoryDirectory(...users);
    const kept = () => users.map((username) => directory.letsIn({ username, password: `${username}-pw` }));
    return { a, kept, warning: /does not bind from this host/ };
  },
};

for (const [engine, setUp] of Object.entries(ENGINES)) {
  test(`${engine}: switchovers only warn of a credential that does not work, and a failover replaces it`, async () => {
    const sites = new Sites();
    const { clock, log } = sites.env;
    const { a, kept, warning } = await setUp(sites);
    const b = await sites.add('b');
    await a.write(`${DR}/primary/enable`);
    await sites.enable(a, b);
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      await sites.settle(from.write(`${DR}/primary/demote`));
      await sites.settle(to.operate('promote'));
      await clock.advance(12_000);
      assert.ok(!kept().includes(false));
      assert.match(JSON.stringify(log.lines), warning);
      await sites.rejoin(to, from);
    }
    await sites.part(a, b);
    await sites.settle(a.write(`${DR}/primary/demote`));
    await sites.settle(b.operate('promote'));
    await clock.advance(12_000);
    assert.ok(!kept().includes(true));
  });
}

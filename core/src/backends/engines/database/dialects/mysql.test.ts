import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DatabaseFailure, type Query } from '../../../../base/databases.ts';
import { cluster } from '../../../../testing/backends/database.ts';

test('a user of another host than % is dropped, also without the list of accounts or a random name', async () => {
  const accounts = new Set(['fixed@%']);
  const query: Query = async (text, values = []) => {
    if (text.startsWith('SELECT')) throw new DatabaseFailure('refused', 'SELECT command denied');
    if (text.startsWith('DROP')) accounts.delete(values.join('@'));
    else accounts.add(text.replace(/CREATE USER |'/g, ''));
    return [];
  };
  const { must, write, read, pass } = await cluster(
    { session: (_lane, _target, _signal, work) => work(query) },
    {},
  );
  await must('update', 'sys/mounts/database', { type: 'database' });
  await write('roles/app', {
    db_name: 'shop',
    default_ttl: 60,
    creation_statements: "CREATE USER '{{name}}'@'10.%'",
  });
  for (const username_template of ['', 'fixed']) {
    await write('config/shop', {
      plugin_name: 'mysql-database-plugin',
      connection_url: 'tcp(db.test)/',
      allowed_roles: '*',
      username_template,
    });
    assert.ok(accounts.has(`${(await read('creds/app'))['username']}@10.%`));
    await pass(70);
    assert.deepEqual([...accounts], ['fixed@%']);
  }
});

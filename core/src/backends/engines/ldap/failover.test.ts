/** What a promoted cluster repairs in a directory that is large, or that it has only begun to manage. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { ldapWorld } from '../../../testing/backends/directory.ts';
import { PEOPLE, ROLE } from '../../directory/testing/memory-directory.ts';

test('a lost user is found among more entries than a search may return, and beside a role whose search fails', async () => {
  for (const hasOtherRole of [false, true]) {
    const { write, read, directory, disk, promote } = await ldapWorld('ldap');
    directory.sizeLimit = 4;
    await write('role/app', ROLE);
    const creation_ldif = `dn: uid={{.Username}},${PEOPLE}\nuid: {{.Username}}`;
    if (hasOtherRole) await write('role/any', { ...ROLE, creation_ldif, username_template: '{{random 20}}' });
    const copy = disk.clone();
    const user = await read('creds/app');
    const { pass } = await promote(copy);
    await pass(6);
    assert.ok(directory.letsIn(user));
    await pass(110);
    assert.equal(directory.letsIn(user), false);
  }
});

test('a lost first check-out of an imported account ends', async () => {
  const { write, directory, disk, restart, promote } = await ldapWorld('ldap');
  await write('library/pool', { service_account_names: 'svc1', skip_import_rotation: true });
  const copy = disk.clone();
  await (await restart(disk.clone())).pass(10);
  assert.ok(directory.letsIn({ username: 'svc1', password: 'svc1-pw' }));
  const loan = (await write('library/pool/check-out'))['data'] as Json;
  await (await promote(copy)).pass(10);
  assert.equal(directory.letsIn(loan), false);
});

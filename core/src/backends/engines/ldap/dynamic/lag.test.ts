import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryFailure, RESULT } from '../../../../base/directories.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { ldapWorld } from '../../../../testing/backends/directory.ts';
import { ROLE } from '../../../directory/testing/memory-directory.ts';

test('a new user keeps its lease while a replica does not have it', async () => {
  const { directory, write, must, call, pass } = await ldapWorld('ldap', {
    url: 'ldap://a.test,ldap://b.test',
  });
  await write('role/r', ROLE);
  const { lease_id, data } = await must('read', 'ldap/creds/r');
  const unknown = () =>
    Promise.reject(new DirectoryFailure('refused', 'no such object', RESULT.noSuchObject));
  directory.relay = (session) => ({ ...session, search: unknown, change: unknown });
  assert.match(
    String((await call('update', 'sys/leases/revoke', { lease_id, sync: true })).json['errors']),
    /is new/,
  );
  directory.relay = (session) => session;
  await pass(105);
  assert.equal(directory.letsIn(data as Json), false);
});

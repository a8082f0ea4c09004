import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryFailure, RESULT } from '../../base/directories.ts';
import { ldapWorld } from '../../testing/backends/directory.ts';
import { DR, Sites } from '../../testing/sites.ts';
import { ADMIN, CONFIG, MemoryDirectory } from './testing/memory-directory.ts';

/** Simulates a replica that forwards the next change, but applies it only when the returned function is called. */
function delayNextChange(directory: MemoryDirectory, failure?: DirectoryFailure): () => void {
  let changed = {};
  directory.afterChange = () => {
    changed = { ...directory.at(ADMIN) };
    directory.put(ADMIN, { userpassword: ['first'] });
    if (failure !== undefined) throw failure;
  };
  return () => directory.put(ADMIN, changed);
}

test('a bind password that takes effect only after its check is not lost', async () => {
  const { write, refusal, directory, disk, restart } = await ldapWorld('ldap');
  const replicate = delayNextChange(directory);
  assert.match(await refusal('update', 'rotate-root'), /does not bind/);
  await write('library/before', { service_account_names: 'svc1' });
  replicate();
  await (await restart(disk.clone())).write('library/after', { service_account_names: 'svc2' });
});

test('a bind password is not lost when the directory refuses the repetition of its change', async () => {
  for (const code of [RESULT.constraintViolation, RESULT.unwillingToPerform]) {
    const { write, refusal, directory } = await ldapWorld('ldap');
    const replicate = delayNextChange(directory, new DirectoryFailure('lost', 'the connection ended'));
    assert.match(await refusal('update', 'rotate-root'), /connection ended/);
    directory.beforeChange = () => {
      throw new DirectoryFailure('refused', 'not again', code);
    };
    assert.match(await refusal('update', 'rotate-root'), /not again/);
    replicate();
    await write('rotate-root');
  }
});

test('the bind password of the auth method is key material, like that of the engine', async () => {
  const sites = new Sites();
  sites.outside = { ...sites.accounts, directories: new MemoryDirectory() };
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  await a.write('sys/mounts/ldap', { type: 'ldap' });
  await a.write('sys/auth/ldap', { type: 'ldap' });
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.part(a, b);
  for (const path of ['ldap/config', 'auth/ldap/config'])
    assert.match((await sites.settle(a.write(path, CONFIG))).text('warnings'), /secondary/, path);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, Sites } from '../../testing/sites.ts';
import { CONFIG, MemoryDirectory } from './testing/memory-directory.ts';

for (const [mount, table, rotation] of [
  ['ldap', 'mounts', 'rotate-root'],
  ['auth/ldap', 'auth', 'config/rotate-root'],
]) {
  test(`put-back restores a bind password of ${mount} that is too many rotations ahead to be found`, async () => {
    const sites = new Sites();
    sites.outside = { ...sites.accounts, directories: new MemoryDirectory() };
    const [a, b] = [await sites.add('a'), await sites.add('b')];
    const path = `${mount}/${rotation}`;
    await a.write(`sys/${table}/ldap`, { type: 'ldap' });
    await a.write(`${mount}/config`, CONFIG);
    await a.write(`${DR}/primary/enable`);
    await sites.enable(a, b);
    await sites.part(a, b);
    for (let n = 0; n < 10; n++) await sites.settle(a.write(path));
    await sites.settle(b.operate('promote'));
    await sites.rejoin(b, a);
    assert.match((await sites.settle(b.send('update', path))).text('errors'), /failed to bind as binddn/);
    const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
    assert.deepEqual((await b.read(`${DR}/put-back/${id}`)).rows('data.writes', 'state', 'path'), [
      `ready ${path}`,
    ]);
    await sites.settle(b.write(`${DR}/put-back/${id}`, { all: true }));
    await sites.settle(b.write(path));
  });
}

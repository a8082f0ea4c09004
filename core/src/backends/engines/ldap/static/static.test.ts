import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../../../base/bytes.ts';
import { DirectoryFailure, RESULT } from '../../../../base/directories.ts';
import { ldapWorld } from '../../../../testing/backends/directory.ts';
import { DEFAULT_SETTINGS } from '../../../directory/connection.ts';
import { passwordChange } from '../../../directory/passwords.ts';
import { ADMIN, PEOPLE } from '../../../directory/testing/memory-directory.ts';

const APP = { username: 'svc1', rotation_period: '1h' };

test('a static role rotates at its creation, on request and after its period, in a folder', async () => {
  const { write, read, must, pass, directory } = await ldapWorld('ldap');
  await write('static-role/Team/App', APP);
  let before = await read('static-cred/team/app');
  assert.match(String(before['password']), /^[A-Za-z0-9]{64}$/);
  for (const rotate of [() => write('rotate-role/team/app'), () => pass(3602)]) {
    await rotate();
    assert.equal(directory.letsIn(before), false);
    const now = await read('static-cred/team/app');
    assert.ok(directory.letsIn(now) && now['last_password'] === before['password']);
    before = now;
  }
  const listed = async (folder: string) => (await must('list', `ldap/static-role/${folder}`))['data'];
  assert.deepEqual([await listed(''), await listed('team/')], [{ keys: ['team/'] }, { keys: ['app'] }]);
  assert.equal(directory.failedBinds, 0);
});

test('an invalid role is refused and stores nothing, and an account has one owner', async () => {
  const { write, must, refusal, directory } = await ldapWorld('ldap');
  await write('static-role/app', APP);
  await write('library/pool', { service_account_names: 'svc2' });
  for (const [body, error] of [
    [{ username: 'SVC1 ' }, /^400 .*already managed/],
    [{ username: 'svc2' }, /^400 .*already managed/],
    [{ username: 'sv*' }, /received 0/],
    [{ username: 'root', dn: ADMIN.toUpperCase() }, /use rotate-root/],
    [{ username: 'svc3', rotation_period: 1 }, /^400 .*5 seconds/],
  ] as const) {
    assert.match(await refusal('update', 'static-role/other', { ...APP, ...body }), error);
    assert.match(await refusal('read', 'static-role/other'), /^404/);
  }
  assert.match(await refusal('update', 'static-role/app', { username: 'svc3' }), /^400 cannot update/);
  assert.deepEqual(directory.at(ADMIN)?.['userpassword'], ['first']);
  await must('delete', 'ldap/static-role/app');
  await write('static-role/other', APP);
});

test('a role that skips its first rotation keeps the password until its period ends', async () => {
  const { write, read, pass, directory } = await ldapWorld('ldap', {
    skip_static_role_import_rotation: true,
  });
  await write('static-role/app', { ...APP, password: 'svc1-pw' });
  await pass(3000);
  assert.equal((await read('static-cred/app'))['password'], 'svc1-pw');
  await pass(610);
  assert.equal(directory.letsIn({ username: 'svc1', password: 'svc1-pw' }), false);
});

test('a crash before or after the change leaves store and directory in agreement', async () => {
  for (const path of ['rotate-role/app', 'rotate-root']) {
    for (const hook of ['beforeChange', 'afterChange'] as const) {
      const { write, directory, disk, restart, refusal } = await ldapWorld('ldap');
      await write('static-role/app', APP);
      let copy = disk;
      directory[hook] = () => {
        copy = disk.clone();
        throw new DirectoryFailure('lost', 'the connection ended');
      };
      assert.match(await refusal('update', path), /^500/);
      const next = await restart(copy);
      await next.pass(10);
      assert.ok(directory.letsIn(await next.read('static-cred/app')), `${path} ${hook}`);
      await next.write('rotate-role/app');
      assert.equal(directory.at(ADMIN)?.['userpassword']?.[0] === 'first', path !== 'rotate-root');
    }
  }
});

test('after a failover applications keep their password, also where the previous one still binds', async () => {
  for (const acceptsPrevious of [false, true]) {
    const { write, read, directory, disk, promote } = await ldapWorld('ldap');
    directory.acceptsPrevious = acceptsPrevious;
    await write('static-role/app', APP);
    await write('static-role/quiet', { ...APP, username: 'svc2' });
    const copy = disk.clone();
    for (let n = 0; n < 3; n++) await write('rotate-root');
    for (let n = 0; n < (acceptsPrevious ? 2 : 1); n++) await write('rotate-role/app');
    const held = [await read('static-cred/app'), await read('static-cred/quiet')];
    const promoted = await promote(copy);
    for (const [at, name] of ['app', 'quiet'].entries())
      assert.equal((await promoted.read(`static-cred/${name}`))['password'], held[at]?.['password']);
  }
});

test('a password that a failover cannot find is replaced after two failed binds', async () => {
  const { write, directory, disk, promote } = await ldapWorld('ldap');
  await write('static-role/app', APP);
  directory.put(`cn=svc1,${PEOPLE}`, { cn: ['svc1'], userpassword: ['set by hand'] });
  assert.ok(directory.letsIn(await (await promote(disk.clone())).read('static-cred/app')));
  assert.equal(directory.failedBinds, 2);
});

test('through an outage readers get the old password and a warning, and a rejected password is not tried again', async () => {
  const { write, read, must, pass, refusal, directory } = await ldapWorld('ldap');
  await write('static-role/app', APP);
  const before = await read('static-cred/app');
  directory.isAway = true;
  await pass(3610);
  assert.partialDeepStrictEqual(await must('read', 'ldap/static-cred/app'), {
    data: { password: before['password'], ttl: 0 },
    warnings: [
      'The engine could not rotate or check this password, and keeps retrying: directory.test is away',
    ],
  });
  directory.isAway = false;
  await pass(70);
  assert.equal(directory.letsIn(before), false);
  const [dn, current] = [`cn=svc1,${PEOPLE}`, await read('static-cred/app')];
  let rejected = {};
  directory.afterChange = () => {
    rejected = { username: 'svc1', password: directory.at(dn)?.['userpassword']?.[0] };
    directory.put(dn, { cn: ['svc1'], userpassword: [String(current['password'])] });
    throw new DirectoryFailure('refused', 'it contains the name', RESULT.constraintViolation);
  };
  assert.match(await refusal('update', 'rotate-role/app'), /contains the name/);
  await write('rotate-role/app');
  assert.deepEqual(
    [directory.letsIn(rejected), directory.letsIn(await read('static-cred/app'))],
    [false, true],
  );
});

test('each schema has its own password attribute', () => {
  const written = (schema: string, usesPhrases = false) => {
    const schedule = { periodMs: 0, cron: '', windowMs: 0, since: 0 };
    const change = passwordChange(
      { settings: { ...DEFAULT_SETTINGS, schema }, schedule, usesPhrases },
      'cn=a',
      'pw',
    );
    return (
      change.kind === 'modify' &&
      change.modifications.map(({ name, values }) => `${name}=${values.map(text)}`)
    );
  };
  assert.deepEqual(
    [written('openldap'), written('ad'), written('racf'), written('racf', true)],
    [
      ['userPassword=pw'],
      ['unicodePwd="\0p\0w\0"\0'],
      ['racfPassword=pw', 'racfAttributes=noexpired'],
      ['racfPassPhrase=pw', 'racfAttributes=noexpired'],
    ],
  );
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { snapshotOf } from '../../../replication/testing/snapshot.ts';
import { restore } from '../../../testing/performance/steps.ts';
import { overwrite } from '../../../testing/put-back.ts';
import { dropWal, RecoveryWorld, UNDO_ALL } from '../../../testing/recovery.ts';
import type { Site } from '../../../testing/sites.ts';

const ON_CALL = { '*': 'recover sudo' };
const CA = { common_name: 'CA', key_type: 'ec' };

const move = (site: Site, from: string, to: string) => site.write('sys/remount', { from, to });

test('keys that a mount got at another path do not return at its former one', async () => {
  const keys = [
    ['transit', 'keys/cards', {}, 'keys/cards'],
    ['totp', 'keys/bank', { generate: true, issuer: 'bank', account_name: 'ann', qr_size: 0 }, 'keys/bank'],
    ['pki', 'root/generate/internal', CA, 'issuer/default'],
    ['ssh', 'config/ca', { key_type: 'ssh-ed25519' }, 'config/ca'],
  ] as const;
  for (const [type, path, body, shown] of keys) {
    const { world, a } = await RecoveryWorld.with({ staging: type });
    const onCall = await world.token(a, ON_CALL);
    const past = await world.snapshot(a);
    await move(a, 'staging', 'prod');
    await a.write(`prod/${path}`, body);
    await world.remove(a, 'sys/mounts/prod');
    for (const asker of [past.as(onCall), past])
      await assert.rejects(
        asker.recover('staging/'),
        /400.*written at prod\/, and would return at staging\//s,
        type,
      );
    await assert.rejects(past.as(onCall).recover('staging/', 'third/'), /403/, type);
    await past.recover('staging/', 'prod/');
    assert.equal((await a.read(`prod/${shown}`)).status, 200, type);
  }
});

test('a key returns if it moved back with its mount, but not if it was deleted before that', async () => {
  for (const isDeleted of [false, true]) {
    const { world, a } = await RecoveryWorld.with({ staging: 'totp' });
    await a.write('sys/namespaces/payroll');
    const past = (await world.snapshot(a)).as(await world.token(a, ON_CALL));
    await move(a, 'staging', 'payroll/totp');
    await a.write('payroll/totp/keys/bank', { key: 'JBSWY3DPEHPK3PXP' });
    if (isDeleted) await world.remove(a, 'payroll/totp/keys/bank');
    await move(a, 'payroll/totp', 'staging');
    await world.remove(a, 'sys/mounts/staging');
    if (isDeleted) await assert.rejects(past.recover('staging/'), /written at payroll\/totp\//);
    else assert.equal((await past.recover('staging/')).counts.create, 1);
  }
});

test('a secret that was deleted before its mount moved is read or recovered only with rights over both paths', async () => {
  const { world, a } = await RecoveryWorld.with({ prod: 'kv' });
  await a.write('prod/db', { v: 1 });
  const past = await world.snapshot(a);
  await world.remove(a, 'prod/db');
  await move(a, 'prod', 'staging');
  const mounts = { 'sys/mounts/*': 'recover sudo', 'copy/*': 'read' };
  const staging = past.as(await world.token(a, { ...mounts, 'staging/*': 'read recover' }));
  const both = past.as(await world.token(a, { 'staging/*': 'read recover', 'prod/*': 'read recover' }));
  assert.equal((await staging.read('staging/db')).status, 403);
  await assert.rejects(staging.atPath('staging/db'), /403.*written at prod\//s);
  await assert.rejects(staging.recover('staging/', 'copy/'), /403/);
  const onCall = past.as(await world.token(a, ON_CALL));
  await assert.rejects(onCall.recover('staging/db'), /403.*choose a time after the move/s);
  assert.equal((await onCall.recover('staging/')).counts.refused, 1);
  assert.equal((await a.read('staging/db')).status, 404);

  assert.deepEqual((await both.read('staging/db')).data, { v: 1 });
  assert.equal((await both.recover('staging/db')).counts.create, 1);
});

test('a later CA does not return under a role that was narrowed before it existed', async () => {
  for (const isNarrowedFirst of [true, false]) {
    const { world, a } = await RecoveryWorld.with({ pki: 'pki' });
    await a.write('pki/roles/web', { allow_any_name: true });
    const past = await world.snapshot(a);
    const steps = [
      () => a.write('pki/roles/web', { allowed_domains: 'example.com' }),
      () => a.write('pki/root/generate/internal', CA),
    ];
    for (const step of isNarrowedFirst ? steps : steps.toReversed()) await step();
    await world.remove(a, 'sys/mounts/pki');
    const onCall = past.as(await world.token(a, ON_CALL));
    if (isNarrowedFirst) await assert.rejects(onCall.recover('pki/'), /403.*change of pki\/roles\/web/s);
    assert.equal((await (isNarrowedFirst ? past : onCall).recover('pki/')).counts.create, 1);
  }
});

test('a namespace returns with its last lock, and without keys that its former policies never governed', async () => {
  const { world, a } = await RecoveryWorld.with({});
  for (const name of ['team', 'frozen']) await a.write(`sys/namespaces/${name}`);
  await a.write('team/sys/mounts/transit', { type: 'transit' });
  await a.write('team/sys/policies/acl/dev', { policy: 'path "transit/*" { capabilities = ["update"] }' });
  const past = (await world.snapshot(a)).as(await world.token(a, ON_CALL));
  await world.remove(a, 'team/sys/policies/acl/dev');
  await a.write('team/transit/keys/cards');
  await a.write('sys/namespaces/api-lock/lock/frozen');
  await world.remove(a, 'sys/namespaces/team', 'sys/namespaces/frozen');
  await assert.rejects(past.recover('team/'), /403.*change of team\/sys\/policies\/acl\/dev/s);
  await past.recover('frozen/');
  assert.equal((await a.read('sys/namespaces/frozen')).at('data.locked'), true);
});

test('a key of a copy does not return under a login, a policy or a role that the copy lacked', async () => {
  const rules = [
    ['team/auth/people/users/ann', { password: 'secret' }, 'team/', 'sys/namespaces/team'],
    ['team/auth/people/users/ann', { password: 'secret' }, 'team/auth/people/', 'team/sys/auth/people'],
    [
      'team/sys/policies/acl/dev',
      { policy: 'path "pki/*" { capabilities = ["update"] }' },
      'team/',
      'sys/namespaces/team',
    ],
    ['team/pki/roles/web', { allow_any_name: true }, 'team/pki/', 'team/sys/mounts/pki'],
  ] as const;
  for (const [rule, body, copied, removal] of rules)
    for (const copy of ['lacks the rule', 'has the rule', 'gets no key']) {
      const { world, a } = await RecoveryWorld.with({});
      await a.write('sys/namespaces/team');
      await a.write('team/sys/auth/people', { type: 'userpass' });
      await a.write('team/sys/mounts/pki', { type: 'pki' });
      await a.write('team/pki/root/generate/internal', CA);
      const earlier = await world.snapshot(a);
      await a.write(rule, body);
      const past = await world.snapshot(a);
      await world.remove(a, removal);
      await (await (copy === 'has the rule' ? past : earlier).on(a)).recover(copied);
      if (copy !== 'gets no key') await a.write('team/pki/root/generate/internal', CA);
      await world.remove(a, 'sys/namespaces/team');
      const recovery = (await past.on(a)).as(await world.token(a, ON_CALL)).recover('team/');
      if (copy === 'lacks the rule')
        await assert.rejects(
          recovery,
          new RegExp(`403.*change of ${copied === 'team/' ? copied : rule},`, 's'),
          rule,
        );
      else assert.equal((await recovery).counts.refused, 0, `${copied} ${copy}`);
    }
});

test('a key that only a copy had does not return under a login that was created after its deletion', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await a.write('team/sys/auth/people', { type: 'userpass' });
  await a.write('team/sys/mounts/totp', { type: 'totp' });
  await a.write('team/totp/keys/bank', { key: 'JBSWY3DPEHPK3PXP' });
  const earlier = await world.snapshot(a);
  await world.remove(a, 'team/totp/keys/bank');
  await a.write('team/auth/people/users/ann', { password: 'secret' });
  const past = await world.snapshot(a);
  await world.remove(a, 'sys/namespaces/team');
  await (await earlier.on(a)).recover('team/');
  await world.remove(a, 'sys/namespaces/team');
  const onCall = (await past.on(a)).as(await world.token(a, ON_CALL));
  await assert.rejects(onCall.recover('team/'), /403.*got keys after a change of team\//s);
});

test('the policies of a user do not return to a later user of the same name', async () => {
  const { world, a } = await RecoveryWorld.with({ 'auth/people': 'userpass' });
  const write = (name: string, password: string, token_policies: string) =>
    a.write(`auth/people/users/${name}`, { password, token_policies });
  for (const name of ['ann', 'bob']) await write(name, 'first', 'admin');
  const past = await world.snapshot(a);
  const onCall = past.as(await world.token(a, ON_CALL));
  await world.remove(a, 'auth/people/users/bob');
  for (const name of ['ann', 'bob']) await write(name, 'second', 'app');
  await assert.rejects(onCall.recover('auth/people/users/bob'), /403.*deleted and created again/s);
  assert.equal((await onCall.recover('auth/people/users/ann')).counts.update, 1);
  const other = await RecoveryWorld.with({ 'auth/apps': 'approle' });
  await other.a.write('auth/apps/role/ci', { token_policies: 'admin' });
  const early = (await other.world.snapshot(other.a)).as(await other.world.token(other.a, ON_CALL));
  await other.world.remove(other.a, 'auth/apps/role/ci');
  await other.a.write('auth/apps/role/ci', { token_policies: 'app' });
  await dropWal(other.a);
  await assert.rejects(early.recover('auth/apps/role/ci'), /403.*may be somebody else's/s);
  await world.remove(a, 'sys/auth/people');
  await assert.rejects(onCall.recover('auth/people/'), /403.*auth\/people\/users\/bob/s);
  assert.equal((await past.recover('auth/people/')).counts.create, 1);
});

test('a namespace also returns locked when the history since the snapshot is gone', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/frozen');
  const past = await world.snapshot(a);
  await a.write('sys/namespaces/api-lock/lock/frozen');
  await world.remove(a, 'sys/namespaces/frozen');
  await dropWal(a);
  await past.recover('frozen/');
  assert.equal((await a.read('sys/namespaces/frozen')).at('data.locked'), true);
});

test('a secret of a time that a restore has undone returns after the restrictions of that time', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv' });
  await a.write('sys/policies/acl/dev', { policy: 'path "kv/*" { capabilities = ["read"] }' });
  const onCall = await world.token(a, ON_CALL);
  const early = await world.settle(snapshotOf(a.vault.core));
  await a.write('sys/policies/acl/dev', { policy: 'path "other/*" { capabilities = ["read"] }' });
  await a.write('kv/late', { v: 1 });
  const late = await world.snapshot(a);
  await restore(world, a, early);
  await world.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  const undone = (await late.on(a)).as(onCall);
  await assert.rejects(undone.recover('kv/late'), /403.*policy at sys\/policies\/acl\/dev/s);
  await overwrite(a, ['sys/policies/acl/dev']);
  assert.equal((await undone.recover('kv/late')).counts.create, 1);
});

test('a recovered login does not get a policy that was created under the name that it has', async () => {
  const targets = [
    ['auth/people/users/ann', 'auth/people/users/ann'],
    ['sys/auth/people', 'auth/people/'],
    ['identity/group/name/team', 'identity/group/name/team'],
    ['identity/entity/name/ann', 'identity/entity/name/ann'],
  ] as const;
  for (const [deleted, path] of targets) {
    for (const change of ['created', 'replaced', 'edited']) {
      const { world, a } = await RecoveryWorld.with({});
      const app = (on: string) =>
        a.write('sys/policies/acl/app', { policy: `path "${on}" { capabilities = ["read"] }` });
      await a.write('sys/auth/people', { type: 'userpass' });
      await a.write('auth/people/users/ann', { password: 'p', token_policies: ['app'] });
      await a.write('identity/group', { name: 'team', policies: ['app'] });
      await a.write('identity/entity', { name: 'ann', policies: ['app'] });
      if (change !== 'created') await app('shop/*');
      const onCall = await world.token(a, ON_CALL);
      const past = await world.snapshot(a);
      await world.remove(a, deleted);
      if (change === 'replaced') await world.remove(a, 'sys/policies/acl/app');
      await app('payroll/*');
      if (change !== 'edited')
        await assert.rejects(
          past.as(onCall).recover(path),
          /403.*policy .*app.* created/s,
          `${path} ${change}`,
        );
      assert.equal((await (change === 'edited' ? past.as(onCall) : past).recover(path)).counts.create, 1);
    }
  }
});

test('a recovered member does not get a policy that was created under a name of its group', async () => {
  for (const path of ['identity/entity/name/ann', 'identity/group/name/sub', 'identity/group/name/team']) {
    for (const name of ['app', 'added']) {
      const { world, a } = await RecoveryWorld.with({});
      const team = 'identity/group/name/team';
      await a.write(team, {
        policies: ['app'],
        member_entity_ids: [(await a.write('identity/entity', { name: 'ann' })).text('data.id')],
        member_group_ids: [(await a.write('identity/group', { name: 'sub' })).text('data.id')],
      });
      const onCall = await world.token(a, ON_CALL);
      const past = await world.snapshot(a);
      await (path === team ? a.write(team, { member_entity_ids: [] }) : world.remove(a, path));
      await a.write(`sys/policies/acl/${name}`, { policy: 'path "payroll/*" { capabilities = ["read"] }' });
      await a.write(team, { policies: ['app', 'added'] });
      if (name === 'app')
        await assert.rejects(past.as(onCall).recover(path, '', UNDO_ALL), /403.*app.* created/s, path);
      const { counts } = await (name === 'app' ? past : past.as(onCall)).recover(path, '', UNDO_ALL);
      assert.equal(counts.create + counts.update, 1);
    }
  }
});

test('a recovered token role does not allow a new policy that it disallows now', async () => {
  const { world, a } = await RecoveryWorld.with({});
  const path = 'auth/token/roles/ci';
  await a.write(path, { allowed_policies: ['app'] });
  const onCall = await world.token(a, ON_CALL);
  const past = await world.snapshot(a);
  await a.write(path, { allowed_policies: ['build'], disallowed_policies: ['app'] });
  await a.write('sys/policies/acl/app', { policy: 'path "payroll/*" { capabilities = ["read"] }' });
  await assert.rejects(past.as(onCall).recover(path), /403.*app.* created/s);
});

test('later data does not return to a namespace that was recovered with its earlier policies', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/kv', { type: 'kv' });
  await a.write('team/sys/policies/acl/dev', { policy: 'path "*" { capabilities = ["read"] }' });
  await a.write('team/kv/old', { v: 1 });
  const token = await world.token(a, ON_CALL);
  const earlier = await world.snapshot(a);
  await world.remove(a, 'team/sys/policies/acl/dev');
  await a.write('team/kv/new', { v: 2 });
  await a.write('team/sys/mounts/more', { type: 'kv' });
  const later = await world.snapshot(a);
  await world.remove(a, 'sys/namespaces/team');
  const early = (await earlier.on(a)).as(token);
  await early.recover('team/');
  await world.remove(a, 'team/kv/old');
  assert.equal((await early.recover('team/kv/old')).counts.create, 1);

  const late = await later.on(a);
  for (const path of ['team/kv/new', 'team/more/'])
    await assert.rejects(late.as(token).recover(path), /403.*team\/ was recovered as of another time/s);
  assert.equal((await late.as(token).recover('team/')).counts.create, 0);
  const reader = await world.token(a, { 'team/kv/new': 'read recover' });
  assert.equal((await late.as(reader).recover('team/kv/new')).counts.create, 1);

  const since = (await world.snapshot(a)).as(token);
  await world.remove(a, 'team/kv/new');
  assert.equal((await since.recover('team/kv/new')).counts.create, 1);
});

test('a namespace of a time that a restore has undone returns after the restrictions of that time', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/policies/acl/dev', { policy: 'path "team/*" { capabilities = ["read"] }' });
  const onCall = await world.token(a, ON_CALL);
  const early = await world.settle(snapshotOf(a.vault.core));
  await world.remove(a, 'sys/policies/acl/dev');
  await a.write('sys/namespaces/team');
  const late = await world.snapshot(a);
  await restore(world, a, early);
  await world.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  const undone = (await late.on(a)).as(onCall);
  await assert.rejects(undone.recover('team/'), /403.*policy at sys\/policies\/acl\/dev/s);
  await overwrite(a, ['sys/policies/acl/dev']);
  assert.equal((await undone.recover('team/')).counts.create, 1);
});

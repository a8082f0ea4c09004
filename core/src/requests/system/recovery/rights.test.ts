import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dropWal, RecoveryWorld, UNDO_ALL } from '../../../testing/recovery.ts';

const ROLE = 'auth/approle/role/';
const WRITING = 'create read update recover';

test('parameter constraints judge what a recovery stores, in place and as a copy', async () => {
  const { world, a } = await RecoveryWorld.with({ 'auth/approle': 'approle' });
  const policies = { admin: 'admin', 'team-narrowed': 'admin', 'team-a': 'team' };
  for (const [name, token_policies] of Object.entries(policies))
    await a.write(ROLE + name, { token_policies });
  await a.write(`${ROLE}periodic`, { token_policies: 'team', token_period: 60 });
  const all = await world.snapshot(a);
  await a.write(`${ROLE}team-narrowed`, { token_policies: 'team' });
  for (const constraint of [
    'allowed_parameters = { token_policies = ["team"] }',
    'denied_parameters = { token_policies = ["admin"], token_period = [] }',
  ]) {
    await world.remove(a, `${ROLE}team-a`, `${ROLE}team-b`);
    const past = all.as(
      await world.token(a, { [`${ROLE}*`]: 'read', [`${ROLE}team-*`]: `${WRITING};${constraint}` }),
    );
    for (const [from, to] of [
      ['admin', 'team-b'],
      ['periodic', 'team-b'],
      ['team-narrowed', 'team-narrowed'],
    ]) {
      await assert.rejects(past.atPath(ROLE + to, ROLE + from), /403.*parameter constraints/s, from);
      await assert.rejects(past.recover(ROLE + from, ROLE + to), /403.*parameter constraints/s, from);
    }
    assert.equal((await a.read(`${ROLE}team-b`)).status, 404);
    const { counts } = await past.recover(ROLE, '', UNDO_ALL);
    assert.deepEqual([counts.create, counts.refused], [1, 1]);
    await past.atPath(`${ROLE}team-b`, `${ROLE}team-a`);
    for (const name of ['team-a', 'team-b', 'team-narrowed'])
      assert.deepEqual((await a.read(ROLE + name)).at('data.token_policies'), ['team'], name);
  }
});

test('parameter constraints hold for secrets and for mounts', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv', v2: 'kv-v2', gone: 'kv-v2', pki: 'pki' });
  await a.write('kv/good', { user: 'u' });
  await a.write('kv/bad', { admin: true });
  await a.write('v2/data/x', { data: { v: 1 } });
  const all = await world.snapshot(a);
  await world.remove(a, 'kv/good', 'kv/bad', 'v2/metadata/x', 'sys/mounts/gone', 'sys/mounts/pki');
  const past = all.as(
    await world.token(a, {
      'kv/*': 'recover;allowed_parameters = { user = [] }',
      'v2/data/x': 'read recover;denied_parameters = { version = [] }',
      'v2/data/y': 'read recover',
      'sys/mounts/*': 'recover sudo;allowed_parameters = { type = ["kv-v2"] }',
    }),
  );
  for (const path of ['kv/good', 'v2/x', 'gone/'])
    assert.equal((await past.recover(path)).counts.create, 1, path);
  for (const path of ['kv/bad', 'pki/']) await assert.rejects(past.recover(path), /403/, path);
  await assert.rejects(past.recover('v2/x', 'v2/y'), /403.*older versions/s);
});

test('the copy of a policy needs the right to write its new name', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/policies/acl/admin', { policy: 'path "*" { capabilities = ["read"] }' });
  const all = await world.snapshot(a);
  const copy = async (granted: string) =>
    all
      .as(await world.token(a, { 'sys/policies/acl/*': granted }))
      .atPath('sys/policies/acl/team', 'sys/policies/acl/admin');
  await assert.rejects(copy('read recover'), /403.*a copy also needs/s);
  assert.equal((await copy(WRITING)).status, 204);
});

test('a refusal names only the rule that is missing', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv' });
  await a.write('kv/x', { v: 1 });
  const past = (await world.snapshot(a)).as(await world.token(a, { 'kv/*': 'recover' }));
  await assert.rejects(past.recover('kv/x', 'kv/y'), /it needs "read" on "kv\/x"(?!, and)/);
});

test('the copy of a key allows no use that the original refuses', async () => {
  const { world, a } = await RecoveryWorld.with({ transit: 'transit' });
  await a.write('transit/keys/hr', { exportable: true });
  const all = await world.snapshot(a);
  const copy = async (rules: Record<string, string>) =>
    all
      .as(await world.token(a, { 'transit/keys/*': 'read recover sudo', ...rules }))
      .recover('transit/keys/hr', 'transit/keys/mine');
  await assert.rejects(copy({ 'transit/decrypt/mine': 'update' }), /403.*decrypt\/hr/s);
  await assert.rejects(copy({ 'transit/export/*': 'read', 'transit/export/hmac-key/hr*': 'deny' }), /403/);
  assert.equal((await copy({ 'transit/decrypt/*': 'update' })).counts.create, 1);
});

test('the copy of a mount or a namespace escapes no rule on the original', async () => {
  const { world, a } = await RecoveryWorld.with({ hr: 'kv', moved: 'kv' });
  await a.write('sys/namespaces/team');
  await a.write('team/sys/namespaces/legal');
  const all = await world.snapshot(a);
  await world.settle(a.write('sys/remount', { from: 'moved', to: 'vault' }));
  const copy = async (from: string, rules: Record<string, string>) =>
    all
      .as(await world.token(a, { 'sys/*': 'recover sudo', ...rules }))
      .send({ path: from, to: 'copy/', dry_run: true });
  const refused: readonly [string, Record<string, string>][] = [
    ['hr/', { 'hr/*': 'deny' }],
    ['hr/', { 'copy/*': 'read' }],
    ['hr/', { 'copy/*': 'deny' }],
    ['hr/', { '*': 'read', 'hr/+/salaries': 'deny' }],
    ['hr/', { '*': 'read', 'hr/board*': 'list' }],
    ['hr/', { '*': 'read', 'hr/x': 'read;min_wrapping_ttl = "1s"' }],
    ['hr/', { 'hr/*': 'read', 'hr/+/b': 'update', 'copy/a/+': 'read' }],
    ['hr/', { 'hr/+': 'read', 'copy/*': 'read' }],
    ['moved/', { '*': 'read', 'vault/*': 'deny' }],
    ['team/', { '*': 'read', 'team/legal/*': 'deny' }],
    ['team/', { 'team/*': 'read', 'copy/*': 'read update' }],
  ];
  for (const [from, rules] of refused)
    await assert.rejects(copy(from, rules), /403.*must not escape/s, JSON.stringify(rules));
  for (const rules of [{}, { 'hr/*': 'read', 'copy/*': WRITING }, { '*': 'read', '+/private': 'deny' }])
    assert.equal((await copy('hr/', rules)).counts.create, 1, JSON.stringify(rules));
  assert.equal((await copy('team/', { '*': WRITING })).counts.create, 2);
});

test('a namespace returns without the mounts and children that the caller is denied', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  await a.write('team/sys/namespaces/legal');
  for (const name of ['open', 'closed']) await a.write(`team/sys/mounts/${name}`, { type: 'kv' });
  const all = await world.snapshot(a);
  await world.remove(a, 'team/sys/namespaces/legal', 'sys/namespaces/team');
  const rules = {
    'sys/*': 'recover sudo',
    'team/sys/mounts/closed': 'deny',
    'team/sys/namespaces/*': 'deny',
  };
  const { items } = await all.as(await world.token(a, rules)).recover('team/');
  assert.deepEqual(
    items.filter(({ result }) => result === 'create').map(({ path }) => path),
    ['team/', 'team/open/'],
  );
});

test('a team recovers the users, keys and secrets that it could write under its constraints', async () => {
  const { world, a } = await RecoveryWorld.with({ 'auth/u': 'userpass', transit: 'transit', kv: 'kv-v2' });
  const password_hash = `$2a$04$${'a'.repeat(53)}`;
  for (const name of ['team', 'admin']) {
    await a.write(`auth/u/users/${name}`, { password_hash, token_policies: name });
    await a.write(`transit/keys/${name}`, { exportable: name === 'admin' });
    await a.write(`transit/keys/${name}/config`, { deletion_allowed: true });
  }
  await a.write('kv/data/x', { data: { v: 1 } });
  const all = await world.snapshot(a);
  const [own, foreign] = [
    ['auth/u/users/team', 'transit/keys/team', 'kv/data/x'],
    ['auth/u/users/admin', 'transit/keys/admin'],
  ];
  await world.remove(a, ...own, ...foreign);
  const past = all.as(
    await world.token(a, {
      'auth/u/*': 'recover;allowed_parameters = { password = [], token_policies = ["team"] }',
      'transit/*': 'recover;denied_parameters = { exportable = [] }',
      'kv/*': 'recover;required_parameters = ["options"]',
    }),
  );
  for (const path of own) {
    await past.recover(path).catch((error) => assert.fail(`${path}: ${error}`));
    assert.equal((await a.read(path)).status, 200, path);
  }
  for (const path of foreign) await assert.rejects(past.recover(path), /403/, path);
});

test('the copy of an auth method undoes no demotion that the caller could not, also without the WAL', async () => {
  const { world, a } = await RecoveryWorld.with({ 'auth/approle': 'approle' });
  await a.write(`${ROLE}x`, { token_policies: 'admin' });
  const mount_accessor = (await a.read('sys/auth/approle')).at('data.accessor');
  const id = (await a.write('identity/entity-alias', { name: 'eve', mount_accessor })).text(
    'data.canonical_id',
  );
  const all = await world.snapshot(a);
  await a.write(`${ROLE}x`, { token_policies: 'team' });
  const copy = async (onRoles: string) =>
    all
      .as(await world.token(a, { 'sys/auth/*': 'recover sudo', 'auth/+/role/*': onRoles }))
      .send({ path: 'auth/approle/', to: 'auth/copy/', dry_run: true });
  for (const history of ['known', 'unknown']) {
    for (const rule of ['read', `${WRITING};allowed_parameters = { token_policies = ["team"] }`])
      await assert.rejects(copy(rule), /403.*undo a later change/s, `${history} ${rule}`);
    assert.equal((await copy(WRITING)).counts.create, 1);
    await dropWal(a);
  }
  await a.write(`identity/entity/id/${id}`, { disabled: true });
  await assert.rejects(copy(WRITING), /403/);
  assert.ok(
    (await all.recover('auth/approle/', 'auth/copy/')).dry.regains.some(({ path }) => path.endsWith(id)),
  );
});

test('static secrets escape no rule by an undelete, by their metadata, or after a move', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv-v2' });
  for (const name of ['deleted', 'noted']) await a.write(`kv/data/${name}`, { data: { v: 1 } });
  await world.remove(a, 'kv/data/deleted');
  const all = await world.snapshot(a);
  const as = async (rules: Record<string, string>) =>
    all.as(await world.token(a, { '*': `${WRITING} sudo`, ...rules }));
  const reader = await as({ 'kv/undelete/deleted': 'read' });
  await assert.rejects(reader.recover('kv/deleted', 'kv/mine'), /403.*undelete/s);
  await assert.rejects(reader.recover('kv/', 'copy/'), /403.*undelete/s);
  await a.write('kv/metadata/noted', { custom_metadata: { owner: 'legal' } });
  await (await as({ 'kv/metadata/*': 'deny' })).recover('kv/noted');
  assert.equal((await a.read('kv/metadata/noted')).at('data.custom_metadata.owner'), 'legal');
  await world.settle(a.write('sys/remount', { from: 'kv', to: 'closed' }));
  await world.remove(a, 'sys/mounts/closed');
  await assert.rejects((await as({ 'closed/*': 'deny' })).recover('kv/'), /403/);
});

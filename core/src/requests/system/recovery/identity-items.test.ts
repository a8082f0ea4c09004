import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getSecret } from '../../../model/identity/mfa/secrets.ts';
import { childNamespace } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { RecoveryWorld, UNDO_ALL } from '../../../testing/recovery.ts';

const TOTP = 'identity/mfa/method/totp';

/** The role `ann` logs in as an entity of the group `ops`, which is in the group `all`. */
async function people(home = '') {
  const { world, a } = await RecoveryWorld.with({});
  if (home) await a.write(`sys/namespaces/${home.slice(0, -1)}`);
  await a.write(`${home}sys/auth/userpass`, { type: 'userpass' });
  await a.write(`${home}auth/userpass/users/ann`, { password: 'p' });
  await a.write(`${home}sys/auth/approle`, { type: 'approle' });
  await a.write(`${home}auth/approle/role/ann`, { role_id: 'ann' });
  const secret_id = (await a.write(`${home}auth/approle/role/ann/secret-id`)).at('data.secret_id');
  const login = () => a.write(`${home}auth/approle/login`, { role_id: 'ann', secret_id }, '');
  const ann = (await login()).text('auth.entity_id');
  const group = async (name: string, members: object) =>
    (await a.write(`${home}identity/group`, { name, policies: name, ...members })).text('data.id');
  const ops = await group('ops', { member_entity_ids: [ann] });
  await group('all', { member_group_ids: [ops] });
  const enrolled = {
    entity_id: ann,
    method_id: (await a.write(home + TOTP, { issuer: 'i', qr_size: 0 })).text('data.method_id'),
  };
  const mfa = (action: string, entity_id = ann) =>
    a.write(`${home}${TOTP}/admin-${action}`, { ...enrolled, entity_id });
  await mfa('generate');
  const secret = () =>
    a.vault.core.store.read(async (tx) => {
      const namespace = await childNamespace(tx, undefined, home.slice(0, -1));
      return (await getSecret(inNamespace(tx, namespace), ann, enrolled.method_id))?.secret;
    });
  await a.write(`${home}identity/oidc/key/k`, { algorithm: 'ES256', allowed_client_ids: '*' });
  await a.write(`${home}identity/oidc/client/app`, { key: 'k' });
  return {
    world,
    a,
    login,
    ann,
    ops,
    mfa,
    secret,
    entity: `${home}identity/entity/id/${ann}`,
    past: await world.snapshot(a),
  };
}

test('a deleted entity returns with its groups and its MFA secret, and takes the place of its successor', async () => {
  const { world, a, login, ann, ops, entity, secret, past } = await people();
  const enrolled = await secret();
  await world.remove(a, entity);
  assert.notEqual((await login()).at('auth.entity_id'), ann);
  const { dry } = await past.recover(entity);
  assert.deepEqual(dry.regains.map(({ kind }) => kind).sort(), ['alias', 'entity', 'group']);
  assert.ok(dry.regains.some(({ path }) => path.endsWith(ops)));
  const again = await login();
  assert.deepEqual([again.at('auth.entity_id'), again.at('auth.identity_policies')], [ann, ['all', 'ops']]);
  assert.equal(await secret(), enrolled);
});

test('groups return by name, and a folder brings back members and groups that were deleted together', async () => {
  const { world, a, login, entity, past } = await people();
  await world.remove(a, 'identity/group/name/ops');
  await past.recover('identity/group/name/OPS');
  assert.deepEqual((await login()).at('auth.identity_policies'), ['all', 'ops']);
  await a.write('identity/group/name/ops', { policies: 'other' });
  await world.remove(a, entity, 'identity/group/name/all');
  const { counts, dry } = await past.recover('identity/', '', UNDO_ALL);
  assert.deepEqual(
    [counts, dry.left_out_counts.unrecoverable],
    [{ create: 2, update: 1, same: 0, conflict: 0, refused: 0 }, 0],
  );
  assert.deepEqual((await login()).at('auth.identity_policies'), ['all', 'ops']);
});

test('an entity gets no group and no alias that the caller may not write, and the recovery says so', async () => {
  const { world, a, entity, past } = await people();
  await world.remove(a, entity);
  const token = await world.token(a, { 'identity/entity/*': 'recover', 'identity/entity-alias*': 'deny' });
  const { left_out } = await past.as(token).recover(entity);
  assert.deepEqual(
    left_out.map(({ kind, cause }) => `${kind} ${cause}`),
    ['alias unrecoverable', 'group unrecoverable'],
  );
  const read = await a.read(entity);
  assert.deepEqual([read.at('data.group_ids'), read.at('data.aliases')], [[], []]);
});

for (const whole of ['items', 'namespace']) {
  test(`a replaced or destroyed MFA secret, a replaced client and a disabled entity stay so: ${whole}`, async () => {
    const { world, a, entity, mfa, secret, past } = await people('team/');
    const client = 'team/identity/oidc/client/app';
    const loseAndRecover = async () => {
      await world.remove(a, entity, client, ...(whole === 'items' ? [] : ['sys/namespaces/team']));
      await past.recover('team/', '', UNDO_ALL);
    };
    await mfa('destroy');
    await mfa('generate');
    await world.remove(a, client);
    await a.write(client, { key: 'k' });
    const state = async () => [await secret(), (await a.read(client)).at('data')];
    const replaced = await state();
    await loseAndRecover();
    assert.deepEqual(await state(), replaced);
    await mfa('destroy');
    await a.write(entity, { disabled: true });
    await loseAndRecover();
    assert.deepEqual([await secret(), (await a.read(entity)).at('data.disabled')], [undefined, true]);
  });
}

test('recovering a merged entity is not a success, and restores no MFA secret that its successor has destroyed', async () => {
  const { world, a, ann, entity, mfa, secret, past } = await people('team/');
  const heir = (await a.write('team/identity/entity', { name: 'heir' })).text('data.id');
  await a.write('team/identity/entity/merge', { from_entity_ids: [ann], to_entity_id: heir });
  for (const path of [entity, 'team/identity/'])
    assert.equal((await past.recover(path)).left_out_counts.unrecoverable, 1);
  await assert.rejects(past.atPath(entity), /400 nothing was recovered.*merged/);
  await mfa('destroy', heir);
  await world.remove(a, 'sys/namespaces/team');
  await past.recover('team/');
  assert.deepEqual([(await a.read(entity)).status, await secret()], [200, undefined]);
});

for (const path of ['team/identity/group/name/ops', 'team/identity/', 'team/']) {
  test(`a removed member stays removed when its deleted group returns with ${path}`, async () => {
    const { world, a, ann, past } = await people('team/');
    const ops = 'team/identity/group/name/ops';
    const members = async () => (await a.read(ops)).at('data.member_entity_ids') ?? [];
    await a.write(ops, { member_entity_ids: [] });
    await world.remove(a, path === 'team/' ? 'sys/namespaces/team' : ops);
    await past.recover(path);
    assert.deepEqual([(await a.read(ops)).status, await members()], [200, []]);
    await past.recover(ops);
    assert.deepEqual(await members(), []);
    await past.recover(ops, '', { revive_credentials: true });
    assert.deepEqual(await members(), [ann]);
  });
}

for (const whole of ['items', 'namespace']) {
  test(`a deleted entity, user or client returns only by its own path, or if it is revived: ${whole}`, async () => {
    const { world, a, entity, past } = await people('team/');
    const paths = [entity, 'team/identity/oidc/client/app', 'team/auth/userpass/users/ann'];
    const statuses = () => Promise.all(paths.map(async (path) => (await a.read(path)).status));
    await world.remove(a, ...paths, ...(whole === 'items' ? [] : ['sys/namespaces/team']));
    const { dry } = await past.recover('team/');
    assert.deepEqual(await statuses(), [404, 404, 404]);
    const kept = dry.left_out.filter(({ reason }) => reason.includes('deletion revoked it'));
    assert.deepEqual(kept.map(({ path }) => path).sort(), paths.toSorted());
    await past.recover(entity);
    assert.deepEqual(await statuses(), [200, 404, 404]);
    await past.recover('team/', '', { revive_credentials: true });
    assert.deepEqual(await statuses(), [200, 200, 200]);
  });
}

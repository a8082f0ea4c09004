import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { passcodeOf } from '../../../backends/engines/identity/mfa/testing/passcode.ts';
import { entityKey } from '../../../model/identity/keys.ts';
import { ENFORCEMENTS } from '../../../model/identity/mfa/enforcements.ts';
import { METHODS } from '../../../model/identity/mfa/methods.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';
import { bucketKey } from './buckets-export.ts';

const OPENBAO = { product: 'openbao' } as const;

async function filled(t: TestContext) {
  const cluster = await emptyCluster(t);
  const { site } = cluster;
  const create = async (path: string, body: Json = {}) => (await site.write(path, body)).text('data.id');
  return {
    ...cluster,
    cluster,
    create,
    async mount(path: string, body: Json = { type: 'approle' }) {
      await site.write(`sys/auth/${path}`, body);
      return (await site.read(`sys/auth/${path}`)).text('data.accessor');
    },
    alias: (canonical_id: string, mount_accessor: string, name: string) =>
      create('identity/entity-alias', { canonical_id, mount_accessor, name }),
    method: async (body: Json = {}) =>
      (await site.write('identity/mfa/method/totp', { issuer: 'example', ...body })).text('data.method_id'),
    /** Adds an unknown field to a stored entry, as a later version might. */
    addField: (key: string) =>
      site.vault.core.store.transact(async (tx) =>
        putJson(tx, key, { ...(await getJson<Json>(tx, key)), later: true }),
      ),
  };
}

test("an ID's bucket is the first byte of its MD5", () => {
  for (let length = 0; length < 140; length++) {
    const id = 'grün-0123456789'.repeat(10).slice(0, length);
    assert.equal(bucketKey('Entity', id), `packer/buckets/${createHash('md5').update(id).digest()[0]}`);
  }
});

test('entities, groups, MFA and OIDC read the same after an export and a restore', async (t) => {
  const { site, env, cluster, create, mount, alias, method } = await filled(t);
  const [shared, local] = [await mount('shared'), await mount('local', { type: 'approle', local: true })];
  await site.write('auth/local/role/ann', {
    role_id: 'ann',
    bind_secret_id: false,
    token_bound_cidrs: '0.0.0.0/0',
  });
  const [ann, former] = [
    await create('identity/entity', { metadata: { a: 'ü' }, policies: 'own' }),
    await create('identity/entity'),
  ];
  await alias(former, shared, 'Ann');
  await site.write('identity/entity/merge', { from_entity_ids: former, to_entity_id: ann });
  await alias(ann, local, 'ann');
  const team = await create('identity/group', { member_entity_ids: ann });
  const external = await create('identity/group', { type: 'external' });
  const all = await create('identity/group', { member_group_ids: [team, external], policies: 'all' });
  await create('identity/group-alias', { canonical_id: external, mount_accessor: shared, name: 'ops' });
  const method_id = await method({ algorithm: 'SHA512', digits: 8, method_name: 'app' });
  const url = (
    await site.write('identity/mfa/method/totp/admin-generate', { method_id, entity_id: ann })
  ).text('data.url');
  const settings: Json = {
    'mfa/login-enforcement/all': { mfa_method_ids: method_id, identity_group_ids: all },
    'oidc/config': { issuer: 'https://id.example' },
    'oidc/key/fast': { algorithm: 'EdDSA', allowed_client_ids: 'a', rotation_period: '12h' },
    'oidc/role/app': { key: 'fast', ttl: '1h' },
    'oidc/scope/team': { template: '{"a": 1}' },
    'oidc/assignment/ann': { entity_ids: ann, group_ids: team },
    'oidc/client/wiki': { key: 'fast', assignments: 'ann,allow_all', id_token_ttl: '1h' },
    'oidc/client/app': { key: 'fast', client_type: 'public' },
    'oidc/provider/default': {
      issuer: 'https://id.example',
      allowed_client_ids: 'a',
      scopes_supported: 'team',
    },
  };
  for (const [path, body] of Object.entries(settings)) await site.write(`identity/${path}`, Object(body));
  await site.write('identity/oidc/key/fast/rotate');
  const ids = [`entity/id/${ann}`, `entity/id/${await create('identity/entity', { disabled: true })}`];
  const paths = [
    ...Object.keys(settings),
    ...ids,
    ...[team, external, all].map((id) => `group/id/${id}`),
    `mfa/method/totp/${method_id}`,
  ];
  for (const product of ['vault', 'openbao'] as const) {
    const { back, losses, notes } = await roundTrip(t, cluster, { product });
    assert.deepEqual([...losses, ...notes.filter((note) => note.startsWith('identity/'))], []);
    for (const path of paths) {
      const [before, after] = await Promise.all([site, back.site].map((one) => one.read(`identity/${path}`)));
      assert.deepEqual(
        { ...Object(after?.at('data')), modify_index: 0 },
        { ...Object(before?.at('data')), modify_index: 0 },
      );
    }
    const keys = 'identity/oidc/.well-known/keys';
    assert.deepEqual((await back.site.read(keys)).at('keys'), (await site.read(keys)).at('keys'));
    const login = await back.call('update', 'auth/local/login', { role_id: 'ann' }, '');
    const mfa_request_id = login.text('auth.mfa_requirement.mfa_request_id');
    const mfa_payload = { [method_id]: [passcodeOf(url, env.clock.now())] };
    const passed = await back.call('update', 'sys/mfa/validate', { mfa_request_id, mfa_payload }, '');
    assert.deepEqual(passed.at('auth.identity_policies'), ['all', 'own']);
  }
});

test('an alias stays behind with its auth method, unless a policy template reads it', async (t) => {
  const { site, cluster, create, mount, alias } = await filled(t);
  const github = await mount('github', { type: 'github' });
  const path = `identity/entity-alias/id/${await alias(await create('identity/entity'), github, 'ann')}`;
  const dropped = await roundTrip(t, cluster, OPENBAO);
  assert.match(dropped.notes.join(), /identity\/entity\/id\/.*without its alias/);
  assert.equal((await dropped.back.call('read', path)).status, 404);
  const policy = `path "kv/{{identity.entity.aliases.${github}.metadata.org}}" { capabilities = ["deny"] }`;
  await site.write('sys/policies/acl/own', { policy });
  const kept = await roundTrip(t, cluster, OPENBAO);
  assert.equal((await kept.back.call('read', path)).status, 200);
  assert.match(kept.warnings.join(), /sys\/policies\/acl\/own: .*latest login/);
});

test('aliases that only the target takes for equal stop the export', async (t) => {
  const { site, create, mount, alias } = await filled(t);
  const accessor = await mount('users');
  await alias(await create('identity/entity'), accessor, 'İsa');
  assert.deepEqual((await exported(site)).blockers, []);
  const rival = await create('identity/entity');
  await alias(rival, accessor, 'isa');
  assert.match((await exported(site)).blockers.join(), new RegExp(`for that of ${rival}, ignoring case`));
});

test('an entity that cannot be exported stops the export', async (t) => {
  const { site, create, addField } = await filled(t);
  await addField(entityKey(await create('identity/entity')));
  assert.match((await exported(site)).blockers.join(), /^identity\/entity\/id\/.*stored field later/);
});

test('an enforcement outlasts its method, and takes the auth methods that it covers with it', async (t) => {
  const { site, cluster, mount, method, addField } = await filled(t);
  const [covered, id] = [await mount('covered'), await method({ enable_self_enrollment: true })];
  await mount('other');
  await site.write('identity/mfa/login-enforcement/one', {
    mfa_method_ids: id,
    auth_method_accessors: covered,
  });
  assert.match(
    (await exported(site)).losses.join(),
    /^identity\/mfa\/method\/totp\/.*without self-enrollment/,
  );
  await addField(METHODS + id);
  const { back, notes } = await roundTrip(t, cluster);
  assert.match(notes.join(), /login-enforcement\/one: .*refuses the logins/);
  assert.deepEqual(
    (await back.site.read('identity/mfa/login-enforcement/one')).at('data.auth_method_accessors'),
    [covered],
  );
  await addField(`${ENFORCEMENTS}one`);
  const mounts = (await exported(site)).losses.filter((loss) => loss.startsWith('auth/'));
  assert.match(
    mounts.join('\n'),
    /^auth\/covered\/: .*no MFA without identity\/mfa\/login-enforcement\/one$/,
  );
});

test('a policy that denies by an ID that OpenBao changes stops the export', async (t) => {
  const { site, create } = await filled(t);
  const suffix = `.${await create('sys/namespaces/team')}`;
  const id = await create('team/identity/group');
  const denying = (...ids: string[]) =>
    site.write('sys/policies/acl/admin', {
      policy: ids.map((one) => `path "team/identity/group/id/${one}" { capabilities = ["deny"] }`).join('\n'),
    });
  await denying(id);
  assert.match((await exported(site, OPENBAO)).blockers.join(), /^team\/identity\/group\/id\/.*policy admin/);
  await denying(id, id + suffix);
  const { blockers, notes } = await exported(site, OPENBAO);
  assert.deepEqual(blockers, []);
  assert.match(notes.join(), /team\/identity\/entity: OpenBao appends/);
});

test('members from another namespace are lost, and stop the export if a group above restricts them', async (t) => {
  const { site, create } = await filled(t);
  await create('sys/namespaces/team');
  const id = await create('team/identity/group', { member_entity_ids: await create('identity/entity') });
  await create('team/identity/group', { member_group_ids: id, policies: 'limits' });
  assert.match(
    (await exported(site, OPENBAO)).losses.join(),
    new RegExp(`^team/identity/group/id/${id}: .*other namespaces`),
  );
  await site.write('team/sys/policies/acl/limits', { policy: 'path "kv/*" { capabilities = ["deny"] }' });
  assert.match((await exported(site, OPENBAO)).blockers.join(), /without the policy limits/);
  assert.deepEqual((await exported(site)).blockers, []);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtinUuid } from '../../../base/namespace.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { TestSource } from '../../../testing/convert/source.ts';

test('mounts with old type names work and keep the name that Terraform compares, and mounts that hold nothing are left out', async (t) => {
  const source = new TestSource();
  source.mount('generic/', 'generic').put('a', { b: 'c' });
  source.mount('plugin/', 'plugin', { config: { plugin_name: 'kv' }, plugin_version: 'v0.13.0+builtin' });
  source.mount('agent-registry/', 'agent_registry');
  source.mount('leaving/', 'kv', { tainted: true, mount_state: 'unmounting' }).put('a', {});
  const { call, notes } = await converted(t, source);
  const mounts = await call('read', 'sys/mounts');
  assert.deepEqual(Object.keys(mounts.at('data') ?? {}), [
    'cubbyhole/',
    'generic/',
    'identity/',
    'plugin/',
    'sys/',
  ]);
  assert.equal(mounts.at('data.plugin/.type'), 'kv');
  assert.deepEqual(mounts.at('data.identity/.config.passthrough_request_headers'), ['Authorization']);
  await call('update', 'sys/mounts/generic/tune', { description: 'tuned' });
  assert.partialDeepStrictEqual((await call('read', 'sys/mounts/generic')).at('data'), {
    type: 'generic',
    description: 'tuned',
  });
  assert.deepEqual((await call('read', 'generic/a')).at('data'), { b: 'c' });
  assert.deepEqual(notes, ['leaving/: the mount was being disabled, and is not restored']);
});

test('a mount that cannot arrive whole stops the restore until it is excluded', async (t) => {
  const source = new TestSource();
  const { accessor } = source.mount('good/', 'kv');
  source.put('core/plugin-catalog/secret/totp', {});
  const cases = [
    ['ad/', 'ad', {}, /plugin register .*vault-plugin-secrets-ad secret ad/],
    ['auth/saml/', 'saml', {}, /use oidc/],
    ['agent-registry/', 'agent_registry', {}, /does not support/],
    ['overridden/', 'totp', {}, /plugin register .*FILE secret totp/],
    ['versioned/', 'kv', { plugin_version: 'v1.0.0' }, /-version=v1.0.0 secret kv/],
    ['moving/', 'kv', { tainted: true }, /disabled or moved/],
    ['auth/moving/', 'userpass', { tainted: true, mount_state: 'unmounting' }, /disabled or moved/],
    ['newer/', 'kv', { config: { read_only: true } }, /config\.read_only/],
    ['twin/', 'kv', { accessor }, /conflicts with the mount "good\/"/],
    ['derived/', 'kv', { uuid: builtinUuid('system', 'abcdef') }, /UUID/],
  ] as const;
  for (const [path, type, fields] of cases) source.mount(path, type, fields).put('a', {});
  const { blockers } = await converted(t, source);
  assert.equal(blockers.length, cases.length);
  for (const [path, , , reason] of cases)
    assert.match(blockers.find((line) => line.startsWith(path)) ?? path, reason);
  const { call } = await converted(t, source, { exclude: cases.map(([path]) => path) });
  assert.deepEqual(Object.keys((await call('read', 'sys/mounts')).at('data') ?? {}), [
    'cubbyhole/',
    'good/',
    'identity/',
    'sys/',
  ]);
});

test('a half-deleted or excluded namespace takes its descendants with it, and a sealed one arrives locked', async (t) => {
  const source = new TestSource();
  source.namespace('dead/', 'dead00', { tainted: true }).namespace('dead/in/', 'dead01').mount('ad/', 'ad');
  source.namespace('out/', 'out000').namespace('out/in/', 'out001').mount('ad/', 'ad');
  source.namespace('sealed/', 'sealed', { manually_sealed: true });
  const { call, notes } = await converted(t, source, { exclude: ['out/'] });
  assert.deepEqual(notes.map((line) => line.split(':')[0]).sort(), ['dead/', 'sealed/']);
  assert.deepEqual((await call('list', 'sys/namespaces/')).at('data.keys'), ['sealed/']);
  assert.equal((await call('read', 'sealed/sys/mounts')).status, 503);
  assert.ok((await call('read', 'sys/features')).at('data.in_use.namespaces'));
});

test('no namespace takes the ID or the place of another', async (t) => {
  const source = new TestSource();
  source.mount('mounted/kv/', 'kv');
  source.mount('lost/', 'kv', { namespace_id: 'nobody' });
  source.namespace('a/', 'aaaaaa').namespace('beside/', 'bbbbbb');
  source.namespace('same-id/', 'aaaaaa');
  source.namespace('root-id/', 'root');
  source.namespace('mounted/', 'cccccc');
  const { blockers } = await converted(t, source);
  assert.deepEqual(blockers.map((line) => line.split(':')[0]).sort(), [
    'beside/',
    'mounted/',
    'root-id/',
    'same-id/',
    'sys/namespaces/nobody',
  ]);
});

test('namespaces whose IDs differ only by a sixth character stay apart', async (t) => {
  const source = new TestSource();
  const ids = ['abcde', 'abcdef', 'fabcde'];
  for (const id of ids) {
    const namespace = source.namespace(`${id}/`, id);
    namespace.put('sys/policy/all', { Raw: `path "*" { capabilities = ["read"] } # ${id}` });
  }
  const { call } = await converted(t, source);
  for (const id of ids) {
    const token = await call('update', `${id}/auth/token/create`, { policies: ['all'] });
    for (const other of ids) {
      const read = await call('read', `${other}/sys/policies/acl/all`, {}, token.text('auth.client_token'));
      if (other === id) assert.ok(read.text('data.policy').endsWith(`# ${id}`));
      else assert.equal(read.status, 403);
    }
    assert.deepEqual((await call('list', `${id}/auth/token/accessors/`)).at('data.keys'), [
      token.text('auth.accessor'),
    ]);
  }
});

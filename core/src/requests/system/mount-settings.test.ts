/** Each setting of a mount or an audit device takes effect, or the response says that it does not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDevice } from '../../model/audit/testing/device.ts';
import type { Json } from '../../model/logical/request.ts';
import type { AnyJson } from '../../model/logical/testing/request.ts';
import { Sites } from '../../testing/sites.ts';
import { Team } from '../../testing/teams.ts';

const POLICY = 'path "payroll/*" { capabilities = ["read"] }';
const HASHED = /^hmac-sha256:/;

async function audited() {
  const sites = new Sites();
  const lines: AnyJson[] = [];
  sites.openAuditDevice = async () => testDevice(async (line) => void lines.push(JSON.parse(line)));
  const site = await sites.add('a');
  await site.write('sys/audit/file', { type: 'file', options: { file_path: 'log' } });
  return { site, lines };
}

test('the audit keys of every built-in mount take effect, each in its own namespace', async () => {
  const { site, lines } = await audited();
  const [root, red] = [new Team(site, ''), await Team.create(site, 'red')];
  const rows = [
    ['sys', 'sys/policies/acl/app', 'policy', POLICY, 'sys/policies/acl/app'],
    ['cubbyhole', 'cubbyhole/a', 'note', 'text', 'cubbyhole/a'],
    ['identity', 'identity/entity', 'name', 'ann', 'identity/entity/name/ann'],
    ['auth/token', 'auth/token/roles/app', 'path_suffix', 'suffix', 'auth/token/roles/app'],
    ['kv1', 'kv1/a', 'note', 'text', 'kv1/a'],
  ] as const;
  for (const team of [root, red]) await team.write('sys/mounts/kv1', { type: 'kv' });
  for (const [mount, path, key, value, readPath] of rows) {
    const logged = async (team: Team) => {
      await team.write(path, { [key]: value });
      const sent = lines.slice(-2).map(({ request }) => request.data[key]);
      await team.read(readPath);
      return [...sent, lines.at(-1).response.data[key]].map((text) => (HASHED.test(text) ? 'hashed' : text));
    };
    const tune = (team: Team, body: Json) => team.write(`sys/mounts/${mount}/tune`, body);
    await tune(red, { audit_non_hmac_request_keys: [key] });
    assert.deepEqual(await logged(red), [value, value, 'hashed'], mount);
    assert.deepEqual(await logged(root), ['hashed', 'hashed', 'hashed'], mount);
    await tune(root, { audit_non_hmac_response_keys: [key] });
    assert.deepEqual(await logged(root), ['hashed', 'hashed', value], mount);
    await tune(red, { audit_non_hmac_request_keys: [] });
    assert.deepEqual(await logged(red), ['hashed', 'hashed', 'hashed'], mount);
  }
});

test('the audit keys of sys/ hold for a refused request too', async () => {
  const { site, lines } = await audited();
  await site.write('sys/mounts/sys/tune', { audit_non_hmac_request_keys: 'policy' });
  assert.equal((await site.send('update', 'sys/policies/acl/app', { policy: POLICY }, 'wrong')).status, 403);
  assert.equal(lines.at(-1).request.data.policy, POLICY);
});

test('the audit keys of sys/ reveal no key share and no token', async () => {
  const { site, lines } = await audited();
  await site.write('sys/mounts/sys/tune', { audit_non_hmac_request_keys: 'key,token' });
  for (const [path, field] of [
    ['sys/rotate/root/update', 'key'],
    ['sys/wrapping/unwrap', 'token'],
  ] as const) {
    await site.send('update', path, { [field]: 'hidden' });
    assert.match(lines.at(-1).request.data[field], HASHED);
  }
});

test('plugin_name beside another type than "plugin" gets a warning', async () => {
  const site = await new Sites().add('a');
  const enable = async (path: string, body: Json) =>
    (await site.write(`sys/mounts/${path}`, body)).headerWarnings;
  assert.match(await enable('a', { type: 'transit', plugin_name: 'other' }), /plugin_name has no effect/);
  assert.equal(await enable('b', { type: 'plugin', plugin_name: 'transit' }), '');
});

test('TTLs, visibility and token_type take effect on auth/token and other methods, and sys/ refuses them', async () => {
  const site = await new Sites().add('a');
  const tuned = { default_lease_ttl: '1h', max_lease_ttl: '2h', listing_visibility: 'unauth' };
  await site.write('sys/auth/token/tune', { ...tuned, description: 'ours' });
  const ttlOf = async (body: Json) =>
    (await site.write('auth/token/create', { policies: ['default'], ...body })).at('auth.lease_duration');
  assert.deepEqual([await ttlOf({}), await ttlOf({ ttl: '9h' })], [3600, 7200]);
  const shown = await site.send('read', 'sys/internal/ui/mounts', {}, '');
  assert.equal(shown.at('data.auth.token/.description'), 'ours');

  await site.write('sys/auth/people', { type: 'userpass', config: { token_type: 'batch' } });
  await site.write('auth/people/users/ann', { password: 'secret' });
  const login = await site.write('auth/people/login/ann', { password: 'secret' }, '');
  assert.equal(login.at('auth.token_type'), 'batch');

  for (const mount of ['sys', 'cubbyhole', 'identity']) {
    for (const [name, value] of Object.entries(tuned)) {
      const answer = await site.send('update', `sys/mounts/${mount}/tune`, { [name]: value });
      assert.equal(answer.text('errors'), `cannot tune parameter ${name} of ${mount}/`);
    }
  }
});

test('a setting without effect keeps its status and warns once, without its value', async () => {
  const site = await new Sites().add('a');
  const limited = await site.send('update', 'sys/mounts/kv', { type: 'kv-v2', config: { max_ttl: '1h' } });
  assert.equal(limited.status, 400);
  assert.match(limited.text('errors'), /"max_ttl" in config has no effect/);
  const config = { colour: 'hunter2', token_type: 'batch' };
  const enabled = await site.write('sys/mounts/kv', {
    type: 'kv-v2',
    config,
    options: { max_versions: '7' },
  });
  assert.equal(enabled.status, 204);
  assert.equal(
    enabled.headerWarnings,
    '"colour", "token_type" in config have no effect: a secrets engine has no such setting ' +
      '"max_versions" in options has no effect: a built-in backend has no option but the version of kv',
  );
  const tune = async (body: Json) => (await site.write('sys/mounts/kv/tune', body)).headerWarnings;
  assert.match(
    await tune({ passthrough_request_headers: 'X-A' }),
    /^"X-A" in passthrough_request_headers has no/,
  );
  assert.equal(await tune({ description: 'other' }), '');
});

test("what typed clients send for unset fields, and the headers of Vault's PKI guides, give no warning", async () => {
  const site = await new Sites().add('a');
  const config = {
    options: null,
    force_no_cache: false,
    token_type: 'default-service',
    identity_token_key: '',
    allowed_managed_keys: [],
    passthrough_request_headers: ['If-Modified-Since'],
    allowed_response_headers: ['Last-Modified', 'Location', 'Replay-Nonce', 'Link'],
  };
  const body = { type: 'pki', config, seal_wrap: false, external_entropy_access: false, options: {} };
  assert.equal((await site.write('sys/mounts/pki', body)).headerWarnings, '');
});

test('an audit device is enabled with a warning about each option that it does not read', async () => {
  const { site } = await audited();
  const rows: readonly (readonly [string, Json, RegExp])[] = [
    ['file', { file_path: 'a', mode: '0640', hmac_accessor: 'false', tag: '' }, /^$/],
    [
      'file',
      { file_path: 'a', logRaw: 'true', tag: 'a' },
      /^"logRaw", "tag" in options have no effect: a file/,
    ],
    ['file', { file_path: 'a', path: 'b' }, /^"path" in options has no effect: file_path overrides it$/],
    ['file', { path: 'stdout', mode: '0600' }, /^"mode" in options has no effect: the device has no file$/],
    ['socket', { address: 'a:1', mode: '0600' }, /^"mode" in options has no effect: a socket device/],
  ];
  for (const [at, [type, options, warning]] of rows.entries()) {
    const answer = await site.write(`sys/audit/d${at}`, { type, options });
    assert.equal(answer.status, 204);
    assert.match(answer.headerWarnings, warning);
  }
});

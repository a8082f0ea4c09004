import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePolicy } from '../../../model/policy/policy.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { type Exported, emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';
import { TestSource } from '../../../testing/convert/source.ts';
import { jsonOf } from '../../source/stored.ts';
import { pathOf } from './policy-denials-export.ts';

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}\n`;

async function storedIn({ target }: Exported, name: string): Promise<{ readonly Raw: string } | undefined> {
  const value = await target.get(`sys/policy/${name}`);
  return value && Object(jsonOf(value));
}

/** Returns the rules of an exported policy, each as `path: capabilities`. */
async function rulesIn(result: Exported, name: string): Promise<readonly string[]> {
  const { rules } = parsePolicy((await storedIn(result, name))?.Raw ?? assert.fail(name));
  return rules.map((one) => `${pathOf(one)}: ${[...one.permissions.capabilities].join(' ')}`);
}

function namesIn(findings: readonly string[], text: RegExp): readonly string[] {
  return findings.filter((line) => text.test(line)).map((line) => /acl\/([^:]+):/.exec(line)?.[1] ?? line);
}

test('ordinary policies return with their text and settings, and without a finding', async (t) => {
  const cluster = await emptyCluster(t);
  const policy = `# Ours.\n${rule('kv/{{identity.entity.id}}', 'read scan', 'max_wrapping_ttl = "1h"\nexpiration = 4102444800')}`;
  const settings = { ttl: '1h', cas_required: true, cas: -1, allow_slashes_in_identity_templates: true };
  await cluster.site.write('sys/policies/acl/team/app', { policy, ...settings });
  await cluster.site.write('sys/policies/password/pin', {
    policy: 'length = 6\nrule "charset" { charset = "01" }',
  });
  const { back, losses, notes, warnings } = await roundTrip(t, cluster, { product: 'openbao' });
  assert.deepEqual([...losses, ...warnings, ...notes.filter((line) => line.startsWith('sys/'))], []);
  for (const path of ['acl/team/app', 'acl/default', 'password/pin']) {
    const { semantics: _, ...before } = Object((await cluster.site.read(`sys/policies/${path}`)).at('data'));
    assert.partialDeepStrictEqual((await back.site.read(`sys/policies/${path}`)).at('data'), before);
  }
});

test('a rule that the target cannot enforce stays without its grant', async (t) => {
  const { site } = await emptyCluster(t);
  const policies = {
    expiring:
      rule('a', 'read', 'expiration = 1') +
      rule('b', 'read', 'expiration = 4102444800') +
      rule('c', 'read', 'expiration = 4102444800\nallowed_parameters = { x = [] }'),
    foreign: rule('a', 'scan') + rule('b', 'list subscribe recover', 'subscribe_event_types = ["*"]'),
    patching: rule('*', 'read patch') + rule('kv/*', 'patch'),
    silent: rule('a', 'read subscribe'),
  };
  for (const [name, policy] of Object.entries(policies))
    await site.write(`sys/policies/acl/${name}`, { policy });
  const vault = await exported(site);
  assert.deepEqual(await rulesIn(vault, 'expiring'), ['b: ', 'c: deny']);
  assert.deepEqual(await rulesIn(vault, 'foreign'), ['a: ', 'b: list subscribe recover']);
  assert.deepEqual(await rulesIn(vault, 'silent'), ['a: read']);
  assert.deepEqual(namesIn(vault.losses, /./), ['expiring', 'silent']);
  const openbao = await exported(site, { product: 'openbao' });
  assert.deepEqual(await rulesIn(openbao, 'foreign'), ['a: scan', 'b: list']);
  assert.deepEqual(await rulesIn(openbao, 'patching'), ['*: read', 'kv/*: patch']);
  assert.deepEqual(namesIn(openbao.losses, /./), ['patching']);
});

test('an expired policy stays dead, and no built-in policy takes the place of an expired default', async (t) => {
  const [source, Raw] = [new TestSource(), rule('a', 'read')];
  source.put('sys/policy/default', { Raw, Expiration: '1999-01-01T00:00:00Z' });
  const { site, env } = await converted(t, source);
  await site.write('sys/policies/acl/over', { policy: Raw, ttl: '1s' });
  await env.clock.advance(2000);
  for (const product of ['vault', 'openbao'] as const) {
    const result = await exported(site, { product });
    assert.equal(await storedIn(result, 'over'), undefined);
    assert.deepEqual(await rulesIn(result, 'default'), []);
    assert.ok(!Object.hasOwn(Object(await storedIn(result, 'default')), 'Expiration'));
  }
});

test("a denial is repeated where the policy's own grants would bypass it, and is named where another policy may", async (t) => {
  const { site } = await emptyCluster(t);
  const policies = {
    alone: rule('kv/hr/*', 'deny') + rule('sys/policies/acl/admin', 'deny'),
    exact:
      rule('kv/*', 'list') +
      rule('kv/hr/*', 'deny') +
      rule('sys/*', 'read') +
      rule('sys/policies/acl/admin', 'deny'),
    wild: rule('kv/*', 'list') + rule('kv/+', 'deny') + rule('sys/*', 'read') + rule('sys/auth/*', 'deny'),
  };
  for (const [name, policy] of Object.entries(policies))
    await site.write(`sys/policies/acl/${name}`, { policy });
  const [vault, openbao] = [await exported(site), await exported(site, { product: 'openbao' })];
  assert.equal((await storedIn(vault, 'alone'))?.Raw, policies.alone);
  assert.ok((await storedIn(vault, 'exact'))?.Raw.startsWith(policies.exact));
  assert.deepEqual((await rulesIn(vault, 'exact')).slice(4), ['kv/hr/: deny', 'sys/policy/admin: deny']);
  assert.deepEqual((await rulesIn(openbao, 'wild')).slice(4), ['kv/+/: deny', 'sys/mounts/auth/*: deny']);
  assert.deepEqual(namesIn(vault.losses, /./), ['wild']);
  for (const text of [/for a LIST/, /only its own spelling/])
    assert.ok(namesIn(vault.warnings, text).includes('alone'));
});

test('templates and parameter constraints get the warnings of their product', async (t) => {
  const { site } = await emptyCluster(t);
  const policies = {
    id: rule('kv/{{identity.entity.id}}', 'read'),
    metadata: rule('kv/{{identity.entity.metadata.team}}', 'deny'),
    name: rule('kv/{{identity.entity.name}}', 'read'),
    parameters: rule('kv/a', 'update', 'denied_parameters = { x = ["a"] }'),
  };
  for (const [name, policy] of Object.entries(policies))
    await site.write(`sys/policies/acl/${name}`, { policy });
  const [vault, openbao] = [await exported(site), await exported(site, { product: 'openbao' })];
  assert.deepEqual(namesIn(vault.warnings, /value with a slash/), ['metadata', 'name']);
  assert.deepEqual(namesIn(vault.warnings, /even a deny rule|empty metadata/), ['metadata', 'metadata']);
  assert.deepEqual(namesIn(openbao.warnings, /refuses every request/), ['metadata', 'name']);
  assert.deepEqual(namesIn(openbao.warnings, /as they are sent/), ['parameters']);
});

test('a closed policy stays closed, and one that cannot be parsed blocks the export', async (t) => {
  const source = new TestSource();
  source.put('sys/policy/paged', { Raw: rule('a', 'list', 'pagination_limit = 1') + rule('b', 'read') });
  source.put('sys/policy/broken', { Raw: 'path "a" {' });
  const result = await exported((await converted(t, source, { keepsClosed: true })).site);
  assert.deepEqual(await rulesIn(result, 'paged'), ['a: deny', 'b: ']);
  assert.match((await storedIn(result, 'paged'))?.Raw ?? '', /^# pagination_limit = 1$/m);
  assert.deepEqual(namesIn(result.losses, /it is closed/), ['paged']);
  assert.deepEqual(namesIn(result.blockers, /cannot be parsed/), ['broken']);
});

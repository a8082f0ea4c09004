import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJsonExact } from '../../base/json.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import type { AccessRequest, Acl } from './acl.ts';
import { compileAcl, ROOT_ACL } from './compile.ts';
import { parsePolicy } from './policy.ts';
import type { TemplateIdentity } from './template.ts';

function acl(...texts: string[]): Acl {
  return compileAcl(
    texts.flatMap((text) => parsePolicy(text).rules),
    undefined,
  );
}

function may(
  rules: Acl,
  operation: AccessRequest['operation'],
  path: string,
  body = {},
  wrapTtlMs?: number,
): boolean {
  return rules.decide({ operation, path, body, wrapTtlMs }).allowed;
}

function refusedPolicy(text: string, message: RegExp): void {
  assert.throws(() => parsePolicy(text), isRefusal(400, message), text);
}

test('a path without a rule is denied; an empty capability list denies', () => {
  const rules = acl('path "a" { capabilities = [] }');
  assert.equal(may(rules, 'read', 'a'), false);
  assert.equal(may(rules, 'read', 'b'), false);
  assert.deepEqual(rules.capabilities('a'), ['deny']);
  assert.deepEqual(rules.capabilities('b'), ['deny']);
});

test('a repeated key adds to its list, with a warning', () => {
  for (const text of [
    'path "a" {\n capabilities = ["read"]\n capabilities = ["update"]\n allowed_parameters = { x = ["1"] }\n allowed_parameters = { x = ["2"] }\n}',
    '{"path": {"a": {"capabilities": ["read"],\n "allowed_parameters": {"x": ["1"]},\n "capabilities": ["update"], "allowed_parameters": {"x": ["2"]}}}}',
  ]) {
    const rules = acl(text);
    assert.deepEqual(rules.capabilities('a'), ['read', 'update']);
    assert.deepEqual(
      ['1', '2', '3'].map((x) => may(rules, 'update', 'a', { x })),
      [true, true, false],
    );
    assert.match(parsePolicy(text).warnings.join(), /sets "capabilities" twice \(line 3\)/);
  }
  assert.deepEqual(parsePolicy('path "a" {}\npath "a" {}').warnings, []);
});

test('each capability allows its operation and no other', () => {
  const operations = ['create', 'read', 'update', 'delete', 'list', 'patch'] as const;
  for (const granted of operations) {
    const rules = acl(`path "a" { capabilities = ["${granted}"] }`);
    for (const asked of operations)
      assert.equal(may(rules, asked, 'a'), asked === granted, `${granted} ${asked}`);
  }
});

test('the more specific rule decides, in the documented order', () => {
  const wins = (winner: string, loser: string, path: string) => {
    const rules = acl(
      `path "${winner}" { capabilities = ["read"] }\npath "${loser}" { capabilities = ["update"] }`,
    );
    assert.deepEqual(rules.capabilities(path), ['read'], `${winner} over ${loser} for ${path}`);
  };
  wins('secret/foo/bar', 'secret/foo/*', 'secret/foo/bar');
  wins('secret/foo/bar', 'secret/+/bar', 'secret/foo/bar');
  wins('secret/foo/*', 'secret/*', 'secret/foo/bar');
  wins('secret/foo/b*', 'secret/foo/*', 'secret/foo/bar');
  wins('secret/foo/*', 'secret/+/bar', 'secret/foo/bar');
  wins('secret/foo/+/baz', 'secret/+/bar/baz', 'secret/foo/bar/baz');
  wins('secret/+/bar', 'secret/+/ba*', 'secret/foo/bar');
  wins('secret/+', 'secret/*', 'secret/foo');
  wins('secret/+/bar/baz', 'secret/+/+/baz', 'secret/foo/bar/baz');
  wins('secret/+/foo/ba*', 'secret/+/foo/b*', 'secret/x/foo/bar');
  wins('secret/*', '*', 'secret/a');
  wins('x/+/b/+/q*', 'x/+/+/c/q*', 'x/a/b/c/qq');
  wins('x/+/b/+/q', 'x/+/+/c/q', 'x/a/b/c/q');
});

test('+ stands for exactly one segment, and only when it is a whole segment', () => {
  const rules = acl('path "a/+/c" { capabilities = ["read"] }\npath "x/+y" { capabilities = ["read"] }');
  assert.equal(may(rules, 'read', 'a/b/c'), true);
  assert.equal(may(rules, 'read', 'a/b/b/c'), false);
  assert.equal(may(rules, 'read', 'a/c'), false);
  assert.equal(may(rules, 'read', 'x/+y'), true);
  assert.equal(may(rules, 'read', 'x/zy'), false);
});

test('a * matches any suffix at the end, and is literal elsewhere', () => {
  const rules = acl('path "a/b*" { capabilities = ["read"] }\npath "c/*/d" { capabilities = ["read"] }');
  assert.equal(may(rules, 'read', 'a/b'), true);
  assert.equal(may(rules, 'read', 'a/bc/d'), true);
  assert.equal(may(rules, 'read', 'a/a'), false);
  assert.equal(may(rules, 'read', 'c/x/d'), false);
  assert.equal(may(rules, 'read', 'c/*/d'), true);
});

test('paths differ by case, and a leading slash is not part of them', () => {
  const rules = acl('path "/Secret/a" { capabilities = ["read"] }');
  assert.equal(may(rules, 'read', 'Secret/a'), true);
  assert.equal(may(rules, 'read', '/Secret/a'), true);
  assert.equal(may(rules, 'read', 'secret/a'), false);
});

test('the same path in several policies adds up, and a denial wins over all', () => {
  const read = 'path "a/*" { capabilities = ["read", "sudo"] }';
  const list = 'path "a/*" { capabilities = ["list"] }';
  assert.deepEqual(acl(read, list).capabilities('a/b'), ['list', 'read', 'sudo']);
  const deny = 'path "a/*" { capabilities = ["deny"] }';
  for (const texts of [
    [read, deny, list],
    [deny, read, list],
    [read, list, deny],
  ]) {
    assert.deepEqual(acl(...texts).capabilities('a/b'), ['deny']);
    assert.equal(may(acl(...texts), 'read', 'a/b'), false);
  }
  assert.deepEqual(acl('path "a" { capabilities = ["read", "deny"] }').capabilities('a'), ['deny']);
});

test('sudo is reported beside the permission', () => {
  const rules = acl('path "a" { capabilities = ["sudo"] }');
  assert.deepEqual(rules.decide({ operation: 'read', path: 'a', body: {}, wrapTtlMs: undefined }), {
    allowed: false,
    sudo: true,
  });
});

test('LIST finds the rule with and without its slash', () => {
  const exact = acl('path "secret/a" { capabilities = ["list"] }\npath "kv/" { capabilities = ["list"] }');
  assert.equal(may(exact, 'list', 'secret/a/'), true);
  assert.equal(may(exact, 'read', 'secret/a/'), false);
  assert.equal(may(exact, 'list', 'kv/'), true);
  assert.equal(may(exact, 'list', 'kv'), false);
  const pattern = acl('path "secret/+" { capabilities = ["list"] }\npath "kv*" { capabilities = ["list"] }');
  assert.equal(may(pattern, 'list', 'secret/a/'), true);
  assert.equal(may(pattern, 'list', 'kv/'), true);
});

test('GHSA-xp3c-3jw3-4vcr: LIST with a slash is no way around a denial', () => {
  const rules = acl(`
    path "m/*" { capabilities = ["list"] }
    path "m/private/*" { capabilities = ["deny"] }
    path "m/private/granted/*" { capabilities = ["list"] }
    path "n/*" { capabilities = ["list"] }
    path "n/+" { capabilities = ["deny"] }
    path "o/*" { capabilities = ["list"] }
    path "o/x" { capabilities = ["deny"] }`);
  const listed = (path: string) => may(rules, 'list', path);
  assert.equal(listed('m/'), true);
  assert.equal(listed('m/test/'), true);
  assert.equal(listed('m/private/'), false);
  assert.equal(listed('m/private/internal/'), false);
  assert.equal(listed('m/private/granted/'), true);
  assert.equal(listed('n/a/'), false);
  assert.equal(listed('n/a/b/'), true);
  assert.equal(listed('o/x/'), false);
  // Reading is not concerned: a rule for the entry says nothing about the folder.
  const readable = acl('path "p/*" { capabilities = ["list"] }\npath "p/+" { capabilities = ["read"] }');
  assert.equal(may(readable, 'list', 'p/a/'), true);
});

test('legacy policy words stand for their capabilities', () => {
  const of = (word: string) => acl(`path "a" { policy = "${word}" }`).capabilities('a');
  assert.deepEqual(of('deny'), ['deny']);
  assert.deepEqual(of('read'), ['list', 'read']);
  assert.deepEqual(of('write'), ['create', 'delete', 'list', 'read', 'update']);
  assert.deepEqual(of('sudo'), ['create', 'delete', 'list', 'read', 'sudo', 'update']);
  refusedPolicy('path "a" { policy = "rw" }', /^failed to parse policy: path "a": invalid policy "rw"$/);
});

test('required, denied and allowed parameters bound a write', () => {
  const rules = acl(`
    path "req" { capabilities = ["update"] required_parameters = ["Bar"] }
    path "den" { capabilities = ["update"] denied_parameters = { "a" = [], "B" = ["x*", 3] } }
    path "none" { capabilities = ["update"] denied_parameters = { "*" = [] } }
    path "all" { capabilities = ["update", "delete"] allowed_parameters = { "a" = ["one", "*two", "*mid*"], "b" = [], "n" = [1, true] } }
    path "some" { capabilities = ["update"] allowed_parameters = { "a" = ["one"], "*" = [] } }`);
  const writes = (path: string, body: object) => may(rules, 'update', path, body);
  assert.equal(writes('req', {}), false);
  assert.equal(writes('req', { bar: '' }), true);
  assert.equal(writes('den', { a: 1 }), false);
  assert.equal(writes('den', { A: 1 }), false);
  assert.equal(writes('den', { b: 'xyz' }), false);
  assert.equal(writes('den', { b: 3 }), false);
  assert.equal(writes('den', { b: 'y', c: 1 }), true);
  assert.equal(writes('none', {}), true);
  assert.equal(writes('none', { x: 1 }), false);
  assert.equal(writes('all', {}), true);
  assert.equal(writes('all', { a: 'one', b: { any: 'thing' } }), true);
  assert.equal(writes('all', { a: 'number two' }), true);
  assert.equal(writes('all', { a: 'a mid b' }), true);
  assert.equal(writes('all', { a: 'three' }), false);
  assert.equal(writes('all', { c: 'one' }), false);
  assert.equal(writes('all', { n: 1 }), true);
  assert.equal(writes('all', { n: '1' }), false);
  assert.equal(writes('all', { n: true }), true);
  assert.equal(may(rules, 'delete', 'all', { c: 1 }), true);
  assert.equal(writes('some', { other: 1 }), true);
  assert.equal(writes('some', { a: 'two' }), false);
});

test('a denied parameter stays denied when its name is written in another case', () => {
  const rules = acl('path "a" { capabilities = ["update"] denied_parameters = { "Token_Type" = [] } }');
  assert.equal(may(rules, 'update', 'a', { TOKEN_TYPE: 'x' }), false);
});

test('parameter lists of several policies add up, an empty list meaning any value', () => {
  const one = 'path "a" { capabilities = ["update"] allowed_parameters = { "x" = ["1"], "y" = ["1"] } }';
  const two =
    'path "a" { capabilities = ["update"] allowed_parameters = { "x" = ["2"], "y" = [], "z" = ["1"] } }';
  const rules = acl(one, two);
  for (const body of [{ x: '1' }, { x: '2' }, { y: 'anything' }, { z: '1' }]) {
    assert.equal(may(rules, 'update', 'a', body), true, JSON.stringify(body));
  }
  for (const body of [{ x: '3' }, { z: '2' }, { w: '1' }])
    assert.equal(may(rules, 'update', 'a', body), false);
});

test('wrapping TTL bounds', () => {
  const rules = acl('path "a" { capabilities = ["read"] min_wrapping_ttl = "1m" max_wrapping_ttl = 300 }');
  assert.equal(may(rules, 'read', 'a'), false);
  assert.equal(may(rules, 'read', 'a', {}, 59_999), false);
  assert.equal(may(rules, 'read', 'a', {}, 60_000), true);
  assert.equal(may(rules, 'read', 'a', {}, 300_000), true);
  assert.equal(may(rules, 'read', 'a', {}, 300_001), false);
  const least = acl('path "a" { capabilities = ["read"] min_wrapping_ttl = "1m" }');
  assert.equal(may(least, 'read', 'a'), false, 'an answer that is not wrapped');
  assert.equal(may(least, 'read', 'a', {}, 59_999), false);
  assert.equal(may(least, 'read', 'a', {}, 1_000_000_000), true);
  refusedPolicy('path "a" { min_wrapping_ttl = 10 max_wrapping_ttl = 5 }', /max_wrapping_ttl cannot be less/);
  refusedPolicy('path "a" { min_wrapping_ttl = "x" }', /error parsing min_wrapping_ttl/);
});

test('errors in a policy are refused with their position', () => {
  refusedPolicy(
    'path "a" {\n  capabilites = ["read"]\n}',
    /^failed to parse policy: path "a": invalid key "capabilites" on line 2$/,
  );
  refusedPolicy('\nrule "a" {}', /^failed to parse policy: invalid key "rule" on line 2$/);
  refusedPolicy('path "a" { capabilities = ["raed"] }', /path "a": invalid capability "raed"/);
  refusedPolicy(
    'path "a/+*" { capabilities = ["read"] }',
    /path "a\/\+\*": invalid use of wildcards \('\+\*' is forbidden\)/,
  );
  refusedPolicy('path "a" { capabilities = [', /^failed to parse policy: At 1:28: /);
  refusedPolicy('path "{{a" {}', /unbalanced templating characters/);
  refusedPolicy('path "a}}" {}', /unbalanced templating characters/);
  refusedPolicy('path "a" { control_group {} }', /invalid key "control_group"/);
  refusedPolicy('path "a" { capabilities = [["read"]] }', /must be a list of strings/);
  refusedPolicy('path "a" { allowed_parameters = "x" }', /must be a map/);
});

test('a JSON policy means the same as its HCL form', () => {
  const json = acl(
    '{"path": {"a/*": {"capabilities": ["update"], "allowed_parameters": {"x": ["1"]}}, "b": {"policy": "read"}}}',
  );
  assert.equal(may(json, 'update', 'a/b', { x: '1' }), true);
  assert.equal(may(json, 'update', 'a/b', { x: '2' }), false);
  assert.deepEqual(json.capabilities('b'), ['list', 'read']);
});

const identity: TemplateIdentity = {
  entity: {
    id: 'e-1',
    name: 'bob',
    metadata: {
      team: 'red',
      empty: '',
      'a.b': 'dotted',
      bad: 'x*',
      plus: 'a+b',
      slash: 'a/b',
      nul: 'a\u0000',
    },
    aliases: [
      { id: 'al-1', mountAccessor: 'acc_1', name: 'bob@x', metadata: { k: 'v' }, customMetadata: { c: 'w' } },
    ],
  },
  groups: [{ id: 'g-1', name: 'dev.ops', metadata: { site: 'north' } }],
};

test('templates take the values of the identity', () => {
  const grants = (template: string, path: string) =>
    may(
      compileAcl(parsePolicy(`path "${template}" { capabilities = ["read"] }`).rules, identity),
      'read',
      path,
    );
  assert.equal(grants('s/{{identity.entity.id}}/*', 's/e-1/x'), true);
  assert.equal(grants('s/{{ identity.entity.name }}', 's/bob'), true);
  assert.equal(grants('s/{{identity.entity.metadata.team}}', 's/red'), true);
  assert.equal(grants('s/{{identity.entity.metadata.a.b}}', 's/dotted'), true);
  assert.equal(grants('s/{{identity.entity.aliases.acc_1.id}}', 's/al-1'), true);
  assert.equal(grants('s/{{identity.entity.aliases.acc_1.name}}', 's/bob@x'), true);
  assert.equal(grants('s/{{identity.entity.aliases.acc_1.metadata.k}}', 's/v'), true);
  assert.equal(grants('s/{{identity.entity.aliases.acc_1.custom_metadata.c}}', 's/w'), true);
  assert.equal(grants('s/{{identity.groups.ids.g-1.name}}', 's/dev.ops'), true);
  assert.equal(grants('s/{{identity.groups.names.dev.ops.id}}', 's/g-1'), true);
  assert.equal(grants('s/{{identity.groups.names.dev.ops.metadata.site}}', 's/north'), true);
});

test('a group is found by its whole name, though it begins with that of another', () => {
  const group = (name: string) => ({ id: `id-of-${name}`, name, metadata: { m: name } });
  const groups = ['dev', 'dev.ops', 'devops'].map(group);
  const path = (directive: string) =>
    Object.keys(
      compileAcl(parsePolicy(`path "s/{{${directive}}}" { capabilities = ["read"] }`).rules, {
        ...identity,
        groups,
      }).resultant().exact_paths,
    );
  for (const name of ['dev', 'dev.ops', 'devops']) {
    assert.deepEqual(path(`identity.groups.names.${name}.id`), [`s/id-of-${name}`]);
    assert.deepEqual(path(`identity.groups.names.${name}.metadata.m`), [`s/${name}`]);
  }
  assert.deepEqual(path('identity.groups.names.de.id'), []);
  assert.deepEqual(path('identity.groups.other.dev.id'), []);
  assert.deepEqual(path('identity.groups.names.dev.id.more'), []);
});

test('a rule whose template has no value does not exist', () => {
  for (const directive of [
    'identity.entity.metadata.none',
    'identity.entity.metadata.empty',
    'identity.entity.title',
    'identity.entity.aliases.acc_1.title',
    'identity.groups.ids.g-1.title',
    'identity.entity.metadata.toString',
    'identity.entity.metadata',
    'identity.entity.aliases.acc_2.name',
    'identity.groups.names.dev.id',
    'time.now',
    '',
  ]) {
    const { rules } = parsePolicy(`path "s/{{${directive}}}*" { capabilities = ["read"] }`);
    assert.deepEqual(compileAcl(rules, identity).resultant().glob_paths, { __proto__: null }, directive);
  }
  const { rules } = parsePolicy('path "s/{{identity.entity.id}}" { capabilities = ["read"] }');
  assert.deepEqual(compileAcl(rules, undefined).capabilities('s/'), ['deny']);
});

test('GHSA-59w7-v8rr-pr4p: a value with wildcards, slashes or control characters grants nothing', () => {
  for (const key of ['bad', 'plus', 'slash', 'nul']) {
    const grant = parsePolicy(`path "s/{{identity.entity.metadata.${key}}}" { capabilities = ["read"] }`);
    const rules = compileAcl(grant.rules, identity);
    assert.deepEqual({ ...rules.resultant().exact_paths, ...rules.resultant().glob_paths }, {}, key);
  }
  const deny = parsePolicy(`path "s/*" { capabilities = ["read"] }
    path "s/{{identity.entity.metadata.bad}}" { capabilities = ["deny"] }`);
  assert.equal(may(compileAcl(deny.rules, identity), 'read', 's/xyz'), false, 'a denial holds nevertheless');
});

test('root may do everything', () => {
  assert.deepEqual(ROOT_ACL.decide({ operation: 'delete', path: 'x', body: {}, wrapTtlMs: undefined }), {
    allowed: true,
    sudo: true,
  });
  assert.deepEqual(ROOT_ACL.capabilities('x'), ['root']);
});

test('reaches tells whether a mount has anything for the caller', () => {
  const reaches = (pattern: string, prefix: string, capability = 'read') =>
    acl(`path "${pattern}" { capabilities = ["${capability}"] }`).reaches(prefix);
  for (const pattern of ['secret/a', 'secret/*', 'sec*', '*', '+/a', 'secret/+', 'secret/', 'secret/a/b*']) {
    assert.equal(reaches(pattern, 'secret/'), true, pattern);
  }
  for (const pattern of ['secrets/a', 'kv/*', 'secret-2/*', '+', 'kv*', 'sec'])
    assert.equal(reaches(pattern, 'secret/'), false, pattern);
  assert.equal(reaches('secret/a', 'secret/', 'deny'), false);
  assert.equal(reaches('team/+/x', 'team/kv/'), true);
  assert.equal(reaches('team/x', 'team/kv/'), false);
});

test('resultant lists exact and glob paths', () => {
  const shown = acl(
    'path "a" { capabilities = ["update", "read"] }\npath "b/*" { policy = "deny" }\npath "c/+/d" { policy = "read" }',
  ).resultant();
  assert.deepEqual(
    { ...shown.exact_paths, ...shown.glob_paths },
    {
      a: { capabilities: ['read', 'update'] },
      'b/': { capabilities: ['deny'] },
      'c/+/d': { capabilities: ['list', 'read'] },
    },
  );
});

test('parameters bound reads and every kind of write; LIST and DELETE require none', () => {
  const rules = acl(`
    path "req" { capabilities = ["create", "read", "update", "patch", "list", "delete"] required_parameters = ["a"] }
    path "den" { capabilities = ["create", "read", "update", "patch", "list", "delete"] denied_parameters = { "a" = [] } }`);
  for (const operation of ['create', 'read', 'update', 'patch'] as const) {
    assert.equal(may(rules, operation, 'req', {}), false, operation);
    assert.equal(may(rules, operation, 'req', { a: '' }), true, operation);
    assert.equal(may(rules, operation, 'den', { a: '' }), false, operation);
    assert.equal(may(rules, operation, 'den', { b: '' }), true, operation);
  }
  for (const operation of ['list', 'delete'] as const) {
    assert.equal(may(rules, operation, 'req', {}), true, operation);
    assert.equal(may(rules, operation, 'den', { a: '' }), false, operation);
  }
});

test('of rules for one path every required and every denied parameter holds, and the smaller wrapping bounds', () => {
  const one = `path "a" { capabilities = ["update"] required_parameters = ["x"] denied_parameters = { "p" = [] }
    min_wrapping_ttl = 20 max_wrapping_ttl = 100 }`;
  const two = `path "a" { capabilities = ["update"] required_parameters = ["y"] denied_parameters = { "q" = ["1"] }
    min_wrapping_ttl = 10 max_wrapping_ttl = 200 }`;
  const three = 'path "a" { capabilities = ["update"] denied_parameters = { "q" = ["2"] } }';
  for (const texts of [
    [one, two, three],
    [three, two, one],
  ]) {
    const rules = acl(...texts);
    const writes = (body: object, wrapTtlMs = 10_000) => may(rules, 'update', 'a', body, wrapTtlMs);
    assert.equal(writes({ x: 1, y: 1 }), true);
    assert.equal(writes({ x: 1 }), false);
    assert.equal(writes({ y: 1 }), false);
    assert.equal(writes({ x: 1, y: 1, p: 1 }), false);
    assert.equal(writes({ x: 1, y: 1, q: '1' }), false);
    assert.equal(writes({ x: 1, y: 1, q: '2' }), false);
    assert.equal(writes({ x: 1, y: 1, q: '3' }), true);
    assert.equal(writes({ x: 1, y: 1 }, 9999), false);
    assert.equal(writes({ x: 1, y: 1 }, 100_000), true);
    assert.equal(writes({ x: 1, y: 1 }, 100_001), false);
  }
});

test('a parameter list matches values regardless of how they are written', () => {
  const rules = acl(`path "a" { capabilities = ["update"] allowed_parameters =
    { "n" = [1, 10000000000000000], "o" = [{ "p" = 1, "q" = [2] }], "s" = ["1"], "*" = [] } }`);
  const writes = (body: string) => may(rules, 'update', 'a', parseJsonExact(body) as object);
  assert.equal(writes('{"n": 1.0}'), true, 'one written in another way');
  assert.equal(writes('{"n": 1e16}'), true);
  assert.equal(writes('{"n": 1.5}'), false);
  assert.equal(writes('{"n": 2.0}'), false);
  assert.equal(writes('{"o": {"q": [2], "p": 1}}'), true, 'members have no order');
  assert.equal(writes('{"o": {"q": [2]}}'), false);
  assert.equal(writes('{"s": 1.0}'), false, 'a number is no text');
});

test('the policies that grant are those of the deciding rule that name the operation', () => {
  const texts = {
    wide: 'path "secret/*" { capabilities = ["read", "update"] }',
    reader: 'path "secret/a" { capabilities = ["read"] }',
    writer: 'path "secret/a" { capabilities = ["update"] }',
    both: 'path "secret/a" { capabilities = ["read", "update"] }',
  };
  const named = Object.entries(texts).flatMap(([policy, text]) =>
    parsePolicy(text).rules.map((rule) => ({ ...rule, policy })),
  );
  const rules = compileAcl(named, undefined);
  const granting = (operation: AccessRequest['operation'], path: string) =>
    rules.grantingPolicies({ operation, path }).map(({ name }) => name);
  assert.deepEqual(granting('read', 'secret/a'), ['reader', 'both']);
  assert.deepEqual(granting('update', 'secret/a'), ['writer', 'both']);
  assert.deepEqual(granting('read', 'secret/b'), ['wide']);
  assert.deepEqual(granting('delete', 'secret/a'), []);
  assert.deepEqual(granting('read', 'other'), []);
  assert.deepEqual(ROOT_ACL.grantingPolicies({ operation: 'read', path: 'x' }), [{ name: 'root' }]);
});

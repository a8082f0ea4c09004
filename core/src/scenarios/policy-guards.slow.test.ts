/** Policies against requests that spell the same thing differently, through the API of whole clusters. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import type { Json } from '../model/logical/request.ts';
import { compileAcl } from '../model/policy/compile.ts';
import { parsePolicy } from '../model/policy/policy.ts';
import { HANDLERS } from '../node/handlers.ts';
import { accessQuestion } from '../requests/kernel/authorization/access-question.ts';
import { IMPLIED_OPERATIONS, PATH_ALIASES } from '../requests/kernel/authorization/equivalent-paths.ts';
import { DR, type Site, Sites } from '../testing/sites.ts';
import { tokenOf } from '../testing/tokens.ts';

const ALL = '"create", "read", "update", "delete", "list"';
const allow = (path: string, more = '') => `path "${path}" {\ncapabilities = [${ALL}]\n${more}\n}\n`;
const sudo = (path: string) => `path "${path}" { capabilities = [${ALL}, "sudo"] }\n`;
const deny = (path: string) => `path "${path}" { capabilities = ["deny"] }\n`;
const POLICY = { policy: '# nothing' };

async function cluster(t: TestContext): Promise<Site> {
  const site = await new Sites().add('a');
  t.after(() => site.vault.close());
  for (const type of ['userpass', 'approle']) await site.write(`sys/auth/${type}`, { type });
  return site;
}

let policies = 0;

async function tokenWith(site: Site, policy: string, type = 'service'): Promise<string> {
  const name = `p${++policies}`;
  await site.write(`sys/policies/acl/${name}`, { policy });
  return (await site.write('auth/token/create-orphan', { policies: [name], type })).text('auth.client_token');
}

/** Says whether a token with `policy` gets past authorisation. */
async function holder(site: Site, policy: string) {
  const token = await tokenWith(site, policy);
  return async (path: string, body: Json = {}, operation: OperationName = 'update') =>
    (await site.send(operation, path, body, token)).status !== 403;
}

test('a denied value is denied in every form that the handler reads as it', async (t) => {
  const may = await holder(
    await cluster(t),
    allow(
      'auth/userpass/users/*',
      `denied_parameters = { token_policies = ["admin"], token_ttl = ["24h"], token_num_uses = [7],
        token_no_default_policy = [true], token_bound_cidrs = [] }`,
    ),
  );
  const denied: Json[] = [
    ...['admin', ['admin'], 'dev,admin', ['dev', ' Admin '], 'dev, ADMIN'].flatMap((value) => [
      { token_policies: value },
      { policies: value },
    ]),
    ...[86400, '86400', '1d', '1440m'].flatMap((value) => [{ token_ttl: value }, { ttl: value }]),
    ...['7', '07', '+7'].map((value) => ({ token_num_uses: value })),
    ...['true', 't', 1, '1', 2].map((value) => ({ token_no_default_policy: value })),
    { bound_cidrs: null },
  ];
  for (const body of denied)
    assert.equal(await may('auth/userpass/users/u', body), false, JSON.stringify(body));
  const fine = {
    policies: 'dev,administrators',
    ttl: '1h',
    token_num_uses: 8,
    token_no_default_policy: 'false',
  };
  assert.equal(await may('auth/userpass/users/u', fine), true);
});

test('each item of a list must be allowed, under either name of the field', async (t) => {
  const rule =
    'allowed_parameters = { token_policies = ["dev", "team-*", ["a", "b"]], token_ttl = ["1h"], token_bound_cidrs = ["10.0.0.0/8"], "*" = [] }';
  const may = await holder(await cluster(t), allow('auth/userpass/users/*', rule));
  const cases: [unknown, boolean][] = [
    [['dev'], true],
    ['Dev, team-a', true],
    [['b', 'a'], true],
    [['a'], false],
    [['dev', 'admin'], false],
    ['team-a,admin', false],
    [[], true],
    [null, false],
  ];
  for (const [value, expected] of cases) {
    for (const name of ['token_policies', 'policies'])
      assert.equal(await may('auth/userpass/users/u', { [name]: value }), expected, JSON.stringify(value));
  }
  assert.equal(await may('auth/userpass/users/u', { token_bound_cidrs: [] }), false);
  assert.equal(await may('auth/userpass/users/u', { token_ttl: 3600 }), true);
  assert.equal(await may('auth/userpass/users/u', { ttl: '2h' }), false);
});

test('an old name that an SDK sends empty beside the current one is not taken for its value', async (t) => {
  const only = (constraint: string) => `allowed_parameters = { ${constraint}, "*" = [] }`;
  const may = await holder(
    await cluster(t),
    allow('sys/mounts/*', only('type = ["kv"]')) +
      allow('auth/token/create', only('ttl = ["1h"]')) +
      allow('auth/userpass/users/*', only('token_bound_cidrs = ["10.0.0.0/8"]')),
  );
  assert.equal(await may('sys/mounts/a', { type: 'kv', plugin_name: null }), true);
  assert.equal(await may('sys/mounts/b', { type: 'kv', config: { plugin_name: '' } }), true);
  assert.equal(await may('auth/token/create', { ttl: '1h', lease: '' }), true);
  assert.equal(await may('auth/token/create', { ttl: '', lease: '' }), false);
  const user = 'auth/userpass/users/u';
  assert.equal(await may(user, { token_bound_cidrs: ['10.0.0.0/8'], bound_cidrs: [] }), true);
  assert.equal(await may(user, { bound_cidrs: [] }), false);
});

test('a ban of a legacy name leaves the current name usable, and a ban of the current name covers both', async (t) => {
  const denied = 'policies = [], token_policies = ["admin"], token_ttl = [], max_ttl = ["9h"]';
  const may = await holder(
    await cluster(t),
    allow('auth/userpass/users/*', `denied_parameters = { ${denied} }`),
  );
  const user = 'auth/userpass/users/u';
  assert.equal(await may(user, { token_policies: 'plain' }), true);
  for (const body of [
    { policies: 'plain' },
    { token_policies: 'x,admin' },
    { ttl: '1h' },
    { token_max_ttl: '9h' },
  ])
    assert.equal(await may(user, body), false, JSON.stringify(body));
});

test('a ban of a legacy name also holds for the same value in the path', async (t) => {
  const site = await cluster(t);
  await site.write('sys/mounts/transit', { type: 'transit' });
  await site.write('transit/keys/k', { type: 'ecdsa-p256' });
  const may = await holder(site, allow('transit/*', 'denied_parameters = { algorithm = [] }'));
  assert.equal(await may('transit/sign/k/sha1', { input: 'YQ==' }), false);
  assert.equal(await may('transit/sign/k', { input: 'YQ==', hash_algorithm: 'sha2-384' }), true);
});

test('a denied value is found inside of an object, also when that comes as JSON text', async (t) => {
  const site = await cluster(t);
  await site.write('sys/mounts/transit', { type: 'transit' });
  const may = await holder(
    site,
    allow('transit/*', 'denied_parameters = { key_version = [1] }') +
      allow('sys/mounts/*', 'denied_parameters = { type = ["pki"] }'),
  );
  for (const form of [(value: unknown) => value, JSON.stringify]) {
    const encrypts = (version: number) =>
      may('transit/encrypt/k', { batch_input: form([{ plaintext: 'YQ==', key_version: version }]) });
    assert.deepEqual([await encrypts(1), await encrypts(0)], [false, true]);
    const mounts = (name: string) =>
      may('sys/mounts/m', { type: 'plugin', config: form({ plugin_name: name }) });
    assert.deepEqual([await mounts('pki'), await mounts('kv')], [false, true]);
  }
});

test('a certificate without alternative names passes a list of allowed ones', async (t) => {
  const site = await cluster(t);
  await site.write('sys/mounts/pki', { type: 'pki' });
  const may = await holder(site, allow('pki/*', 'allowed_parameters = { alt_names = ["*.a.example"] }'));
  assert.equal(await may('pki/issue/r', { alt_names: '' }), true);
  assert.equal(await may('pki/issue/r', { alt_names: 'b.example,x.a.example' }), false);
});

test('null does not give a required parameter', async (t) => {
  const may = await holder(await cluster(t), allow('auth/token/create', 'required_parameters = ["ttl"]'));
  assert.equal(await may('auth/token/create', { ttl: null }), false);
  assert.equal(await may('auth/token/create', { ttl: '1h' }), true);
});

test('constraints hold for the query, the path, the items of a batch and strings with commas', () => {
  const may = (
    at: string,
    rule: string,
    asked: Partial<Parameters<typeof accessQuestion>[2]>,
    inPath = {},
  ) => {
    const found = HANDLERS.routes.find(({ endpoint }) => `${endpoint.backend} ${endpoint.path}` === at);
    assert.ok(found, at);
    const request = {
      operation: 'update',
      path: 'm/x',
      body: {},
      query: {},
      wrapTtlMs: undefined,
      ...asked,
    } as const;
    const acl = compileAcl(parsePolicy(allow('*', rule)).rules, undefined);
    return acl.decide(accessQuestion(found.endpoint, inPath, request)).allowed;
  };
  const version = (rule: string, ...values: string[]) =>
    may('kv-v2 data/{path...}', `${rule}_parameters = { version = [1] }`, {
      operation: 'read',
      query: { version: values },
    });
  assert.deepEqual(
    [version('denied', '01'), version('denied', '1', '2'), version('denied', '2')],
    [false, false, true],
  );
  assert.deepEqual([version('allowed', '1'), version('allowed', '2', '1')], [true, false]);
  const list = { operation: 'list', query: { list: ['true'], limit: ['5'] } } as const;
  assert.equal(may('userpass users', 'denied_parameters = { limit = [] }', list), false);
  assert.equal(may('userpass users', 'allowed_parameters = { password = [] }', list), true);
  const batch = { body: { batch_input: [{ plaintext: '', key_version: '1' }] } };
  assert.equal(may('transit encrypt/{name}', 'denied_parameters = { key_version = [1] }', batch), false);
  assert.equal(may('transit encrypt/{name}', 'allowed_parameters = { batch_input = [] }', batch), true);
  const sha1 = 'denied_parameters = { hash_algorithm = ["sha1"] }';
  assert.equal(may('transit sign/{name}/{urlalgorithm}', sha1, {}, { urlalgorithm: 'sha1' }), false);
  const users = 'allowed_parameters = { allowed_users = ["app-*"] }';
  assert.equal(may('ssh roles/{role}', users, { body: { allowed_users: 'app-a,root' } }), false);
  assert.equal(may('ssh roles/{role}', users, { body: { allowed_users: 'app-a,app-b' } }), true);
  const reset = { operation: 'patch', body: { allow_localhost: null } } as const;
  assert.equal(may('pki roles/{name}', 'denied_parameters = { allow_localhost = [true] }', reset), false);
  const own = 'denied_parameters = { k = ["admin"] }';
  assert.equal(may('kv-v1 {path...}', own, { body: { k: ['admin'] } }), false);
  assert.equal(may('kv-v1 {path...}', own, { body: { k: 'Admin' } }), true);
});

test('a denied name is denied in every spelling, in the request and in the policy', async (t) => {
  const site = await cluster(t);
  const folders = ['sys/policies/acl', 'auth/userpass/users', 'auth/approle/role', 'identity/group/name'];
  for (const written of ['admin', 'Admin', 'ADM*']) {
    const may = await holder(site, folders.map((at) => allow(`${at}/*`) + deny(`${at}/${written}`)).join(''));
    for (const at of folders) {
      for (const name of ['admin', 'Admin', 'aDMIN'])
        assert.equal(await may(`${at}/${name}`), false, `${at}/${name}`);
      assert.equal(await may(`${at}/Other`), true);
    }
    for (const name of ['admin ', ' Admin', 'admin\u00a0', 'admin/', 'admin /'])
      assert.equal(await may(`sys/policies/acl/${name}`, {}, 'delete'), false, name);
  }
});

test('a grant with capitals still grants, and mounts keep their letter case', async (t) => {
  const site = await cluster(t);
  await site.write('sys/auth/Corp', { type: 'userpass' });
  await site.write('sys/auth/corp', { type: 'userpass' });
  const may = await holder(site, allow('auth/Corp/users/Bob/password') + allow('sys/mounts/kv/*'));
  assert.equal(await may('auth/Corp/users/Bob/password'), true);
  assert.equal(await may('auth/Corp/users/bob/password'), true);
  assert.equal(await may('auth/corp/users/Bob/password'), false);
  assert.equal(await may('sys/mounts/kv/', {}, 'delete'), true);
});

test('slashes, quotes and the body do not hide the name of a mount, an entity or a lease', async (t) => {
  const site = await cluster(t);
  const id = (await site.write('identity/entity', { name: 'Boss' })).text('data.id');
  const denials = ['sys/mounts/kv', `identity/entity/id/${id.toUpperCase()}`, 'identity/entity/name/boss'];
  const rules = ['sys/mounts/*', 'identity/*', 'sys/leases/revoke/mine/*'].map((at) => allow(at));
  const may = await holder(site, [...rules, ...denials.map(deny)].join(''));
  for (const path of [
    'sys/mounts/kv/',
    'sys/mounts//kv',
    `identity/entity/id/${id}`,
    `identity/entity/id/"${id}" `,
  ])
    assert.equal(await may(path, {}, 'delete'), false, path);
  assert.equal(await may('identity/entity', { name: 'BOSS' }), false);
  assert.equal(await may('identity/entity', { id }), false);
  assert.equal(await may('identity/entity', { name: 'other' }), true);
  assert.equal(await may('sys/leases/revoke/mine/a', { lease_id: 'theirs/b' }), false);
  assert.equal(await may('sys/leases/revoke/mine/a'), true);
});

test('a denial holds for the second name of a path, and sys/capabilities says so', async (t) => {
  const site = await cluster(t);
  const policy =
    sudo('sys/*') +
    ['sys/policies/acl/admin', 'sys/policy/ops', 'sys/leases/revoke/db/*', 'sys/auth/userpass/tune']
      .map(deny)
      .join('');
  const may = await holder(site, policy);
  const paths = [
    'sys/policy/Admin',
    'sys/policies/acl/ops',
    'sys/revoke/db/a',
    'sys/mounts/auth/userpass/tune',
  ];
  for (const path of paths) assert.equal(await may(path, POLICY), false, path);
  assert.equal(await may('sys/revoke', { lease_id: 'db/a' }), false);
  assert.equal(await may('sys/policy/other', POLICY), true);
  const shown = await site.write('sys/capabilities-self', { paths }, await tokenWith(site, policy));
  assert.deepEqual(shown.at('data'), Object.fromEntries(paths.map((path) => [path, ['deny']])));

  const closed = await holder(site, allow('sys/*') + deny('sys/policy/*'));
  assert.equal(await closed('sys/policies/acl/app', POLICY), true);
  const narrow = await holder(site, deny('sys/*') + allow('sys/policy/app'));
  assert.equal(await narrow('sys/policy/app', POLICY), true);
});

test('the tables of equivalent paths and the declared stand-ins name what exists', () => {
  const endpoints = HANDLERS.routes.map(({ endpoint }) => endpoint);
  const paths = endpoints.map(({ backend, path }) => `${backend}/${path}/`);
  for (const named of [...PATH_ALIASES, ...IMPLIED_OPERATIONS].flat(2)) {
    const start = `${named.replace(/\/\{.*/, '').replace('mounts/auth', 'mounts')}/`;
    assert.ok(
      paths.some((path) => path.startsWith(start)),
      named,
    );
  }
  for (const { path, fields } of endpoints) {
    for (const [name, field] of Object.entries(fields)) {
      const current = /^Old name of (\w+)/.exec(field.description)?.[1];
      if (current !== undefined)
        assert.equal(
          field.sameAs,
          current,
          `${path} ${name}: declare sameAs on a legacy field name, or it bypasses the constraints of policies`,
        );
      if (field.in === 'path' && /lowercased|case-insensitive/.test(field.description))
        assert.ok(
          field.compared,
          `${path} ${name}: declare compared on a case-insensitive field, or another spelling bypasses a deny rule`,
        );
    }
  }
});

test('templates see the alias metadata of the own login, in service, batch and child tokens', async (t) => {
  const site = await cluster(t);
  const accessor = (await site.read('sys/auth/approle')).text('data.accessor');
  const policy =
    allow(`cubbyhole-of/{{identity.entity.aliases.${accessor}.metadata.host}}`) + allow('auth/token/create');
  await site.write('sys/policies/acl/host', { policy });
  const reaches = async (token: string) => {
    const answer = await site.write('sys/capabilities', {
      token,
      paths: ['cubbyhole-of/a', 'cubbyhole-of/b'],
    });
    return ['a', 'b'].filter((host) => answer.text(`data.cubbyhole-of/${host}`) !== 'deny').join();
  };
  for (const type of ['batch', 'service']) {
    const role = `auth/approle/role/${type}`;
    await site.write(role, { token_policies: 'host', token_type: type, role_id: type });
    const login = async (metadata: string) => {
      const secret = (await site.write(`${role}/secret-id`, { metadata })).text('data.secret_id');
      return (await site.write('auth/approle/login', { role_id: type, secret_id: secret })).text(
        'auth.client_token',
      );
    };
    const tokens = [await login('host=a'), await login(''), await login('host=b')];
    assert.deepEqual(await Promise.all(tokens.map(reaches)), ['a', '', 'b']);
    if (type === 'batch') continue;
    const [parent = ''] = tokens;
    const child = await tokenOf(site, { meta: { host: 'b' } }, parent);
    assert.equal(await reaches(child), 'a');
    await site.write('auth/token/revoke-orphan', { token: parent });
    assert.equal(await reaches(child), '');
  }
});

test('on a DR secondary a batch token needs sudo where the primary requires it, and a denial stops a command', async (t) => {
  const { sites, a, b } = await Sites.pair();
  t.after(() => Promise.all([a, b].map(({ vault }) => vault.close())));
  const status = async (policy: string, operation: OperationName, path: string, body: Json = {}) => {
    const token = await tokenWith(a, policy, 'batch');
    await sites.inSync(a, b);
    return (await sites.settle(b.send(operation, `${DR}/${path}`, body, token))).status;
  };
  for (const path of ['stranded', 'stranded/x', 'stranded/x/records']) {
    assert.equal(await status(allow('sys/replication/*'), 'read', `secondary/${path}`), 403);
    assert.notEqual(await status(sudo('sys/replication/*'), 'read', `secondary/${path}`), 403);
    assert.equal(
      await status(sudo('sys/replication/*') + deny(`${DR}/stranded*`), 'read', `secondary/${path}`),
      403,
    );
  }
  const promote = allow(`${DR}/secondary/promote`);
  const refusing = [
    promote + deny(`${DR}/switchover*`),
    promote + deny('sys/replication/+/switchover'),
    promote + deny(`${DR}/primary/demote`),
    promote + allow(`${DR}/sw*`, 'denied_parameters = { dry_run = [] }'),
    allow(`${DR}/*`) + deny(`${DR}/secondary/promote`),
  ];
  for (const policy of refusing)
    assert.equal(await status(policy, 'update', 'switchover', { dry_run: true }), 403, policy);
  const monitoring = 'path "sys/replication/*" { capabilities = ["read"] }';
  assert.equal(await status(promote + monitoring, 'update', 'switchover', { dry_run: true }), 200);
});

test('each operation below dr/secondary requires sudo when its counterpart on a primary does', () => {
  const declared = new Map(
    HANDLERS.routes.map(({ endpoint }) => [`${endpoint.backend}/${endpoint.path}`, endpoint.operations]),
  );
  for (const [path, operations] of declared) {
    if (!path.startsWith(`${DR}/secondary/`)) continue;
    for (const twin of [
      path.replace('/secondary', ''),
      path.replace('/dr/secondary', ''),
      path.replace('/secondary', '/primary'),
    ]) {
      for (const [operation, { access }] of Object.entries(declared.get(twin) ?? {})) {
        const own = operations[operation as OperationName];
        if (access === 'sudo' && own?.access === 'dr-operation') assert.ok(own.sudo, `${operation} ${path}`);
      }
    }
  }
});

test('a policy with CR line ends means the same as with LF', () => {
  const text = `# all but one\n${allow('a/*')}// this one\n${deny('a/b')}`;
  assert.deepEqual(parsePolicy(text.replaceAll('\n', '\r')), parsePolicy(text));
});

test('alias_metadata of a user becomes the custom metadata of a new alias', async (t) => {
  const site = await cluster(t);
  await site.write('auth/userpass/users/ann', { password: 'p', alias_metadata: { team: 'red' } });
  await site.write('auth/userpass/users/ann', { token_ttl: '1h' });
  assert.deepEqual((await site.read('auth/userpass/users/ann')).at('data.alias_metadata'), { team: 'red' });
  const entity = (await site.write('auth/userpass/login/ann', { password: 'p' })).text('auth.entity_id');
  assert.deepEqual((await site.read(`identity/entity/id/${entity}`)).at('data.aliases.0.custom_metadata'), {
    team: 'red',
  });
});

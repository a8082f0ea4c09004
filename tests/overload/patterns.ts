/**
 * Requests whose evaluation costs far more than their size, each with the setup that a tenant's administrator needs for it. Most
 * multiply two lists that the limits admit one by one.
 */
import { generateKeyPairSync } from 'node:crypto';
import { isObject } from '@holdfast/api/values';
import { signJwt } from '../../tools/cluster/jwt.ts';

/** Sends a request as the administrator of a new namespace. Resolves with the parsed body, and rejects for a status from 400. */
type Call = (method: string, path: string, body?: unknown) => Promise<unknown>;

/** Without `token`, the administrator sends it; '' stands for no token. */
type Expensive = { method: string; path: string; body?: unknown; token?: string };

export type Pattern = {
  readonly name: string;
  /** The status of the request on an idle node, or of the step of its setup that is refused. The default is 413. */
  readonly status?: number;
  readonly setup: (call: Call) => Promise<Expensive>;
};

/** Just below the limits on the values of a body, and on the length of a string or an entry. */
const VALUES = 9900;
const LONG = 1_000_000;

function many<T>(count: number, item: (n: number) => T): T[] {
  return Array.from({ length: count }, (_, n) => item(n));
}

/** Joins items until the text is almost `LONG`, also when it is escaped in JSON. */
function filled(item: (n: number) => string, separator = '\n'): string {
  const items: string[] = [];
  for (let length = 0; length < LONG - 10_000;) {
    const next = item(items.length);
    items.push(next);
    length += JSON.stringify(next + separator).length - 2;
  }
  return items.join(separator);
}

function post(path: string, body: unknown, token?: string): Expensive {
  return { method: 'POST', path, body, ...(token !== undefined && { token }) };
}

function textAt(response: unknown, ...path: string[]): string {
  return String(path.reduce((value, name) => (isObject(value) ? value[name] : undefined), response));
}

async function writePolicies(call: Call, texts: readonly string[]): Promise<string[]> {
  for (const [n, policy] of texts.entries()) await call('PUT', `sys/policies/acl/p${n}`, { policy });
  return texts.map((_, n) => `p${n}`);
}

/** Creates a token through a role, which may give it policies that the administrator lacks. */
async function tokenWith(call: Call, texts: readonly string[], entityAlias?: string): Promise<string> {
  const policies = await writePolicies(call, texts);
  await call('POST', 'auth/token/roles/any', { allowed_policies_glob: '*', allowed_entity_aliases: '*' });
  const created = await call('POST', 'auth/token/create/any', { policies, entity_alias: entityAlias });
  return textAt(created, 'auth', 'client_token');
}

/** Creates a token whose entity has the largest metadata. */
async function tokenOfEntity(call: Call, texts: readonly string[]): Promise<string> {
  const mounts = await call('GET', 'sys/auth');
  const metadata = Object.fromEntries(many(64, (n) => [`k${n}`, 'v'.repeat(512)]));
  const entity = await call('POST', 'identity/entity', { name: 'ann', metadata });
  await call('POST', 'identity/entity-alias', {
    name: 'ann',
    canonical_id: textAt(entity, 'data', 'id'),
    mount_accessor: textAt(mounts, 'data', 'token/', 'accessor'),
  });
  return tokenWith(call, texts, 'ann');
}

function mount(call: Call, type: string): Promise<unknown> {
  return call('POST', `sys/mounts/${type}`, { type });
}

function enable(call: Call, type: string): Promise<unknown> {
  return call('POST', `sys/auth/${type}`, { type });
}

async function jwtLogin(call: Call, role: object, claims: object): Promise<Expensive> {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  await enable(call, 'jwt');
  await call('POST', 'auth/jwt/config', {
    jwt_validation_pubkeys: publicKey.export({ type: 'spki', format: 'pem' }),
    jwt_supported_algs: 'EdDSA',
  });
  await call('POST', 'auth/jwt/role/r', { role_type: 'jwt', user_claim: 'sub', ...role });
  const jwt = signJwt({ alg: 'EdDSA' }, { sub: 'ann', iat: 1, exp: 2 ** 32, ...claims }, privateKey);
  return post('auth/jwt/login', { role: 'r', jwt }, '');
}

async function pkiIssue(call: Call, role: object, names: object): Promise<Expensive> {
  await mount(call, 'pki');
  await call('POST', 'pki/root/generate/internal', { common_name: 'Root', key_type: 'ec', ttl: '48h' });
  await call('POST', 'pki/roles/r', { key_type: 'ec', ttl: '1h', require_cn: false, ...role });
  return post('pki/issue/r', names);
}

async function sshIssue(call: Call, role: object, terms: object, token?: string): Promise<Expensive> {
  await mount(call, 'ssh');
  await call('POST', 'ssh/config/ca', { key_type: 'ed25519' });
  const allowed = { allow_user_certificates: true, allow_host_certificates: true, allowed_users: '*' };
  await call('POST', 'ssh/roles/r', { key_type: 'ca', ...allowed, ...role });
  return post('ssh/issue/r', { key_type: 'ed25519', valid_principals: 'ann', ...terms }, token);
}

const ALL = 'path "*" { capabilities = ["create", "read", "update", "list"] }';
const constrained = (path: string, constraint: string) =>
  `path "${path}" { capabilities = ["create", "update"]\n${constraint} }`;
const manyRules = (policy: number, path: (n: number) => string) =>
  filled((n) => `path "${path(policy * 100_000 + n)}" { policy = "read" }`);
/** Each is searched in the whole of a value that consists of the letter a. */
const SEARCHES = many(VALUES, (n) => `*aab${n}*`);
const SLASHES = `a${'/'.repeat(LONG)}a`;

const OF_POLICIES: readonly Pattern[] = [
  {
    name: 'denied values times the parts of a comma-separated value',
    async setup(call) {
      const policy = constrained(
        'cubbyhole/x',
        `denied_parameters = { a = [${filled((n) => `"x${n}"`, ',')}] }`,
      );
      return post('cubbyhole/x', { a: many(100_000, String).join() }, await tokenWith(call, [policy]));
    },
  },
  {
    name: 'allowed values times the items of a list',
    async setup(call) {
      const policy = constrained('cubbyhole/x', `allowed_parameters = { a = [${filled(() => '0', ',')},1] }`);
      return post('cubbyhole/x', { a: many(VALUES, () => 1) }, await tokenWith(call, [policy]));
    },
  },
  {
    name: 'allowed values times the items of a batch',
    async setup(call) {
      await mount(call, 'transit');
      const values = `${filled((n) => `"x${n}"`, ',')},"YQ=="`;
      const policy = constrained('transit/*', `allowed_parameters = { "*" = [], context = [${values}] }`);
      const batch_input = many(25_000, () => ({ plaintext: '', context: 'YQ==' }));
      return post('transit/encrypt/k', { batch_input }, await tokenWith(call, [policy]));
    },
  },
  {
    name: 'one long denied value is searched in a long value',
    async setup(call) {
      const policy = constrained(
        'cubbyhole/x',
        `denied_parameters = { a = ["*ab${'a'.repeat(LONG / 2)}*"] }`,
      );
      return post('cubbyhole/x', { a: 'a'.repeat(LONG) }, await tokenWith(call, [policy]));
    },
  },
  {
    name: 'required parameters times the fields of a body',
    async setup(call) {
      const policy = constrained('cubbyhole/x', `required_parameters = [${filled(() => '"z"', ',')}]`);
      const body = { ...Object.fromEntries(many(VALUES, (n) => [`k${n}`, 1])), z: 1 };
      return post('cubbyhole/x', body, await tokenWith(call, [policy]));
    },
  },
  {
    name: 'a policy repeats one path with other constraints',
    status: 204,
    setup: async () =>
      post('sys/policies/acl/p', {
        policy: filled((n) => `path "a" { allowed_parameters = { k${n} = [] } }`),
      }),
  },
  {
    name: 'a policy repeats one parameter',
    status: 204,
    setup: async () =>
      post('sys/policies/acl/p', {
        policy: constrained('a', `allowed_parameters { ${filled(() => 'a{}', ' ')} }`),
      }),
  },
  {
    name: 'a policy of half a million values is checked',
    status: 200,
    setup: async () =>
      post('sys/policies/check', { path: 'a', policy: `name = [${filled(() => '1', ',')}]` }),
  },
  {
    name: 'a token has more large policies than the cache holds',
    status: 400,
    async setup(call) {
      const token = await tokenWith(
        call,
        many(32, (policy) => manyRules(policy, (n) => `a/${n}`)),
      );
      return { method: 'GET', path: 'auth/token/lookup-self', token };
    },
  },
  {
    name: 'the resultant ACL of large policies',
    async setup(call) {
      const token = await tokenWith(
        call,
        many(8, (policy) => manyRules(policy, (n) => `+/${n}`)),
      );
      return { method: 'GET', path: 'sys/internal/ui/resultant-acl', token };
    },
  },
  {
    name: 'capabilities of 1,000 paths that every rule matches',
    async setup(call) {
      const path = (n: number) => many(15, (at) => ((n >> at) & 1 ? '+' : 'a')).join('/');
      const token = await tokenWith(call, [manyRules(0, (n) => `${path(n)}/*`)]);
      return post('sys/capabilities-self', { paths: many(1000, (n) => `${path(0)}/${n}`) }, token);
    },
  },
  {
    name: 'capabilities of 1,000 case-insensitive paths under rules with capitals',
    async setup(call) {
      const token = await tokenWith(
        call,
        many(4, (policy) => manyRules(policy, (n) => `A/${n}`)),
      );
      return post('sys/capabilities-self', { paths: many(1000, (n) => `sys/policies/acl/${n}`) }, token);
    },
  },
  {
    name: 'a path of a policy repeats a template',
    async setup(call) {
      const path = filled(() => '{{identity.entity.metadata.k0}}', '');
      const token = await tokenOfEntity(
        call,
        many(4, (n) => `path "${n}${path}" { policy = "read" }`),
      );
      return { method: 'GET', path: 'auth/token/lookup-self', token };
    },
  },
  {
    name: 'a search under rules with thousands of folders',
    status: 200,
    async setup(call) {
      await call('POST', 'sys/mounts/kv', { type: 'kv' });
      const token = await tokenWith(call, [ALL, manyRules(0, (n) => `${n}${'/'.repeat(8000)}`)]);
      return { method: 'GET', path: 'sys/search?query=a', token };
    },
  },
  {
    name: 'a password policy of 100,000 attributes',
    status: 400,
    async setup(call) {
      const policy = `${filled(() => 'length=8')}\nrule "charset" { charset = "ab" }`;
      await call('PUT', 'sys/policies/password/p', { policy });
      return { method: 'GET', path: 'sys/policies/password/p/generate' };
    },
  },
];

const OF_FIELDS: readonly Pattern[] = [
  {
    name: 'capabilities of a path with a million slashes',
    status: 200,
    setup: async (call) => post('sys/capabilities-self', { paths: [SLASHES] }, await tokenWith(call, [])),
  },
  {
    name: 'capabilities in a namespace with a million slashes',
    status: 200,
    setup: async (call) =>
      post('sys/capabilities-self', { paths: ['a'], namespace: SLASHES }, await tokenWith(call, [])),
  },
  {
    name: 'a list of JSON texts, each within the limits of a body',
    async setup() {
      const text = JSON.stringify({ a: many(VALUES, () => ({})) });
      return post('identity/entity', { metadata: many(500, () => text) });
    },
  },
];

const OF_AUTH_METHODS: readonly Pattern[] = [
  {
    name: 'the groups of an entity name 200,000 policies',
    status: 400,
    async setup(call) {
      const token = await tokenOfEntity(call, []);
      const id = textAt(await call('GET', 'identity/entity/name/ann'), 'data', 'id');
      for (let group = 0; group < 20; group++) {
        const policies = many(VALUES, (n) => `p${group}-${n}`);
        await call('POST', 'identity/group', { policies, member_entity_ids: [id] });
      }
      return { method: 'GET', path: 'auth/token/lookup-self', token };
    },
  },
  {
    name: 'the mappings of a role spell one long claim in thousands of ways',
    setup(call) {
      const pointer = (n: number) => `/${many(14, (at) => ((n >> at) & 1 ? '~0' : '~')).join('')}`;
      const claim_mappings = Object.fromEntries(many(VALUES, (n) => [pointer(n), `m${n}`]));
      return jwtLogin(
        call,
        { bound_subject: 'ann', claim_mappings },
        { ['~'.repeat(14)]: 'a'.repeat(LONG / 2) },
      );
    },
  },
  {
    name: 'a GitHub team maps to 100,000 policies',
    status: 400,
    async setup(call) {
      await enable(call, 'github');
      return post('auth/github/map/teams/t', { value: filled((n) => `p${n}`, ',') });
    },
  },
  {
    name: "a token role's globs times the requested policies",
    async setup(call) {
      await call('POST', 'auth/token/roles/r', { disallowed_policies_glob: SEARCHES });
      return post('auth/token/create/r', { policies: many(VALUES, (n) => `${'a'.repeat(80)}${n}`) });
    },
  },
  {
    name: "a token role's aliases times a long alias",
    async setup(call) {
      await call('POST', 'auth/token/roles/r', { allowed_entity_aliases: SEARCHES });
      return post('auth/token/create/r', { entity_alias: 'a'.repeat(LONG) });
    },
  },
  {
    name: "an AppRole's ranges times those of a secret ID",
    status: 200,
    async setup(call) {
      await enable(call, 'approle');
      const ranges = many(VALUES, (n) => `10.${n >> 8}.${n & 255}.0/24`);
      await call('POST', 'auth/approle/role/r', { secret_id_bound_cidrs: ranges });
      return post('auth/approle/role/r/secret-id', { cidr_list: ranges });
    },
  },
  {
    name: 'the metadata of a secret ID has 100,000 pairs',
    status: 400,
    async setup(call) {
      await enable(call, 'approle');
      await call('POST', 'auth/approle/role/r', {});
      return post('auth/approle/role/r/secret-id', { metadata: filled((n) => `k${n}=1`, ',') });
    },
  },
  {
    name: 'bound claims times the values of a claim',
    setup: (call) =>
      jwtLogin(
        call,
        { bound_claims_type: 'glob', bound_claims: { a: SEARCHES } },
        { a: many(VALUES, () => 'a'.repeat(60)) },
      ),
  },
  {
    name: 'bound audiences times the audiences of a token',
    status: 400,
    setup: (call) =>
      jwtLogin(
        call,
        { bound_audiences: many(VALUES, (n) => `${'a'.repeat(50)}${n + 10_000}`) },
        { aud: many(VALUES, (n) => `${'a'.repeat(50)}${n + 20_000}`) },
      ),
  },
];

const OF_ENGINES: readonly Pattern[] = [
  {
    name: "a PKI role's domains times the requested names",
    setup: (call) =>
      pkiIssue(
        call,
        { allow_subdomains: true, allowed_domains: [...many(999, (n) => `${'aA'.repeat(450)}${n}`), 'test'] },
        { alt_names: many(999, (n) => `h${n}.test`) },
      ),
  },
  {
    name: "a PKI role's ranges times the requested addresses",
    setup: (call) =>
      pkiIssue(
        call,
        { allowed_ip_sans_cidr: many(1000, (n) => `fd00:${n}::/32`) },
        { ip_sans: many(999, (n) => `fd00:999::${n}`) },
      ),
  },
  {
    name: "a PKI role's URIs times the requested ones",
    setup: (call) =>
      pkiIssue(
        call,
        { allowed_uri_sans: [...many(999, (n) => `${'*'.repeat(900)}b${n}*`), '*'] },
        { uri_sans: many(999, (n) => `urn:a:${n}`) },
      ),
  },
  {
    name: 'a common name of 60,000 dots',
    status: 200,
    setup: (call) =>
      pkiIssue(call, { cn_validations: 'disabled' }, { common_name: `${'.'.repeat(60_000)}/` }),
  },
  {
    name: 'the URLs of an issuer repeat a template',
    status: 400,
    async setup(call) {
      const issue = await pkiIssue(call, { allow_any_name: true }, { common_name: 'a.test' });
      await call('POST', 'pki/config/cluster', { path: `http://a.test/${'a'.repeat(2000)}` });
      const ocsp_servers = many(300, () => '{{cluster_path}}'.repeat(180));
      await call('POST', 'pki/config/urls', { enable_templating: true, ocsp_servers });
      return issue;
    },
  },
  {
    name: "an SSH role's domains times the requested hosts",
    status: 200,
    setup: (call) =>
      sshIssue(
        call,
        { allow_subdomains: true, allowed_domains: `${filled((n) => `d${n}`, ',')},test` },
        { cert_type: 'host', valid_principals: many(256, (n) => `h${n}.test`).join() },
      ),
  },
  {
    name: "an SSH role's extensions times the requested ones",
    status: 400,
    setup: (call) =>
      sshIssue(
        call,
        { allowed_extensions: filled((n) => `e${n}`, ',') },
        { extensions: Object.fromEntries(many(256, (n) => [`x${n}`, ''])) },
      ),
  },
  {
    name: 'the key ID of an SSH role repeats a long display name',
    status: 400,
    async setup(call) {
      const policies = await writePolicies(call, [ALL]);
      await call('POST', 'auth/token/roles/r', { allowed_policies: policies });
      const created = await call('POST', 'auth/token/create/r', { display_name: 'a'.repeat(10_000) });
      const role = { key_id_format: filled(() => '{{token_display_name}}', '') };
      return sshIssue(call, role, {}, textAt(created, 'auth', 'client_token'));
    },
  },
  {
    name: 'the template of an identity token repeats all metadata',
    async setup(call) {
      const token = await tokenOfEntity(call, [ALL]);
      await call('POST', 'identity/oidc/key/k', { algorithm: 'EdDSA', allowed_client_ids: '*' });
      const template = `{"a":[${many(12_000, () => '{{identity.entity.metadata}}').join()}]}`;
      await call('POST', 'identity/oidc/role/r', { key: 'k', template });
      return { method: 'GET', path: 'identity/oidc/token/r', token };
    },
  },
  {
    name: 'an LDIF template repeats a long variable',
    status: 400,
    async setup(call) {
      await mount(call, 'ldap');
      const ldif = `dn: cn=a{{$a := "${'a'.repeat(50_000)}"}}{{$b := len (print${' $a'.repeat(2000)})}}`;
      return post('ldap/role/r', { creation_ldif: ldif, deletion_ldif: ldif });
    },
  },
  {
    name: 'the chain of an issuer repeats a large certificate',
    status: 400,
    async setup(call) {
      await mount(call, 'pki');
      const alt_names = many(999, (n) => `${'a'.repeat(50)}.h${n}.test`);
      await call('POST', 'pki/root/generate/internal', { common_name: 'Root', key_type: 'ec', alt_names });
      return post('pki/issuer/default', { manual_chain: ['self', ...many(999, () => 'default')] });
    },
  },
  {
    name: 'an LDIF template multiplies its text',
    status: 400,
    async setup(call) {
      await mount(call, 'ldap');
      const ldif = `{{$a := "${'a'.repeat(20_000)}"}}{{replace "a" $a $a}}`;
      return post('ldap/role/r', { creation_ldif: ldif, deletion_ldif: ldif });
    },
  },
];

export const PATTERNS: readonly Pattern[] = [...OF_POLICIES, ...OF_FIELDS, ...OF_AUTH_METHODS, ...OF_ENGINES];

/**
 * One request for every kind of write, and what a failover that loses it must show. put-back/every-write.slow.test.ts runs them, and
 * fails for a writing endpoint that has neither a step here nor a line in unwritten.ts.
 */
import {
  CONFIG as DIRECTORY,
  ROLE as LDIF_ROLE,
} from '../../../../backends/directory/testing/memory-directory.ts';
import type { Json } from '../../../../model/logical/request.ts';

/**
 * `back`: put-back restores it. `tightens`: the same, and it takes access away. `ends`: it has no put-back, and the rejoin repeats it.
 * `stays`: it is listed with a reason. `nothing`: it stores nothing.
 */
export type Fate = 'back' | 'tightens' | 'ends' | 'stays' | 'nothing';

/** `$name` in a text stands for what an earlier step kept. */
export type Request = {
  /** Method and path. */
  readonly line: string;
  readonly body?: Json;
  readonly token?: string;
  /** Values to keep for later steps: dotted paths into the response, by name. */
  readonly keep?: Readonly<Record<string, string>>;
};

export type Step = Request & {
  readonly fate: Fate;
  /** The path that it is listed under. Absent: its own. */
  readonly name?: string;
  /** A request whose response shows the effect. Defaults to a GET of its name. Null if no response shows it. */
  readonly probe?: Request | null;
};

type More = Partial<Omit<Step, 'line' | 'body' | 'fate'>>;

const of =
  (fate: Fate) =>
  (line: string, body: Json = {}, more: More = {}): Step => ({ line, body, fate, ...more });
const [back, tightens, ends, stays, nothing] = [
  of('back'),
  of('tightens'),
  of('ends'),
  of('stays'),
  of('nothing'),
];
export const post = (path: string, body: Json = {}, keep: Request['keep'] = {}): Request => ({
  line: `POST ${path}`,
  body,
  keep,
});
const get = (path: string, keep: Request['keep'] = {}): Request => ({ line: `GET ${path}`, keep });
const each = (names: string, make: (name: string) => Request) => names.split(' ').map(make);
const grant = (capability: string) => ({ policy: `path "kv/*" { capabilities = ["${capability}"] }` });
const hash = (letter: string) => ({ password_hash: `$2a$04$${letter.repeat(53)}` });
const letters = (length: number) => ({ policy: `length = ${length}\nrule "charset" { charset = "abcdef" }` });
const lookup = (accessor: string) => ({ probe: post('auth/token/lookup-accessor', { accessor }) });
const secretId = (secret_id: string) => ({
  name: 'auth/approle/role/ids/secret-id',
  probe: post('auth/approle/role/ids/secret-id/lookup', { secret_id }),
});
const TOTP_METHODS = 'identity/mfa/method/totp';
const MFA_METHOD = { issuer: 'i', qr_size: 0 };
const EC = { key_type: 'ec' };
const REDIS = { plugin_name: 'redis-database-plugin', port: 6379, password: 'first', allowed_roles: '*' };
const JWT_ROLE = { role_type: 'jwt', user_claim: 'sub', bound_subject: 'me' };
const POD_ROLE = { bound_service_account_names: '*', bound_service_account_namespaces: '*' };
const EC2_ROLE = { auth_type: 'ec2', bound_ami_id: 'a,b', role_tag: 'Role' };
const EC2_INSTANCE = {
  mount: 'auth/aws/',
  client_nonce: 'n',
  pending_time: '2020-01-01T00:00:00Z',
  expiration_time: '2999-01-01T00:00:00Z',
};
const OTP_ROLE = { key_type: 'otp', default_user: 'alice', cidr_list: '10.0.0.0/8' };
const TOTP_KEY = { generate: true, exported: false, issuer: 'i', account_name: 'a', period: '24h' };
const TEXT = { plaintext: 'aGk=' };

/** The settings of an AppRole role that have a path of their own. */
const ROLE_OPTIONS: Readonly<Record<string, readonly [before: unknown, after: unknown]>> = {
  policies: ['a,b', 'a'],
  period: [60, 30],
  'secret-id-bound-cidrs': ['10.0.0.0/8', '10.0.0.0/16'],
  'secret-id-num-uses': [9, 1],
  'secret-id-ttl': [60, 30],
  'token-bound-cidrs': ['10.0.0.0/8', '10.0.0.0/16'],
  'token-num-uses': [9, 1],
  'token-ttl': [60, 30],
  'token-max-ttl': [60, 30],
};
const optionRequests = <T>(
  make: (method: string, role: string, option: string, body: (at: 0 | 1) => Json) => T,
) =>
  Object.entries(ROLE_OPTIONS).flatMap(([option, values]) =>
    ['POST', 'DELETE'].map((method) =>
      make(method, `auth/approle/role/${method.toLowerCase()}-${option}`, option, (at) => ({
        [option.replaceAll('-', '_')]: values[at],
      })),
    ),
  );

/** The writes that reach both clusters. `$ca`, `$crl` and `$publicKey` come from the test. */
export const BEFORE: readonly Request[] = [
  ...each('pki ssh totp transit database', (type) => post(`sys/mounts/${type}`, { type })),
  ...each('ns-gone ns-lock ns-unlock ns-patch', (name) => post(`sys/namespaces/${name}`)),
  post('sys/namespaces/api-lock/lock/ns-unlock'),
  ...each('old gone moving', (path) => post(`sys/mounts/${path}`, { type: 'kv' })),
  ...each('pki-gone pki-empty', (path) => post(`sys/mounts/${path}`, { type: 'pki' })),
  ...each('ssh-gone ssh-empty', (path) => post(`sys/mounts/${path}`, { type: 'ssh' })),
  ...each('approle cert jwt kubernetes userpass', (type) => post(`sys/auth/${type}`, { type })),
  post('sys/auth/gone', { type: 'userpass' }),
  get('sys/auth/userpass', { userpass: 'data.accessor' }),
  post('sys/audit/gone', { type: 'file', options: { file_path: '/gone' } }),
  post('sys/config/auditing/request-headers/x-gone'),
  post('sys/config/ui/headers/X-Gone', { values: ['1'] }),
  post('sys/config/group-policy-application', { group_policy_application_mode: 'any' }),
  post('sys/config/cors', { allowed_origins: '*' }),
  post('sys/quotas/rate-limit/gone', { path: 'old', rate: 1000 }),
  post('sys/quotas/lease-count/gone', { path: 'old', max_leases: 1000 }),
  ...each('narrow patched gone old-narrow old-gone', (name) =>
    post(`sys/policies/acl/${name}`, grant('read')),
  ),
  ...each('narrow gone', (name) => post(`sys/policies/password/${name}`, letters(8))),

  ...each('narrow gone', (name) => post(`auth/token/roles/${name}`, { allowed_policies: 'a,b' })),
  ...each('t1 t2 t3 t4 t5', (name) =>
    post('auth/token/create', { ttl: '1h' }, { [name]: 'auth.client_token', [`${name}a`]: 'auth.accessor' }),
  ),
  post('auth/token/create', { num_uses: 5 }, { counted: 'auth.client_token', countedA: 'auth.accessor' }),

  ...optionRequests((_method, role, _option, body) => post(role, body(0))),
  ...each('narrow gone id ids', (name) => post(`auth/approle/role/${name}`, { role_id: name })),
  ...each('bind unbind', (name) =>
    post(`auth/approle/role/${name}`, { bind_secret_id: false, token_bound_cidrs: '10.0.0.0/8' }),
  ),
  ...each('s1 s2 s3 s4 s5', (secret_id) =>
    post(
      'auth/approle/role/ids/custom-secret-id',
      { secret_id, num_uses: 5 },
      { [secret_id]: 'data.secret_id_accessor' },
    ),
  ),
  post('sys/auth/aws', { type: 'aws' }),
  ...each('narrow gone tagged', (name) => post(`auth/aws/role/${name}`, EC2_ROLE)),
  ...each('tagNew tagGone', (name) => post('auth/aws/role/tagged/tag', {}, { [name]: 'data.tag_value' })),
  post('auth/aws/config/certificate/gone', { aws_public_cert: '$ca' }),
  post('auth/aws/roletag-denylist/$tagGone'),
  post('sys/import/aws-instance', { ...EC2_INSTANCE, instance_id: 'i-gone' }),
  ...each('client tidy/identity-accesslist tidy/roletag-denylist', (path) => post(`auth/aws/config/${path}`)),
  post('sys/auth/aws-gone', { type: 'aws' }),
  ...each('client tidy/identity-accesslist tidy/roletag-denylist', (path) =>
    post(`auth/aws-gone/config/${path}`),
  ),
  post('auth/aws/config/sts/2', { sts_role: 'gone' }),
  ...each('narrow gone', (name) => post(`auth/cert/certs/${name}`, { certificate: '$ca' })),
  post('auth/cert/crls/gone', { crl: '$crl' }),
  post('auth/jwt/config', { jwt_validation_pubkeys: ['$publicKey'] }),
  ...each('narrow gone', (name) => post(`auth/jwt/role/${name}`, JWT_ROLE)),
  post('sys/auth/github', { type: 'github' }),
  post('auth/github/config', { organization: 'old', organization_id: 1 }),
  ...each('teams/narrow teams/gone users/narrow users/gone', (path) =>
    post(`auth/github/map/${path}`, { value: 'a,b' }),
  ),
  post('sys/auth/ldap', { type: 'ldap' }),
  post('auth/ldap/config', DIRECTORY),
  ...each('groups/narrow groups/gone users/narrow users/gone', (path) =>
    post(`auth/ldap/${path}`, { policies: 'a,b' }),
  ),
  ...each('ldap ldap-gone', (path) => post(`sys/mounts/${path}`, { type: 'ldap' })),
  ...each('ldap ldap-gone', (path) => post(`${path}/config`, DIRECTORY)),
  ...each('narrow gone', (name) => post(`ldap/role/${name}`, LDIF_ROLE)),
  ...each('rotated gone', (name) =>
    post(`ldap/static-role/${name}`, { username: name, rotation_period: '24h' }),
  ),
  post('ldap/library/narrow', { service_account_names: 'svc1,svc2' }),
  post('ldap/library/gone', { service_account_names: 'svc3' }),
  post('auth/kubernetes/config', { kubernetes_host: 'https://old.test', disable_local_ca_jwt: true }),
  ...each('narrow gone', (name) => post(`auth/kubernetes/role/${name}`, POD_ROLE)),
  ...each('narrow gone leaked demoted', (name) =>
    post(`auth/userpass/users/${name}`, { ...hash('a'), policies: 'a,b' }),
  ),

  ...each('e1 e2 e3 e4 e5 e6 e7 e8 e9 e10 e11 e12 e13', (name) =>
    post('identity/entity', { name, policies: 'narrow' }, { [name]: 'data.id' }),
  ),
  ...each('e8 e9 e10 e11', (name) =>
    post(
      'identity/entity-alias',
      { name, canonical_id: `$${name}`, mount_accessor: '$userpass' },
      { [`${name}a`]: 'data.id' },
    ),
  ),
  ...each('g1 g2 g3 g4', (name) =>
    post('identity/group', { name, member_entity_ids: ['$e1'] }, { [name]: 'data.id' }),
  ),
  ...each('g5 g6 g7', (name) => post('identity/group', { name, type: 'external' }, { [name]: 'data.id' })),
  ...each('g5 g6', (name) =>
    post(
      'identity/group-alias',
      { name, canonical_id: `$${name}`, mount_accessor: '$userpass' },
      { [`${name}a`]: 'data.id' },
    ),
  ),
  ...each('m1 m2 m3', (name) => post(TOTP_METHODS, MFA_METHOD, { [name]: 'data.method_id' })),
  ...each('narrow gone', (name) =>
    post(`identity/mfa/login-enforcement/${name}`, { mfa_method_ids: '$m1', identity_entity_ids: '$e1' }),
  ),
  post(`${TOTP_METHODS}/admin-generate`, { method_id: '$m1', entity_id: '$e1' }),
  ...each('narrow gone leaked', (name) =>
    post(`identity/oidc/key/${name}`, { algorithm: 'ES256', allowed_client_ids: '*' }),
  ),
  ...each('narrow gone', (name) => post(`identity/oidc/role/${name}`, { key: 'leaked' })),
  ...each('narrow gone', (name) => post(`identity/oidc/assignment/${name}`, { group_ids: 'a,b' })),
  ...each('narrow gone', (name) => post(`identity/oidc/scope/${name}`, { template: '{"a": 1}' })),
  ...each('narrow gone', (name) =>
    post(`identity/oidc/client/${name}`, { key: 'leaked', assignments: 'allow_all' }),
  ),
  post('identity/oidc/provider/gone'),

  post('old/gone', { v: 1 }),
  ...each('patched deleted soft destroyed limited noted gone undeleted', (name) =>
    post(`kv/data/${name}`, { data: { v: 1 } }),
  ),
  { line: 'DELETE kv/data/undeleted' },

  ...each('root narrow patched revoked gone', (name) =>
    post(
      'pki/root/generate/internal',
      { ...EC, common_name: name, issuer_name: name },
      {
        [`${name}Issuer`]: 'data.issuer_id',
        [`${name}Serial`]: 'data.serial_number',
        [`${name}Key`]: 'data.key_id',
      },
    ),
  ),
  post('pki/keys/generate/internal', EC, { spareKey: 'data.key_id' }),
  post('pki-gone/root/generate/internal', { ...EC, common_name: 'gone' }, { onlyIssuer: 'data.issuer_id' }),
  ...each('web narrow patched gone', (name) =>
    post(`pki/roles/${name}`, { ...EC, allow_any_name: true, ttl: '1h' }),
  ),
  ...each('c1 c2', (name) =>
    post(
      'pki/issue/web',
      { common_name: name },
      { [name]: 'data.serial_number', [`${name}Key`]: 'data.private_key' },
    ),
  ),
  post('pki/config/cluster', { path: 'https://old.test/v1/pki' }),
  post('pki/config/acme', { enabled: true }),
  post('pki/acme/new-eab', {}, { eab: 'data.id' }),

  post('ssh/config/ca', { key_type: 'ed25519' }),
  post('ssh-gone/config/ca', { key_type: 'ed25519' }),
  get('ssh-gone/issuer/default', { onlySsh: 'data.issuer_id' }),
  ...each('renamed gone', (name) =>
    post(
      `ssh/issuers/import/${name}`,
      { generate_signing_key: true, key_type: 'ed25519' },
      { [`${name}Ssh`]: 'data.issuer_id' },
    ),
  ),
  ...each('otp narrow gone', (name) => post(`ssh/roles/${name}`, OTP_ROLE)),
  post('ssh/roles/ca', {
    key_type: 'ca',
    allow_user_certificates: true,
    allowed_users: '*',
    default_user: 'alice',
  }),
  post('ssh-gone/roles/otp', OTP_ROLE),
  ...each('ssh ssh-gone', (mount) =>
    post(`${mount}/config/zeroaddress`, { roles: mount === 'ssh' ? 'otp,narrow' : 'otp' }),
  ),
  ...each('o1 o2 o3', (name) =>
    post('ssh/creds/otp', { ip: '10.0.0.7' }, { [name]: 'data.key', [`${name}Lease`]: 'lease_id' }),
  ),

  ...each('used gone', (name) => post(`totp/keys/${name}`, TOTP_KEY)),
  get('totp/code/used', { code: 'data.code' }),

  ...each('rotated raised trimmed soft restored gone', (name) => post(`transit/keys/${name}`)),
  ...each('raised trimmed', (name) => post(`transit/keys/${name}/rotate`)),
  post('transit/keys/trimmed/config', { min_decryption_version: 2, min_encryption_version: 2 }),
  post('transit/keys/gone/config', { deletion_allowed: true }),
  { line: 'DELETE transit/keys/restored/soft-delete' },
  post('transit/keys/signer', { type: 'ed25519', exportable: true, allow_plaintext_backup: true }),
  get('transit/backup/signer', { backup: 'data.backup' }),
  post('transit/encrypt/rotated', TEXT, { ciphertext: 'data.ciphertext' }),

  ...each('cache narrow gone', (name) =>
    post(`database/config/${name}`, {
      ...REDIS,
      host: `${name}.test`,
      username: name === 'cache' ? 'engine' : 'other',
    }),
  ),
  ...each('narrow gone', (name) => post(`database/roles/${name}`, { db_name: 'cache', default_ttl: '1h' })),
  ...each('rotated gone', (name) =>
    post(`database/static-roles/static-${name}`, {
      db_name: 'cache',
      username: name,
      rotation_period: '24h',
    }),
  ),

  post('sys/mounts/aws', { type: 'aws' }),
  post('aws/config/root', { access_key: '$awsKey', secret_key: '$awsSecret' }),
  ...each('narrow gone', (name) =>
    post(`aws/roles/${name}`, { credential_type: 'iam_user', policy_arns: 'a,b' }),
  ),
  post('aws/static-roles/gone', { username: 'gone', rotation_period: '24h' }),
];

/** The writes that only the former primary has. */
export const LOST: readonly Step[] = [
  tightens(
    'POST sys/audit/file',
    { type: 'file', options: { file_path: '/new' } },
    { probe: post('sys/audit-hash/file', { input: 'a' }) },
  ),
  back('DELETE sys/audit/gone', {}, { probe: null }),
  back('POST sys/auth/new', { type: 'approle' }),
  tightens('DELETE sys/auth/gone'),
  tightens('POST sys/auth/userpass/tune', { max_lease_ttl: '1h' }),
  back('POST sys/mounts/new', { type: 'transit' }),
  back('POST sys/namespaces/ns-new'),
  back('PATCH sys/namespaces/ns-patch', { custom_metadata: { owner: 'red' } }),
  tightens('POST sys/namespaces/api-lock/lock/ns-lock', {}, { name: 'sys/namespaces/ns-lock' }),
  back('POST sys/namespaces/api-lock/unlock/ns-unlock', {}, { name: 'sys/namespaces/ns-unlock' }),
  tightens('DELETE sys/namespaces/ns-gone'),
  tightens('DELETE sys/mounts/gone'),
  tightens('POST sys/mounts/old/tune', { max_lease_ttl: '1h' }),
  tightens('POST sys/remount', { from: 'moving', to: 'moved' }, { probe: get('sys/mounts/moved') }),
  tightens('POST sys/config/auditing/request-headers/x-new', { hmac: true }),
  tightens('DELETE sys/config/auditing/request-headers/x-gone'),
  tightens('POST sys/config/cors', { allowed_origins: 'https://app.test' }),
  tightens('DELETE sys/config/cors'),
  tightens('POST sys/config/group-policy-application', {
    group_policy_application_mode: 'within_namespace_hierarchy',
  }),
  tightens('POST sys/config/ui/headers/X-Frame-Options', { values: ['DENY'] }),
  tightens('DELETE sys/config/ui/headers/X-Gone'),
  tightens('POST sys/policies/acl/narrow', grant('list')),
  tightens('PATCH sys/policies/acl/patched', grant('list')),
  tightens('POST sys/policies/acl/denying', grant('deny')),
  back('POST sys/policies/acl/granting', grant('read')),
  tightens('DELETE sys/policies/acl/gone'),
  tightens('POST sys/policy/old-narrow', grant('list'), { name: 'sys/policies/acl/old-narrow' }),
  tightens('DELETE sys/policy/old-gone', {}, { name: 'sys/policies/acl/old-gone' }),
  tightens('POST sys/policies/password/narrow', letters(20)),
  tightens('DELETE sys/policies/password/gone'),
  tightens('POST sys/quotas/config', { enable_rate_limit_audit_logging: true }),
  tightens('POST sys/quotas/rate-limit/new', { path: 'new', rate: 1000 }),
  back('DELETE sys/quotas/rate-limit/gone'),
  tightens('POST sys/quotas/lease-count/new', { path: 'new', max_leases: 1000 }),
  back('DELETE sys/quotas/lease-count/gone'),
  tightens('POST sys/rotate/config', { interval: '48h' }),
  stays('POST sys/rotate'),
  stays('POST sys/import/journal/run', { entries: { a: 'b' } }, { name: 'sys/import/journal' }),
  stays('POST sys/wrapping/wrap', { v: 1 }, { keep: { wrapped: 'wrap_info.token' } }),
  nothing('POST sys/wrapping/lookup', { token: '$wrapped' }),
  stays(
    'POST sys/wrapping/rewrap',
    { token: '$wrapped' },
    { name: 'auth/token/revoke', keep: { wrapped: 'wrap_info.token' } },
  ),
  stays('POST sys/wrapping/unwrap', { token: '$wrapped' }, { name: 'auth/token/revoke' }),
  nothing('POST sys/leases/lookup', { lease_id: '$o2Lease' }),
  ends(
    'POST sys/leases/revoke',
    { lease_id: '$o2Lease' },
    { name: 'ssh/creds/otp', probe: post('sys/leases/lookup', { lease_id: '$o2Lease' }) },
  ),
  nothing('POST sys/audit-hash/file', { input: 'a' }),
  nothing('POST sys/capabilities', { token: '$t5', paths: 'a' }),
  nothing('POST sys/policies/check', { policy: '# no rules', path: 'a' }),
  nothing('POST sys/capabilities-accessor', { accessor: '$t5a', paths: 'a' }),
  nothing('POST sys/capabilities-self', { paths: 'a' }),
  nothing('POST sys/tools/hash', { input: 'aGk=' }),
  nothing('POST sys/tools/random'),

  tightens('POST auth/token/roles/narrow', { allowed_policies: 'a' }),
  tightens('DELETE auth/token/roles/gone'),
  stays('POST auth/token/create'),
  stays('POST auth/token/create-orphan'),
  stays('POST auth/token/create/narrow'),
  stays('POST auth/token/renew', { token: '$t5', increment: '2h' }, { name: 'auth/token/create' }),
  stays('POST auth/token/renew-self', { increment: '3h' }, { token: '$t5', name: 'auth/token/create' }),
  stays(
    'POST auth/token/renew-accessor',
    { accessor: '$t5a', increment: '4h' },
    { name: 'auth/token/create' },
  ),
  nothing('POST auth/token/lookup', { token: '$t5' }),
  nothing('POST auth/token/lookup-self'),
  nothing('POST auth/token/lookup-accessor', { accessor: '$t5a' }),
  ends('POST auth/token/revoke', { token: '$t1' }, { name: 'auth/token/create', ...lookup('$t1a') }),
  ends('POST auth/token/revoke-self', {}, { token: '$t2', name: 'auth/token/create', ...lookup('$t2a') }),
  ends(
    'POST auth/token/revoke-accessor',
    { accessor: '$t3a' },
    { name: 'auth/token/create', ...lookup('$t3a') },
  ),
  ends('POST auth/token/revoke-orphan', { token: '$t4' }, { name: 'auth/token/create', ...lookup('$t4a') }),
  ends(
    'GET auth/token/lookup-self',
    {},
    { token: '$counted', name: 'auth/token/create', ...lookup('$countedA') },
  ),
  stays('POST cubbyhole/note', { v: 1 }),
  stays('DELETE cubbyhole/note'),

  ...optionRequests((method, role, option, body) =>
    (method === 'DELETE' && option.endsWith('cidrs') ? back : tightens)(
      `${method} ${role}/${option}`,
      body(1),
      { name: role },
    ),
  ),
  tightens('POST auth/approle/role/narrow', { token_ttl: 5 }),
  tightens('DELETE auth/approle/role/gone'),
  tightens(
    'POST auth/approle/role/id/role-id',
    { role_id: 'other' },
    { name: 'auth/approle/role/id', probe: get('auth/approle/role/id/role-id') },
  ),
  tightens(
    'POST auth/approle/role/bind/bind-secret-id',
    { bind_secret_id: true },
    { name: 'auth/approle/role/bind' },
  ),
  tightens('DELETE auth/approle/role/unbind/bind-secret-id', {}, { name: 'auth/approle/role/unbind' }),
  back('POST auth/approle/role/ids/secret-id', {}, { ...secretId('$s6'), keep: { s6: 'data.secret_id' } }),
  back('POST auth/approle/role/ids/custom-secret-id', { secret_id: 's7' }, secretId('s7')),
  tightens('POST auth/approle/role/ids/secret-id/destroy', { secret_id: 's1' }, secretId('s1')),
  tightens('DELETE auth/approle/role/ids/secret-id/destroy', { secret_id: 's2' }, secretId('s2')),
  tightens(
    'POST auth/approle/role/ids/secret-id-accessor/destroy',
    { secret_id_accessor: '$s3' },
    secretId('s3'),
  ),
  tightens(
    'DELETE auth/approle/role/ids/secret-id-accessor/destroy',
    { secret_id_accessor: '$s4' },
    secretId('s4'),
  ),
  tightens('POST auth/approle/login', { role_id: 'ids', secret_id: 's5' }, secretId('s5')),
  nothing('POST auth/approle/role/ids/secret-id/lookup', { secret_id: 's5' }),
  nothing('POST auth/approle/role/ids/secret-id-accessor/lookup', { secret_id_accessor: '$s5' }),

  tightens('POST auth/aws/config/client', {
    iam_server_id_header_value: 'only',
    access_key: 'A',
    secret_key: 's',
  }),
  tightens('DELETE auth/aws-gone/config/client'),
  back('POST auth/aws/config/identity', { iam_alias: 'unique_id' }),
  ...['identity-accesslist', 'roletag-denylist'].flatMap((list) => [
    back(`POST auth/aws/config/tidy/${list}`, { safety_buffer: 60 }),
    back(`DELETE auth/aws-gone/config/tidy/${list}`),
  ]),
  back('POST auth/aws/config/certificate/new', { aws_public_cert: '$ca' }),
  tightens('DELETE auth/aws/config/certificate/gone'),
  back('POST auth/aws/config/sts/1', { sts_role: 'new' }),
  tightens('DELETE auth/aws/config/sts/2'),
  tightens('POST auth/aws/role/narrow', { bound_ami_id: 'a' }),
  tightens('DELETE auth/aws/role/gone'),
  nothing('POST auth/aws/role/tagged/tag'),
  tightens('POST auth/aws/roletag-denylist/$tagNew'),
  back('DELETE auth/aws/roletag-denylist/$tagGone'),
  tightens(
    'POST sys/import/aws-instance',
    { ...EC2_INSTANCE, instance_id: 'i-new' },
    { name: 'auth/aws/identity-accesslist/i-new' },
  ),
  back('DELETE auth/aws/identity-accesslist/i-gone'),
  tightens('POST auth/cert/config', { disable_binding: true }),
  tightens('POST auth/cert/certs/narrow', { allowed_common_names: 'app' }),
  tightens('DELETE auth/cert/certs/gone'),
  tightens('POST auth/cert/crls/new', { crl: '$crl' }),
  back('DELETE auth/cert/crls/gone'),
  tightens('POST auth/jwt/config', { jwt_validation_pubkeys: ['$publicKey'], bound_issuer: 'only' }),
  tightens('POST auth/jwt/role/narrow', { ...JWT_ROLE, bound_audiences: 'only' }),
  tightens('DELETE auth/jwt/role/gone'),
  tightens('POST auth/github/config', { organization: 'new', organization_id: 2 }),
  back('POST auth/github/map/teams/new', { value: 'default' }),
  tightens('POST auth/github/map/teams/narrow', { value: 'a' }),
  tightens('DELETE auth/github/map/teams/gone'),
  tightens('POST auth/github/map/users/narrow', { value: 'a' }),
  tightens('DELETE auth/github/map/users/gone'),
  tightens('POST auth/ldap/config', { userfilter: '(&(cn={{.Username}})(title=staff))' }),
  ...['groups', 'users'].flatMap((kind) => [
    back(`POST auth/ldap/${kind}/new`, { policies: 'default' }),
    tightens(`POST auth/ldap/${kind}/narrow`, { policies: 'a' }),
    tightens(`DELETE auth/ldap/${kind}/gone`),
  ]),
  tightens('POST ldap/config', { length: 32 }),
  tightens('DELETE ldap-gone/config'),
  tightens('POST ldap/role/narrow', { default_ttl: 10 }),
  tightens('DELETE ldap/role/gone'),
  back(
    'POST ldap/static-role/team/new',
    { username: 'new', rotation_period: '24h' },
    { probe: get('ldap/static-cred/team/new') },
  ),
  tightens('DELETE ldap/static-role/gone'),
  back('POST ldap/rotate-role/rotated', {}, { probe: null }),
  back('POST ldap/library/team/new', { service_account_names: 'svc4' }),
  tightens('POST ldap/library/narrow', { service_account_names: 'svc1' }),
  tightens('DELETE ldap/library/gone'),
  ...['narrow/check-out', 'narrow/check-in', 'team/new/check-out', 'manage/team/new/check-in'].map((path) =>
    stays(`POST ldap/library/${path}`, {}, { name: 'ldap/library' }),
  ),
  tightens('POST auth/kubernetes/config', {
    kubernetes_host: 'https://new.test',
    disable_local_ca_jwt: true,
  }),
  tightens('POST auth/kubernetes/role/narrow', { bound_service_account_names: 'app' }),
  tightens('DELETE auth/kubernetes/role/gone'),
  back('POST auth/userpass/users/new', hash('a')),
  tightens('POST auth/userpass/users/narrow', { token_ttl: 5 }),
  tightens('DELETE auth/userpass/users/gone'),
  tightens('POST auth/userpass/users/leaked/password', hash('b'), {
    name: 'auth/userpass/users/leaked',
    probe: null,
  }),
  tightens(
    'POST auth/userpass/users/demoted/policies',
    { policies: 'a' },
    { name: 'auth/userpass/users/demoted' },
  ),

  back('POST identity/entity', { name: 'new' }, { name: 'identity/entity/id/$e0', keep: { e0: 'data.id' } }),
  tightens('POST identity/entity/id/$e1', { policies: [] }),
  tightens('DELETE identity/entity/id/$e2'),
  tightens('POST identity/entity/name/e3', { disabled: true }, { name: 'identity/entity/id/$e3' }),
  tightens('DELETE identity/entity/name/e4', {}, { name: 'identity/entity/id/$e4' }),
  tightens('POST identity/entity/batch-delete', { entity_ids: ['$e5'] }, { name: 'identity/entity/id/$e5' }),
  back(
    'POST identity/entity/merge',
    { from_entity_ids: ['$e6'], to_entity_id: '$e7' },
    { name: 'identity/entity/id/$e7' },
  ),
  tightens('POST identity/entity-alias/id/$e8a', { name: 'other8' }, { name: 'identity/entity/id/$e8' }),
  tightens('DELETE identity/entity-alias/id/$e9a', {}, { name: 'identity/entity/id/$e9' }),
  tightens('POST identity/alias/id/$e10a', { name: 'other10' }, { name: 'identity/entity/id/$e10' }),
  tightens('DELETE identity/alias/id/$e11a', {}, { name: 'identity/entity/id/$e11' }),
  back(
    'POST identity/entity-alias',
    { name: 'e12', canonical_id: '$e12', mount_accessor: '$userpass' },
    { name: 'identity/entity/id/$e12' },
  ),
  back(
    'POST identity/alias',
    { name: 'e13', canonical_id: '$e13', mount_accessor: '$userpass' },
    { name: 'identity/entity/id/$e13' },
  ),
  back('POST identity/group', { name: 'new' }, { name: 'identity/group/id/$g0', keep: { g0: 'data.id' } }),
  tightens('POST identity/group/id/$g1', { member_entity_ids: [] }),
  tightens('DELETE identity/group/id/$g2'),
  tightens('POST identity/group/name/g3', { policies: 'denying' }, { name: 'identity/group/id/$g3' }),
  tightens('DELETE identity/group/name/g4', {}, { name: 'identity/group/id/$g4' }),
  tightens(
    'POST identity/group-alias/id/$g5a',
    { name: 'other', mount_accessor: '$userpass' },
    { name: 'identity/group/id/$g5' },
  ),
  tightens('DELETE identity/group-alias/id/$g6a', {}, { name: 'identity/group/id/$g6' }),
  tightens(
    'POST identity/group-alias',
    { name: 'g7', canonical_id: '$g7', mount_accessor: '$userpass' },
    { name: 'identity/group/id/$g7' },
  ),
  nothing('POST identity/lookup/entity', { name: 'e1' }),
  nothing('POST identity/lookup/group', { name: 'g1' }),
  back(`POST ${TOTP_METHODS}`, MFA_METHOD, { name: `${TOTP_METHODS}/$m0`, keep: { m0: 'data.method_id' } }),
  tightens(`POST ${TOTP_METHODS}/$m2`, { ...MFA_METHOD, max_validation_attempts: 2 }),
  back(`DELETE ${TOTP_METHODS}/$m3`),
  back(
    `POST ${TOTP_METHODS}/admin-generate`,
    { method_id: '$m1', entity_id: '$e12' },
    { name: 'identity/entity/id/$e12/mfa/$m1', probe: null },
  ),
  tightens(
    `POST ${TOTP_METHODS}/admin-destroy`,
    { method_id: '$m1', entity_id: '$e1' },
    { name: 'identity/entity/id/$e1/mfa/$m1', probe: null },
  ),
  tightens('POST identity/mfa/login-enforcement/new', { mfa_method_ids: '$m0', identity_entity_ids: '$e1' }),
  tightens('POST identity/mfa/login-enforcement/narrow', {
    mfa_method_ids: '$m1',
    identity_group_ids: '$g1',
  }),
  back('DELETE identity/mfa/login-enforcement/gone'),
  back('POST identity/oidc/config', { issuer: 'https://id.test' }),
  tightens('POST identity/oidc/key/narrow', { allowed_client_ids: 'one' }),
  tightens('DELETE identity/oidc/key/gone'),
  back(
    'POST identity/oidc/key/leaked/rotate',
    {},
    { name: 'identity/oidc/key/leaked', probe: get('identity/oidc/.well-known/keys') },
  ),
  tightens('POST identity/oidc/role/narrow', { key: 'leaked', ttl: 5 }),
  tightens('DELETE identity/oidc/role/gone'),
  back('POST identity/oidc/assignment/new', { entity_ids: 'a' }),
  tightens('POST identity/oidc/assignment/narrow', { group_ids: 'a' }),
  tightens('DELETE identity/oidc/assignment/gone'),
  tightens('POST identity/oidc/scope/narrow', { template: '{}' }),
  tightens('DELETE identity/oidc/scope/gone'),
  back('POST identity/oidc/client/new', { key: 'leaked', assignments: 'new' }),
  tightens('POST identity/oidc/client/narrow', { assignments: 'narrow' }),
  tightens('DELETE identity/oidc/client/gone'),
  tightens('POST identity/oidc/provider/default', { issuer: 'https://id.test', allowed_client_ids: 'one' }),
  tightens('DELETE identity/oidc/provider/gone'),

  back('POST old/new', { v: 1 }),
  tightens('DELETE old/gone'),
  tightens('POST kv/config', { max_versions: 5 }),
  back('POST kv/data/new', { data: { v: 1 } }),
  back('PATCH kv/data/patched', { data: { w: 2 } }),
  tightens('DELETE kv/data/deleted'),
  tightens('POST kv/delete/soft', { versions: [1] }, { name: 'kv/data/soft' }),
  tightens('POST kv/destroy/destroyed', { versions: [1] }, { name: 'kv/data/destroyed' }),
  back('POST kv/undelete/undeleted', { versions: [1] }, { name: 'kv/data/undeleted' }),
  tightens(
    'POST kv/metadata/limited',
    { cas_required: true },
    { name: 'kv/data/limited', probe: get('kv/metadata/limited') },
  ),
  back('PATCH kv/metadata/noted', { custom_metadata: { a: 'b' } }, { name: 'kv/data/noted' }),
  tightens('DELETE kv/metadata/gone', {}, { name: 'kv/data/gone' }),

  back(
    'POST pki/root/generate/internal',
    { ...EC, common_name: 'new', issuer_name: 'new' },
    { name: 'pki/issuer/$newIssuer', keep: { newIssuer: 'data.issuer_id' } },
  ),
  back(
    'POST pki/intermediate/generate/internal',
    { ...EC, common_name: 'sub' },
    { name: 'pki/key/$subKey', keep: { subKey: 'data.key_id', subCsr: 'data.csr' } },
  ),
  back(
    'POST pki/root/sign-intermediate',
    { csr: '$subCsr', ttl: '2h' },
    { name: 'pki/cert/$subSerial', keep: { subSerial: 'data.serial_number', sub: 'data.certificate' } },
  ),
  back(
    'POST pki/intermediate/set-signed',
    { certificate: '$sub' },
    { name: 'pki/issuer/$subIssuer', keep: { subIssuer: 'data.imported_issuers.0' } },
  ),
  tightens(
    'POST pki/issuer/narrow',
    { issuer_name: 'narrow', usage: 'read-only' },
    { name: 'pki/issuer/$narrowIssuer' },
  ),
  tightens('PATCH pki/issuer/patched', { usage: 'read-only' }, { name: 'pki/issuer/$patchedIssuer' }),
  tightens('POST pki/issuer/revoked/revoke', {}, { name: 'pki/issuer/$revokedIssuer' }),
  tightens('DELETE pki/issuer/gone', {}, { name: 'pki/issuer/$goneIssuer' }),
  tightens('DELETE pki/key/$goneKey'),
  back('POST pki/key/$spareKey', { key_name: 'spare' }),
  back('POST pki/keys/generate/internal', EC, { name: 'pki/key/$newKey', keep: { newKey: 'data.key_id' } }),
  back(
    'POST pki-empty/keys/import',
    { pem_bundle: '$c1Key' },
    { name: 'pki-empty/key/$givenKey', keep: { givenKey: 'data.key_id' } },
  ),
  tightens('DELETE pki-gone/root', {}, { name: 'pki-gone/issuer/$onlyIssuer' }),
  back(
    'POST pki/issue/web',
    { common_name: 'a' },
    { name: 'pki/cert/$c3', keep: { c3: 'data.serial_number' } },
  ),
  back(
    'POST pki/sign/web',
    { csr: '$subCsr', common_name: 'sub' },
    { name: 'pki/cert/$c4', keep: { c4: 'data.serial_number' } },
  ),
  back(
    'POST pki/sign-verbatim',
    { csr: '$subCsr', ttl: '1h' },
    { name: 'pki/cert/$c5', keep: { c5: 'data.serial_number' } },
  ),
  back('POST pki/revoke', { serial_number: '$c1' }, { probe: { line: 'LIST pki/certs/revoked' } }),
  back(
    'POST pki/revoke-with-key',
    { serial_number: '$c2', private_key: '$c2Key' },
    { name: 'pki/revoke', probe: null },
  ),
  back('POST pki/config/issuers', { default: 'narrow' }),
  back('POST pki/root/replace', { default: 'new' }, { name: 'pki/config/issuers' }),
  back('POST pki/config/keys', { default: 'spare' }),
  tightens('POST pki/config/urls', { crl_distribution_points: 'https://crl.test' }),
  back('POST pki/config/cluster', { path: 'https://new.test/v1/pki' }),
  tightens('POST pki/config/crl', { expiry: '48h' }),
  back('POST pki/config/auto-tidy', { safety_buffer: '1h' }),
  tightens('POST pki/config/acme', { eab_policy: 'always-required' }),
  tightens('DELETE pki/eab/$eab', {}, { probe: null }),
  back(
    'POST pki/acme/new-eab',
    {},
    { name: 'pki/eab/$newEab', keep: { newEab: 'data.id' }, probe: { line: 'LIST pki/eab' } },
  ),
  tightens('POST pki/roles/narrow', { ...EC, allowed_domains: 'example.com' }),
  tightens('PATCH pki/roles/patched', { allow_any_name: false }),
  tightens('DELETE pki/roles/gone'),

  tightens('POST ssh/roles/narrow', { ...OTP_ROLE, cidr_list: '10.0.0.0/16' }),
  tightens('DELETE ssh/roles/gone'),
  tightens('POST ssh/config/zeroaddress', { roles: 'otp' }),
  tightens('DELETE ssh-gone/config/zeroaddress'),
  stays('POST ssh/creds/otp', { ip: '10.0.0.8' }),
  ends('POST ssh/verify', { otp: '$o1' }, { name: 'ssh/creds/otp', probe: null }),
  nothing('POST ssh/lookup', { ip: '10.0.0.8' }),
  nothing('POST ssh/issue/ca', EC),
  nothing('DELETE ssh/tidy/dynamic-keys'),
  back(
    'POST ssh-empty/config/ca',
    { key_type: 'ed25519' },
    {
      name: 'ssh-empty/issuer/$firstSsh',
      probe: get('ssh-empty/config/ca'),
      keep: { sshKey: 'data.public_key' },
    },
  ),
  nothing('GET ssh-empty/issuer/default', {}, { keep: { firstSsh: 'data.issuer_id' } }),
  nothing('POST ssh/sign/ca', { public_key: '$sshKey' }),
  tightens('DELETE ssh-gone/config/ca', {}, { name: 'ssh-gone/issuer/$onlySsh' }),
  back(
    'POST ssh/issuers/import/new',
    { generate_signing_key: true, key_type: 'ed25519' },
    { name: 'ssh/issuer/$newSsh', keep: { newSsh: 'data.issuer_id' } },
  ),
  back('POST ssh/issuer/$renamedSsh', { issuer_name: 'other' }),
  tightens('DELETE ssh/issuer/$goneSsh'),
  back('POST ssh/config/issuers', { default: 'new' }),

  back('POST totp/keys/new', TOTP_KEY),
  tightens('DELETE totp/keys/gone'),
  tightens('POST totp/code/used', { code: '$code' }, { probe: null }),

  back('POST transit/keys/new'),
  back('POST transit/encrypt/upserted', TEXT, { name: 'transit/keys/upserted' }),
  back('POST transit/keys/rotated/rotate', {}, { name: 'transit/keys/rotated' }),
  tightens('POST transit/keys/raised/config', { min_decryption_version: 2 }, { name: 'transit/keys/raised' }),
  back('POST transit/keys/trimmed/trim', { min_available_version: 2 }, { name: 'transit/keys/trimmed' }),
  tightens('DELETE transit/keys/soft/soft-delete', {}, { name: 'transit/keys/soft' }),
  back('POST transit/keys/restored/soft-delete-restore', {}, { name: 'transit/keys/restored' }),
  tightens('DELETE transit/keys/gone', {}, { probe: post('transit/hmac/gone', { input: 'aGk=' }) }),
  back('POST transit/restore/copy', { backup: '$backup' }, { name: 'transit/keys/copy' }),
  back('POST new/restore', { backup: '$backup' }, { name: 'new/keys/signer' }),
  tightens('POST transit/config/keys', { disable_upsert: true }),
  back('POST transit/cache-config', { size: 100 }),
  nothing('POST transit/decrypt/rotated', { ciphertext: '$ciphertext' }),
  nothing('POST transit/rewrap/rotated', { ciphertext: '$ciphertext' }),
  nothing('POST transit/datakey/wrapped/rotated'),
  nothing('POST transit/hmac/rotated', { input: 'aGk=' }),
  nothing('POST transit/sign/signer', { input: 'aGk=' }, { keep: { signature: 'data.signature' } }),
  nothing('POST transit/verify/signer', { input: 'aGk=', signature: '$signature' }),
  nothing('POST transit/random'),
  nothing('POST transit/hash', { input: 'aGk=' }),

  tightens('POST aws/config/root', { region: 'eu-west-1' }),
  back('POST aws/config/rotate-root', {}, { name: 'aws/config/root' }),
  tightens('POST aws/config/lease', { lease: '1h', lease_max: '2h' }),
  tightens('POST aws/roles/narrow', { policy_arns: 'a' }),
  tightens('DELETE aws/roles/gone'),
  back(
    'POST aws/static-roles/new',
    { username: 'new', rotation_period: '24h' },
    { probe: get('aws/static-creds/new') },
  ),
  tightens('DELETE aws/static-roles/gone'),

  back('POST database/config/new', { ...REDIS, host: 'new.test', username: 'other' }),
  tightens('POST database/config/narrow', { allowed_roles: 'one' }),
  tightens('DELETE database/config/gone'),
  tightens('POST database/roles/narrow', { default_ttl: '1m' }),
  tightens('DELETE database/roles/gone'),
  back(
    'POST database/static-roles/static-new',
    { db_name: 'cache', username: 'app', rotation_period: '24h' },
    { probe: get('database/static-creds/static-new') },
  ),
  tightens('DELETE database/static-roles/static-gone'),
  // The engine finds rotated passwords by itself too.
  back('POST database/rotate-role/static-rotated', {}, { probe: null }),
  back('POST database/rotate-root/cache', {}, { probe: null }),
  nothing('POST database/reload/redis-database-plugin'),
];

/** PKI responds as OpenBao's does, except for a list of differences, each with its reason. */
import { test } from 'node:test';
import { BLAME, type Compared, compareResponses } from './beside.ts';

/** Fields that only OpenBao has or that it drops on an update, then fields of Vault that OpenBao lacks. */
const OTHERS = [
  ...[
    'not_before',
    'allow_globs_in_identity_templates',
    'not_before_bound',
    'delta_crl_distribution_points',
    'allow_expired_cert_revocation',
    'page_size',
    'revoked_safety_buffer',
    'tidy_invalid_certs',
  ],
  ...[
    'no_store_metadata',
    'max_crl_entries',
    'challenge_permitted_ip_ranges',
    'challenge_excluded_ip_ranges',
    'disable_critical_extension_checks',
    'disable_name_checks',
    'disable_name_constraint_checks',
    'disable_path_length_checks',
    'serial_number_source',
    'enable_aia_url_templating',
    'last_auto_tidy_finished',
    'unified_crl',
    'unified_crl_on_existing_paths',
    'cross_cluster_revocation',
    'tidy_cert_metadata',
    'tidy_cmpv2_nonce_store',
    'tidy_revocation_queue',
    'tidy_cross_cluster_revoked_certs',
    'revocation_queue_safety_buffer',
    'min_startup_backoff_duration',
    'max_startup_backoff_duration',
    'cert_metadata_deleted_count',
    'cmpv2_nonce_deleted_count',
    'cross_revoked_cert_deleted_count',
    'revocation_queue_deleted_count',
  ],
];

const post = (path: string, body: object = {}) => `POST ${path} ${JSON.stringify(body)}`;
const EC = { key_type: 'ec' };

const EMPTY_MOUNT: readonly Compared[] = [
  ...['pki', 'sub'].map((path) =>
    post(`sys/mounts/${path}`, { type: 'pki', config: { max_lease_ttl: '87600h' } }),
  ),
  ...[
    'ca',
    'ca/pem',
    'ca_chain',
    'crl',
    'cert/ca',
    'cert/crl',
    'cert/01',
    'cert/01/raw',
    'issuer/default',
    'issuer/no/pem',
    'key/no',
    'roles/no',
    'crl/rotate',
    'crl/rotate-delta',
    'tidy-status',
  ].map((path) => `GET pki/${path}`),
  ...['urls', 'crl', 'cluster', 'issuers', 'keys', 'auto-tidy'].map((name) => `GET pki/config/${name}`),
  ['GET pki/config/acme', 'Vault has max_ttl'],
  ...['issuers', 'keys', 'roles', 'certs', 'certs/revoked', 'eab'].map((path) => `LIST pki/${path}`),
  ['POST pki/roles/web {}', 'Vault fills in signature_bits for RSA'],
  'POST pki/roles/web {"signature_bits":256}',
  ['POST pki/issue/web {"common_name":"localhost"}', BLAME],
  'POST pki/issue/no {}',
  ['DELETE pki/issuer/no', 'a warning says that nothing was deleted'],
  'DELETE pki/key/no',
];

const ISSUERS: readonly Compared[] = [
  ...[
    { key_type: 'dsa' },
    { key_bits: 1024 },
    { ...EC, key_bits: 2048 },
    { format: 'x' },
    { issuer_name: 'default' },
    { key_name: 'a b' },
  ].map((body) => post('pki/root/generate/internal', body)),
  'POST pki/root/generate/other {}',
  'POST pki/root/generate/existing {}',
  'root=data.certificate POST pki/root/generate/exported {"common_name":"Root CA","key_type":"ec","ttl":"8760h","issuer_name":"root"}',
  ...[
    'issuer/root',
    'issuer/root/json',
    'issuer/root/crl',
    'issuer/root/crl/delta',
    'key/default',
    'cert/ca',
    'cert/ca_chain',
    'cert/crl',
    'cert/delta-crl',
  ].map((path) => `GET pki/${path}`),
  'as: LIST pki/issuers',
  'LIST pki/keys',
  'LIST pki/certs',
  'csr=data.csr POST sub/intermediate/generate/exported {"common_name":"a.example.com","key_type":"ec","private_key_format":"pkcs8"}',
  'signed=data.certificate POST pki/root/sign-intermediate {"csr":"$csr","ttl":"1000h","max_path_length":0}',
  'POST sub/intermediate/set-signed {"certificate":"$signed"}',
  'POST sub/intermediate/set-signed {"certificate":"$signed"}',
  'POST sub/issuers/import/cert {"pem_bundle":"$root"}',
  'GET sub/issuer/default',
  'POST sub/root/sign-intermediate {"csr":"$csr","ttl":"1h"}',
  'POST sub/config/ca {}',
  'POST sub/config/ca {"pem_bundle":"ca.pem"}',
  'POST pki/root/sign-self-issued {"certificate":"$root"}',
  [
    'POST sub/root/sign-self-issued {"certificate":"$root"}',
    'an issuer with a path length of zero signs no CA',
  ],
  'POST sub/root/sign-self-issued {"certificate":"$signed"}',
  'POST sub/intermediate/cross-sign {"common_name":"x"}',
  'key=data.private_key POST sub/keys/generate/exported {"key_type":"ed25519","key_name":"k"}',
  'POST sub/keys/import {"pem_bundle":"$key"}',
  'DELETE sub/key/default',
  'POST sub/config/keys {"default":"k"}',
  'POST sub/key/k {"key_name":"l"}',
  'DELETE sub/key/l',
  'POST sub/issuer/default {"issuer_name":"i","usage":"crl-signing","manual_chain":"self","issuing_certificates":"http://a.example/i","crl_distribution_points":"http://a.example/c","ocsp_servers":"http://a.example/o"}',
  'POST sub/issuer/i {"usage":"x"}',
  'POST sub/issuer/i/revoke {}',
  'POST sub/root/rotate/internal {"key_type":"ec"}',
  'POST sub/root/replace {}',
  'POST sub/config/issuers {"default":"no"}',
  'DELETE sub/issuer/i',
  'DELETE sub/issuer/next',
  'DELETE sub/root',
  'POST pki/config/urls {"ocsp_servers":"no url"}',
  'POST pki/config/urls {"ocsp_servers":"{{cluster_path}}/ocsp","enable_templating":true}',
  'POST pki/config/cluster {"path":"https://vault.example/v1/pki"}',
];

const NAMES = [
  'example.com',
  'a.b.example.com',
  '*.example.com',
  'a*.example.com',
  'a.*.example.com',
  'badexample.com',
  'me@example.com',
  'me@a.example.com',
  'localhost',
  'a.localhost',
  'a_b.example.com',
  'bücher.example.com',
  'ftp1.test',
  'Some One',
  '',
];

/** Those that the role allows, and that become no alternative name. */
function warnedNames(role: object): readonly string[] {
  return 'enforce_hostnames' in role ? ['a_b.example.com', ''] : [];
}

const ROLES: readonly Compared[] = [
  ...[
    { ttl: 9, max_ttl: 1 },
    { allowed_other_sans: 'x' },
    { ext_key_usage_oids: 'x' },
    { no_store: true, generate_lease: true },
    { issuer_ref: 'no' },
    { key_type: 'any' },
    { key_type: 'ed25519' },
    { policy_identifiers: '[{"oid":"1.2.3","cps":"http://a.example"}]' },
  ].map((body) => post('pki/roles/web', { ...EC, ...body })),
  [post('pki/roles/web', { cn_validations: 'email,disabled' }), BLAME],
  ...[
    {},
    { allow_bare_domains: true },
    { allow_glob_domains: true },
    { allow_any_name: true, allow_wildcard_certificates: false },
    { allow_any_name: true, enforce_hostnames: false, require_cn: false },
    { allow_subdomains: true },
  ].flatMap((role) => [
    post('pki/roles/web', { ...EC, allowed_domains: 'example.com,ftp*.test', max_ttl: '800h', ...role }),
    ...NAMES.map((common_name): Compared => {
      const request = post('pki/issue/web', { common_name });
      return warnedNames(role).includes(common_name)
        ? [request, 'a warning says that clients will match no name']
        : request;
    }),
  ]),
  ...[
    { alt_names: 'b.test' },
    { alt_names: 'a@b.test' },
    { ip_sans: 'x' },
    { uri_sans: 'a:b' },
    { other_sans: '1.2.3;utf8:a' },
    { user_ids: 'a' },
    { serial_number: '1' },
    { ttl: '900h' },
    { ttl: '1h', not_after: '2099-01-01T00:00:00Z' },
    { format: 'pem_bundle' },
    { remove_roots_from_chain: true },
  ].map((body) => post('pki/issue/web', { common_name: 'a.example.com', ...body })),
  'POST pki/sign/web {"csr":"$csr","common_name":"b","alt_names":"c"}',
  'POST pki/sign/web {}',
  'POST pki/sign/web {"csr":"x"}',
  'POST pki/sign-verbatim {"csr":"$csr"}',
];

const REVOCATION: readonly Compared[] = [
  'serial=data.serial_number POST pki/issuer/root/issue/web {"common_name":"a.example.com"}',
  'as: GET pki/cert/$serial',
  'POST pki/revoke {"serial_number":"$serial"}',
  'POST pki/revoke {"serial_number":"$serial"}',
  'as: GET pki/cert/$serial',
  'LIST pki/certs/revoked',
  'POST pki/revoke {}',
  'POST pki/revoke {"serial_number":"01"}',
  'POST pki/revoke {"certificate":"$root"}',
  'POST pki/revoke {"certificate":"$signed"}',
  'POST pki/revoke-with-key {"serial_number":"$serial"}',
  ...[
    { expiry: 'x' },
    { enable_delta: true },
    { auto_rebuild: true, expiry: '1h' },
    { auto_rebuild: true, enable_delta: true, expiry: '48h' },
  ].map((body) => post('pki/config/crl', body)),
  'crl=data.crl GET pki/issuer/root/crl',
  'POST pki/issuer/root/resign-crls {"crl_number":9,"crls":["$crl"]}',
  'POST pki/issuer/root/sign-revocation-list {"crl_number":9}',
  'POST pki/tidy-cancel {}',
  'POST pki/tidy {"safety_buffer":0}',
  'POST pki/tidy {"tidy_cert_store":true}',
  'POST pki/config/auto-tidy {"enabled":true,"tidy_acme":true,"pause_duration":"90s"}',
  ['POST pki/config/acme {"eab_policy":"x"}', BLAME],
];

test('issuers, roles, certificates and revocations get the same responses as in OpenBao', async (t) => {
  await compareResponses(t, [...EMPTY_MOUNT, ...ISSUERS, ...ROLES, ...REVOCATION], {}, OTHERS);
});

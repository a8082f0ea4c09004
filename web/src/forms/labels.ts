import type { Field } from '@holdfast/api';

/** The labels of fields: those of Vault's UI where it has one, and otherwise the field's name in words. */
const LABELS: Readonly<Record<string, string>> = {
  ca_cert: 'CA certificate (PEM)',
  binddn: 'Bind DN',
  bindpass: 'Bind password',
  client_tls_cert: 'Client certificate (PEM)',
  client_tls_key: 'Client key (PEM)',
  discoverdn: 'Discover the DN',
  enable_samaccountname_login: 'Log in by sAMAccountName',
  groupattr: 'Group attribute',
  groupdn: 'Group DN',
  groupfilter: 'Group filter',
  starttls: 'StartTLS',
  upndomain: 'UPN domain',
  use_pre111_group_cn_behavior: 'Group names as before Vault 1.1.1',
  userattr: 'User attribute',
  userdn: 'User DN',
  userfilter: 'User filter',
  ca_file: 'CA file',
  ca_path: 'CA path',
  client_cert_pem: 'Client certificate (PEM)',
  client_key_pem: 'Client key (PEM)',
  dr_operation_token: 'DR Operation Token',
  id: 'Secondary ID',
  primary_api_addr: 'Primary API address',
  primary_cluster_addr: 'Primary cluster address',
  secondary_public_key: 'Public key of the secondary',
  secondary_shares: 'Key shares',
  secret_shares: 'Key shares',
  secret_threshold: 'Key threshold',
  token: 'Token',
  auto_rotate_period: 'Auto-rotation period',
  bind_secret_id: 'Require a secret ID',
  min_decryption_version: 'Minimum decryption version',
  min_encryption_version: 'Minimum encryption version',
  secret_id_bound_cidrs: 'Secret ID bound CIDRs',
  secret_id_num_uses: 'Secret ID use limit',
  secret_id_ttl: 'Secret ID TTL',
  token_bound_cidrs: 'Token bound CIDRs',
  token_max_ttl: 'Maximum token TTL',
  token_strictly_bind_ip: 'Bind tokens to the IP address of the login',
  token_no_default_policy: 'Do not attach the "default" policy',
  token_num_uses: 'Token use limit',
  token_policies: 'Policies',
  token_ttl: 'Token TTL',
  jwt: 'JSON Web Token (JWT)',
  mount_accessor: 'Auth method',
  jwt_validation_pubkeys: 'Public keys (PEM)',
  jwt_supported_algs: 'Algorithms',
  max_versions: 'Maximum number of versions',
  cas_required: 'Require check-and-set',
  disable_upsert: 'Disable key creation on encrypt',
  ttl: 'TTL',
  max_ttl: 'Maximum TTL',
  update_primary_addrs: 'Primary cluster addresses',
};

const UPPER = new Set([
  'ttl',
  'id',
  'ca',
  'api',
  'pgp',
  'pem',
  'uri',
  'url',
  'otp',
  'kv',
  'cas',
  'acl',
  'dr',
  'oidc',
  'jwt',
  'jwks',
  'json',
  'uid',
  'ocsp',
  'dn',
  'dns',
  'ldif',
  'hmac',
  'acme',
  'aia',
  'cn',
  'crl',
  'csr',
  'eab',
  'ip',
  'ou',
  'pss',
  'skid',
  'tls',
  'alpn',
  'aws',
  'sts',
  'mfa',
  'iam',
  'arn',
  's3',
  'kms',
  'ami',
  'arn',
  'ec2',
  'iam',
  'sts',
  'vpc',
]);

/** The plurals of acronyms. */
const PLURAL = new Map([
  ['uris', 'URIs'],
  ['ids', 'IDs'],
  ['arns', 'ARNs'],
  ['urls', 'URLs'],
  ['sans', 'SANs'],
  ['cidrs', 'CIDRs'],
]);

export function labelOf(name: string, field: Field): string {
  return fieldLabel(field.compared === 'policies' ? 'policies' : name);
}

export function fieldLabel(name: string): string {
  const known = LABELS[name];
  if (known !== undefined) return known;
  const words = name
    .split('_')
    .map((word) => PLURAL.get(word) ?? (UPPER.has(word) ? word.toUpperCase() : word));
  const first = words[0] ?? '';
  return [first.charAt(0).toUpperCase() + first.slice(1), ...words.slice(1)].join(' ');
}

/**
 * The fields and query parameters that Vault or OpenBao has and our declarations lack. Each is refused when it is set, or
 * harmless to ignore. If an endpoint declares a field, the table's row for it does not apply. tools/coverage/vault-fields.test.ts
 * keeps the table complete.
 */
import type { Endpoint } from './endpoint.ts';

export type UnsupportedFields = {
  /** Backends, each with the first segments of the paths that it means: `sys mounts`. Absent means every endpoint. */
  readonly at?: readonly string[];
  /** `config.x` is a field of the object `config`, or of each object in that list. */
  readonly names: readonly string[];
  /**
   *   refused   400 when it is set. Ignoring it could allow more than was asked for, or act on something else.
   *   unusable  400 when it is set. It only enables a feature that Holdfast lacks, so an import may copy an item without it.
   *   harmless  ignored, with the warning for unknown parameters.
   */
  readonly kind: 'refused' | 'unusable' | 'harmless';
  /** For a harmless field: it enables a feature, so an import reports that it drops the field. */
  readonly isNoted?: true;
  /** Values that count as not set, beside the zero value of each type. */
  readonly defaults?: readonly (string | number)[];
  readonly reason: string;
};

const NO_MANAGED_KEYS = 'there are no managed keys in an HSM or a KMS';
const MOUNTS = ['sys mounts', 'sys auth'];

/** Names a setting both at the top level of a tune request and in the `config` of a new mount. */
function mountSetting(name: string): readonly string[] {
  return [name, `config.${name}`];
}

/** Names a field both at the top level of a request and in each item of its batch. */
function batched(name: string): readonly string[] {
  return [name, `batch_input.${name}`];
}

export const UNSUPPORTED_FIELDS: readonly UnsupportedFields[] = [
  { at: MOUNTS, names: mountSetting('allowed_managed_keys'), kind: 'unusable', reason: NO_MANAGED_KEYS },
  {
    at: MOUNTS,
    names: mountSetting('delegated_auth_accessors'),
    kind: 'unusable',
    reason: 'no engine delegates a login',
  },
  {
    at: MOUNTS,
    names: mountSetting('identity_token_key'),
    kind: 'unusable',
    defaults: ['default'],
    reason: 'no engine uses plugin identity tokens',
  },
  {
    at: MOUNTS,
    names: mountSetting('trim_request_trailing_slashes'),
    kind: 'unusable',
    reason: 'a write to a path that ends in a slash is always refused',
  },
  {
    at: MOUNTS,
    names: mountSetting('override_pinned_version'),
    kind: 'harmless',
    reason: 'a pin applies to every mount of its plugin',
  },
  {
    at: ['sys plugins/catalog'],
    names: ['oci_image', 'runtime'],
    kind: 'refused',
    reason: 'plugins do not run in containers; copy the binary to plugin_directory',
  },
  {
    at: ['sys plugins/catalog'],
    names: ['download', 'oci'],
    kind: 'refused',
    reason: 'the server downloads no plugins; copy the binary to plugin_directory',
  },
  {
    at: ['sys config/cors'],
    names: ['enable'],
    kind: 'harmless',
    reason: 'Vault ignores it too: a write enables CORS, and a delete disables it',
  },
  {
    at: ['sys internal/specs/openapi'],
    names: ['context'],
    kind: 'harmless',
    reason: 'it only adds a suffix to operation ids',
  },
  {
    at: ['sys rekey/init', 'sys rekey-recovery-key/init'],
    names: ['stored_shares'],
    kind: 'harmless',
    reason: 'Vault ignores it too',
  },
  {
    at: ['sys storage/raft/snapshot-auto'],
    names: ['autoload_enabled'],
    kind: 'refused',
    reason: 'load a backup when you need it, as of any second',
  },
  {
    at: ['sys storage/raft/snapshot-auto'],
    names: [
      ...[
        'account_key',
        'account_name',
        'auth_mode',
        'blob_environment',
        'client_id',
        'container_name',
        'endpoint',
      ].map((name) => `azure_${name}`),
      ...['disable_tls', 'endpoint', 'gcs_bucket', 'service_account_key'].map((name) => `google_${name}`),
    ],
    kind: 'refused',
    reason: 'backups go to a directory or to an S3-compatible endpoint',
  },
  {
    at: ['sys tools/random', 'transit random'],
    names: ['drbg'],
    kind: 'harmless',
    reason: 'random bytes always come from a cryptographic generator that the operating system seeds',
  },
  {
    at: ['identity entity', 'identity entity-alias', 'identity alias'],
    names: ['external_id', 'issuer'],
    kind: 'unusable',
    reason: 'there is no SCIM, and no login by OAuth access token',
  },
  {
    at: ['identity entity', 'identity group'],
    names: ['scim_client_id'],
    kind: 'unusable',
    reason: 'there is no SCIM',
  },
  { at: ['identity persona'], names: ['metadata'], kind: 'harmless', reason: 'Vault ignores it too' },
  {
    at: ['aws-auth config/client'],
    names: ['identity_token_audience', 'identity_token_ttl', 'role_arn'],
    kind: 'refused',
    defaults: [3600],
    reason: "there are no plugin identity tokens; use an access key or the server's own credentials",
  },
  {
    at: ['aws-auth config/client'],
    names: [
      'rotation_period',
      'rotation_schedule',
      'rotation_window',
      'rotation_policy',
      'disable_automated_rotation',
    ],
    kind: 'unusable',
    reason: 'the access key is rotated only on request, by config/rotate-root',
  },
  {
    at: ['cert config'],
    names: ['enable_metadata_on_failures'],
    kind: 'harmless',
    reason: 'it only adds detail to a failed login',
  },
  {
    at: ['jwt config'],
    names: ['unsupported_critical_cert_extensions'],
    kind: 'unusable',
    reason: 'a certificate with an unknown critical extension is never trusted',
  },
  {
    at: ['aws config/root'],
    names: ['identity_token_audience', 'role_arn'],
    kind: 'refused',
    reason: "there are no plugin identity tokens; set an access key, or use the server's own credentials",
  },
  {
    at: ['aws config/root'],
    names: ['identity_token_ttl'],
    kind: 'harmless',
    reason: 'it only applies to identity_token_audience',
  },
  {
    at: ['aws config/root'],
    names: ['rotation_policy'],
    kind: 'refused',
    reason: 'there are no rotation policies',
  },
  {
    at: ['database config'],
    names: ['use_private_ip', 'use_psc'],
    kind: 'refused',
    reason: 'there is no connector for Cloud SQL',
  },
  {
    at: ['database config', 'database static-roles', 'ldap config', 'ldap static-role', 'ldap-auth config'],
    names: ['rotation_policy'],
    kind: 'refused',
    reason: 'there are no rotation policies',
  },
  {
    at: ['ldap config'],
    names: ['self_managed'],
    kind: 'refused',
    reason: 'binddn changes every password',
  },
  {
    at: ['ldap static-role'],
    names: ['disable_automated_rotation'],
    kind: 'refused',
    reason: 'a static role always rotates',
  },
  {
    at: ['ldap rotate-role'],
    names: ['dn', 'username'],
    kind: 'harmless',
    reason: 'Vault ignores it too: the role names the account',
  },
  {
    at: ['pki intermediate/cross-sign'],
    names: ['exported'],
    kind: 'harmless',
    reason: 'Vault ignores it too: cross-signing always uses an existing key',
  },
  {
    at: ['ssh config/ca', 'transit keys'],
    names: ['managed_key_name', 'managed_key_id'],
    kind: 'refused',
    reason: NO_MANAGED_KEYS,
  },
  {
    at: ['transit keys'],
    names: ['parameter_set', 'hybrid_key_type_ec', 'hybrid_key_type_pqc'],
    kind: 'refused',
    reason: 'there are no post-quantum keys',
  },
  {
    at: ['transit keys/{name}/import_version'],
    names: ['type'],
    kind: 'harmless',
    reason: 'a new version has the type of its key, as in Vault 2.0.1',
  },
  { at: ['transit encrypt'], names: batched('iv'), kind: 'refused', reason: 'there are no AES-CBC keys' },
  {
    at: ['transit encrypt', 'transit decrypt'],
    names: batched('hash_algorithm'),
    kind: 'refused',
    defaults: ['sha2-256'],
    reason: 'RSA-OAEP always uses SHA-256',
  },
  {
    at: ['transit sign', 'transit verify'],
    names: batched('signature_context'),
    kind: 'refused',
    reason: 'there is no Ed25519ctx or Ed25519ph',
  },
  {
    at: ['transit verify'],
    names: [...batched('cmac'), ...batched('mac_length')],
    kind: 'refused',
    reason: 'there are no CMAC keys',
  },
  // The fields from here on are OpenBao's. One that restricts nothing must pass.
  {
    at: ['sys config/cors'],
    names: ['allow_credentials'],
    kind: 'harmless',
    isNoted: true,
    reason: 'browsers may send no cookies or client certificates across origins',
  },
  {
    at: ['sys leases/renew', 'sys leases/revoke'],
    names: ['url_lease_id'],
    kind: 'harmless',
    reason: 'lease_id overrides it, and a request without a lease ID fails',
  },
  {
    at: ['sys namespaces'],
    names: ['seal'],
    kind: 'refused',
    reason: 'a namespace has no seal of its own; lock its API instead',
  },
  {
    at: ['sys namespaces'],
    names: ['pgp_keys', 'key', 'reset'],
    kind: 'harmless',
    reason: 'it only applies to a namespace with a seal, which is refused',
  },
  {
    at: ['identity oidc/provider/{name}/token'],
    names: ['scope'],
    kind: 'harmless',
    reason: 'it only applies to the client credentials grant, which is refused',
  },
  {
    at: ['token roles'],
    names: ['token_strictly_bind_ip'],
    kind: 'refused',
    reason: 'it only applies to logins; use token_bound_cidrs',
  },
  {
    at: ['jwt config'],
    names: ['override_allowed_server_names'],
    kind: 'refused',
    reason: "the issuer's certificate must match the host of its URL",
  },
  {
    at: ['jwt config'],
    names: ['skip_jwks_validation'],
    kind: 'harmless',
    reason: 'without it, a write fails while the issuer is unreachable',
  },
  {
    at: ['jwt role'],
    names: ['callback_mode'],
    kind: 'refused',
    defaults: ['client'],
    reason: 'there is no device flow, and no direct callback',
  },
  {
    at: ['jwt role'],
    names: ['poll_interval', 'oidc_disable_confirmation'],
    kind: 'harmless',
    reason: 'it only applies to the callback modes that are refused',
  },
  {
    at: ['jwt role'],
    names: ['oauth2_metadata'],
    kind: 'harmless',
    isNoted: true,
    reason: "the provider's tokens are never returned",
  },
  {
    at: ['jwt role'],
    names: ['token_policies_template_claims'],
    kind: 'refused',
    reason: 'policy names are not templates; use groups_claim',
  },
  {
    at: ['pki tidy', 'pki config/auto-tidy'],
    names: ['page_size'],
    kind: 'harmless',
    reason: 'tidy chooses its own page size',
  },
  {
    at: ['pki tidy', 'pki config/auto-tidy'],
    names: ['tidy_invalid_certs'],
    kind: 'harmless',
    isNoted: true,
    reason: 'it only frees the storage of certificates that cannot be parsed',
  },
  {
    at: ['pki config/crl'],
    names: ['allow_expired_cert_revocation'],
    kind: 'harmless',
    isNoted: true,
    reason: 'an expired certificate is not added to the CRL',
  },
  {
    at: ['pki root', 'pki intermediate', 'pki issuers/generate', 'pki keys/generate', 'transit keys'],
    names: ['external_key_ref'],
    kind: 'refused',
    reason: NO_MANAGED_KEYS,
  },
  {
    at: [
      'pki root/generate',
      'pki root/rotate',
      'pki root/sign-intermediate',
      'pki issuers/generate/root',
      ...['issue', 'sign', 'sign-verbatim', 'sign-intermediate'].map(
        (last) => `pki issuer/{issuer_ref}/${last}`,
      ),
      'pki issue',
      'pki sign',
      'pki sign-verbatim',
      'pki roles',
    ],
    names: ['not_before'],
    kind: 'refused',
    defaults: ['0001-01-01T00:00:00Z'],
    reason: 'validity starts at issuance, less not_before_duration',
  },
  {
    at: ['pki intermediate', 'pki issuers/generate/intermediate'],
    names: ['not_before'],
    kind: 'harmless',
    reason: 'a CSR has no validity period',
  },
  {
    at: ['pki roles'],
    names: ['not_before_bound'],
    kind: 'harmless',
    reason: 'no request can set not_before, so every bound holds',
  },
  {
    at: ['pki issue', 'pki issuer/{issuer_ref}/issue'],
    names: ['key_type', 'key_bits'],
    kind: 'harmless',
    reason: 'it only applies to roles with the key type "any", which only sign',
  },
  {
    at: ['pki root', 'pki issuers/generate/root', 'pki issuer/{issuer_ref}/sign-intermediate'],
    names: ['ext_key_usage', 'ext_key_usage_oids'],
    kind: 'refused',
    reason: 'a CA certificate gets no extended key usage from a request; set it in the roles',
  },
  {
    at: ['pki sign-verbatim', 'pki issuer/{issuer_ref}/sign-verbatim'],
    names: ['basic_constraints_valid_for_non_ca'],
    kind: 'harmless',
    reason: 'the certificate is no CA either way',
  },
  {
    at: ['pki roles'],
    names: ['allow_globs_in_identity_templates'],
    kind: 'harmless',
    isNoted: true,
    reason: 'a value of an entity never acts as a wildcard',
  },
  {
    at: ['ssh roles'],
    names: ['allow_wildcards_in_identity_templates'],
    kind: 'harmless',
    isNoted: true,
    reason: 'a value of an entity never acts as a wildcard',
  },
  {
    at: ['totp code'],
    names: ['expire_time', 'generated', 'period'],
    kind: 'harmless',
    reason: 'OpenBao ignores it too: it is a field of the response',
  },
];

type EndpointRef = Pick<Endpoint, 'backend' | 'path' | 'fields'>;

/** The rows for `endpoint` by the name of their field, without the fields that it declares. */
export function unsupportedAt({
  backend,
  path,
  fields,
}: EndpointRef): ReadonlyMap<string, UnsupportedFields> {
  const rows = UNSUPPORTED_FIELDS.filter(({ at = [] }) =>
    at.some((begin) => `${backend} ${path}/`.startsWith(`${begin}/`)),
  );
  return new Map(
    rows.flatMap((row) =>
      row.names
        .filter((name) => !Object.hasOwn(fields, name.slice(name.indexOf('.') + 1)))
        .map((name) => [name, row] as const),
    ),
  );
}

/** Go's zero values, as JSON or a command line spells them. Terraform and the SDKs send them for unset fields. */
const ZERO_TEXT = /^(?:|0s?|0\.0+|f|false|\[\]|\{\})$/i;

/** Whether `value` counts as set for a field of this row. */
export function isSetIn({ defaults = [] }: Pick<UnsupportedFields, 'defaults'>, value: unknown): boolean {
  if (value === undefined || value === null) return false;
  if (Array.isArray(value)) return value.some((item) => item !== '' && item !== null);
  if (typeof value === 'object') return Object.keys(value).length > 0;
  const text = String(value).trim();
  return !ZERO_TEXT.test(text) && !defaults.some((usual) => String(usual) === text);
}

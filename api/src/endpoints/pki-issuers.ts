/** PKI: the issuers (CAs) of a mount and their keys. */
import { LIST_PAGE } from './paging.ts';
import {
  BACKDATING_FIELD,
  CERTIFICATE_REQUEST_FIELDS,
  CSR_FIELD,
  field,
  ISSUER_FIELD,
  ISSUER_PATH,
  KEY_FIELDS,
  locally,
  pkiPaths,
  SIGNATURE_FIELDS,
  SUBJECT_FIELDS,
  TEMPLATING_FIELD,
  URL_FIELDS,
  unauthenticated,
  withToken,
} from './pki-fields.ts';

const KEY_NAME = { key_name: field.name('A name for the key.') } as const;
const ISSUER_NAME = { issuer_name: field.name('A name for the issuer.') } as const;

const NEW_KEY = {
  ...KEY_FIELDS,
  ...KEY_NAME,
  managed_key_name: field.text('Unsupported: only for the key type kms, which is refused.'),
  managed_key_id: field.text('Unsupported: only for the key type kms, which is refused.'),
} as const;

const CA_FIELDS = {
  ...CERTIFICATE_REQUEST_FIELDS,
  ...SUBJECT_FIELDS,
  ...SIGNATURE_FIELDS,
  ...BACKDATING_FIELD,
  key_usage: field.list('Key usages in addition to CertSign and CRLSign.'),
} as const;

const GENERATION = {
  ...CA_FIELDS,
  ...NEW_KEY,
  key_ref: field.nameOr('Name or ID of the key, for the type existing.', 'default'),
} as const;

const CONSTRAINTS = {
  max_path_length: {
    type: 'int',
    description: 'Maximum path length. -1 is no limit.',
  },
  permitted_dns_domains: field.list('The CA signs only for these domains.'),
  excluded_dns_domains: field.list('The CA never signs for these domains.'),
  permitted_ip_ranges: field.list('The CA signs only for these CIDR ranges.'),
  excluded_ip_ranges: field.list('The CA never signs for these CIDR ranges.'),
  permitted_email_addresses: field.list('The CA signs only for these mailboxes or their domains.'),
  excluded_email_addresses: field.list('The CA never signs for these mailboxes or their domains.'),
  permitted_uri_domains: field.list('The CA signs only for URIs in these domains.'),
  excluded_uri_domains: field.list('The CA never signs for URIs in these domains.'),
} as const;

export const pkiGenerateRoot = pkiPaths(
  ['root/generate/{exported}', 'root/rotate/{exported}', 'issuers/generate/root/{exported}'],
  {
    description:
      'Adds a self-signed issuer. The first one becomes the default. With root/rotate, its name defaults to "next".',
    fields: { ...GENERATION, ...ISSUER_NAME, ...CONSTRAINTS },
    operations: { update: withToken('Generate a root') },
  },
);

export const pkiGenerateIntermediate = pkiPaths(
  ['intermediate/generate/{exported}', 'issuers/generate/intermediate/{exported}', 'intermediate/cross-sign'],
  {
    description: 'Generates a CSR for another CA to sign. cross-sign uses the key of key_ref.',
    fields: {
      ...GENERATION,
      add_basic_constraints: field.flag('The request says CA:TRUE, as Active Directory expects.'),
    },
    operations: { update: withToken('Generate the CSR of an intermediate') },
  },
);

export const pkiSignIntermediate = pkiPaths(['root/sign-intermediate', `${ISSUER_PATH}/sign-intermediate`], {
  description: 'Issues a CA certificate from a CSR.',
  fields: {
    ...CSR_FIELD,
    ...ISSUER_FIELD,
    ...CA_FIELDS,
    ...CONSTRAINTS,
    issuer_name: {
      ...field.text('Has no effect: an issuer gets its name after its import.'),
      deprecated: true,
    },
    use_csr_values: field.flag('Subject, names and extensions come from the request.'),
    skid: field.text('The subject key identifier in hexadecimal, to match that of another certificate.'),
    enforce_leaf_not_after_behavior: field.flag(
      'The issuer refuses a lifetime beyond its own, as it does for leaves.',
    ),
  },
  operations: { update: locally(withToken('Sign an intermediate')) },
});

const SELF_ISSUED = {
  description: 'Signs the self-issued certificate of another CA, and keeps its values.',
  fields: {
    ...ISSUER_FIELD,
    certificate: { ...field.text('Required. The certificate, PEM.'), public: true },
    require_matching_certificate_algorithms: field.flag('Both keys must be of one type.'),
  },
} as const;

export const pkiSignSelfIssued = [
  ...pkiPaths(['root/sign-self-issued'], {
    ...SELF_ISSUED,
    operations: { update: locally({ summary: 'Sign a self-issued certificate', access: 'sudo' }) },
  }),
  ...pkiPaths([`${ISSUER_PATH}/sign-self-issued`], {
    ...SELF_ISSUED,
    operations: { update: locally(withToken('Sign a self-issued certificate')) },
  }),
];

export const pkiRoot = pkiPaths(['root'], {
  description: 'Roles and issued certificates stay.',
  fields: {},
  operations: { delete: { summary: 'Delete all issuers and keys', access: 'sudo' } },
});

export const pkiImportIssuers = pkiPaths(
  ['config/ca', 'issuers/import/bundle', 'issuers/import/cert', 'intermediate/set-signed'],
  {
    description:
      'Each certificate becomes an issuer and finds its key. Only config/ca and import/bundle take keys.',
    fields: {
      pem_bundle: {
        ...field.text(
          'Required unless certificate is given. Certificates and unencrypted private keys, PEM.',
        ),
        sensitive: true,
      },
      certificate: field.text('A signed certificate and its chain, PEM.'),
    },
    operations: { update: withToken('Import issuers') },
  },
);

export const pkiIssuers = pkiPaths(['issuers'], {
  description: 'IDs of the issuers, with name, key and serial number.',
  fields: LIST_PAGE,
  operations: { list: unauthenticated('List the issuers') },
});

export const ISSUER_SETTINGS = {
  ...ISSUER_NAME,
  leaf_not_after_behavior: field.choice(
    'Behavior for a certificate that would outlive the issuer.',
    'err',
    'truncate',
    'permit',
    'always_enforce_err',
  ),
  usage: field.list('Any of read-only, issuing-certificates, crl-signing, ocsp-signing. All when absent.'),
  manual_chain: field.list(
    'The issuers of the chain, beginning with "self". The server finds them when it is empty.',
  ),
  revocation_signature_algorithm: field.text(
    'For CRLs and OCSP, such as SHA384WithRSA. The default depends on the key.',
  ),
  ...URL_FIELDS,
  enable_aia_url_templating: TEMPLATING_FIELD,
  disable_critical_extension_checks: field.flag(
    'The issuer signs even if the certificate or its chain has an unknown critical extension.',
  ),
  disable_name_checks: field.flag('Has no effect: chains are built by name, so this check cannot fail.'),
  disable_name_constraint_checks: field.flag(
    'The issuer signs even for names that its chain does not permit.',
  ),
  disable_path_length_checks: field.flag(
    'The issuer signs even if that exceeds a path length limit of its chain.',
  ),
} as const;

export const pkiIssuer = pkiPaths([ISSUER_PATH], {
  description: 'An update resets the settings that it leaves out. A patch keeps them.',
  fields: ISSUER_SETTINGS,
  operations: {
    read: withToken('Read an issuer'),
    update: withToken('Replace the settings of an issuer'),
    patch: withToken('Change some settings of an issuer'),
    delete: withToken('Delete an issuer'),
  },
});

export const pkiIssuerCertificate = pkiPaths(
  [`${ISSUER_PATH}/json`, `${ISSUER_PATH}/pem`, `${ISSUER_PATH}/der`],
  {
    description: 'The JSON form also has the chain.',
    fields: {},
    operations: { read: unauthenticated('Read the certificate of an issuer') },
  },
);

export const pkiRevokeIssuer = pkiPaths([`${ISSUER_PATH}/revoke`], {
  description: 'The issuer stops issuing, and its parent in this mount lists it as revoked.',
  fields: {},
  revokes: 'certificate',
  operations: { update: withToken('Revoke an issuer') },
});

const DEFAULT_ISSUER = {
  default: field.name(
    'Required, except that root/replace defaults to "next". Name or ID of the default issuer.',
  ),
  default_follows_latest_issuer: field.flag('Each new issuer with a key becomes the default.'),
} as const;

export const pkiConfigIssuers = pkiPaths(['config/issuers'], {
  description: 'The default issuer is used by paths and roles that specify none.',
  fields: DEFAULT_ISSUER,
  operations: { read: withToken('Read the default issuer'), update: withToken('Set the default issuer') },
});

export const pkiReplaceRoot = pkiPaths(['root/replace'], {
  description: 'Makes the issuer "next" the default, or the one that the request names.',
  fields: DEFAULT_ISSUER,
  operations: { update: withToken('Switch to the next root') },
});

export const pkiKeys = pkiPaths(['keys'], {
  description: 'IDs of the keys, with their names.',
  fields: LIST_PAGE,
  operations: { list: withToken('List the keys') },
});

export const pkiKey = pkiPaths(['key/{key_ref}'], {
  description: 'The private key never leaves the server. A key cannot be deleted while an issuer uses it.',
  fields: KEY_NAME,
  operations: {
    read: withToken('Read a key'),
    update: withToken('Rename a key'),
    delete: withToken('Delete a key'),
  },
});

export const pkiGenerateKey = pkiPaths(
  ['keys/generate/internal', 'keys/generate/exported', 'keys/generate/kms'],
  {
    description: 'A key for a later issuer. The response of "exported" contains the private key.',
    fields: NEW_KEY,
    operations: { update: withToken('Generate a key') },
  },
);

export const pkiImportKey = pkiPaths(['keys/import'], {
  description: 'Issuers with the same public key can sign from then on.',
  fields: {
    ...KEY_NAME,
    pem_bundle: { ...field.text('Required. One unencrypted private key, PEM.'), sensitive: true },
  },
  operations: { update: withToken('Import a key') },
});

export const pkiConfigKeys = pkiPaths(['config/keys'], {
  description: 'The default key is used by requests that specify none.',
  fields: { default: field.name('Required. Name or ID of the default key.') },
  operations: { read: withToken('Read the default key'), update: withToken('Set the default key') },
});

export const URL_SETTINGS = { ...URL_FIELDS, enable_templating: TEMPLATING_FIELD } as const;

export const pkiConfigUrls = pkiPaths(['config/urls'], {
  description: 'For all issuers without URLs of their own.',
  fields: URL_SETTINGS,
  operations: {
    read: withToken('Read the URLs in certificates'),
    update: withToken('Set the URLs in certificates'),
  },
});

export const CLUSTER_SETTINGS = {
  path: field.name(
    'URL of this mount, as https://vault.example.com/v1/pki. Use a name that follows a failover.',
  ),
  aia_path: field.name(
    'URL at which clients fetch certificates and CRLs of this mount. It may be plain http.',
  ),
} as const;

export const pkiConfigCluster = pkiPaths(['config/cluster'], {
  description: 'ACME and the templates of URLs use these addresses.',
  fields: CLUSTER_SETTINGS,
  operations: {
    read: locally(withToken('Read the addresses of the mount')),
    update: locally(withToken('Set the addresses of the mount')),
  },
});

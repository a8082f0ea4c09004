/** PKI: roles, and the certificates that they allow. */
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
  USAGE_FIELDS,
  unauthenticated,
  withToken,
} from './pki-fields.ts';

export const ROLE_SETTINGS = {
  ...ISSUER_FIELD,
  ttl: field.duration('Lifetime of a certificate whose request names none. 0 uses that of the mount.'),
  max_ttl: field.duration('A longer requested TTL is shortened to this. 0 uses that of the mount.'),
  not_after: CERTIFICATE_REQUEST_FIELDS.not_after,
  not_after_bound: field.nameOr(
    'For the not_after of a request: permit, forbid, or ttl-limited. A time is the latest expiry of all certificates.',
    'permit',
  ),
  ...BACKDATING_FIELD,
  allowed_domains: field.list(
    'Domains for which the role issues. A domain allows no name until subdomains, bare domains or glob domains are allowed too.',
  ),
  allowed_domains_template: field.flag('Allowed domains may contain {{identity.…}} templates.'),
  allow_bare_domains: field.flag('Allows an allowed domain itself, such as example.com.'),
  allow_subdomains: field.flag('Allows names at any depth below an allowed domain, such as api.example.com.'),
  allow_glob_domains: field.flag('A * in an allowed domain is a wildcard.'),
  allow_wildcard_certificates: field.flag('Allows names such as *.example.com.', true),
  allow_localhost: field.flag('Allows localhost and localdomain.', true),
  allow_any_name: field.flag('Ignores the allowed domains: the role can issue for any host.'),
  enforce_hostnames: field.flag('Names must be valid host names.', true),
  allow_ip_sans: field.flag('Allows IP addresses.', true),
  allowed_ip_sans_cidr: field.list('Ranges of the allowed IP addresses. An empty list allows all.'),
  allowed_uri_sans: field.list('Allowed URIs, with * as a wildcard.'),
  allowed_uri_sans_template: field.flag('Allowed URIs may contain {{identity.…}} templates.'),
  allowed_other_sans: field.list('Allowed other names, each as <oid>;UTF8:<value>. A single * allows all.'),
  allowed_serial_numbers: field.list('Allowed serialNumber attributes, with * as a wildcard.'),
  serial_number_source: field.choice(
    'The serialNumber attribute comes from the request or else the CSR, or from the request alone.',
    'json-csr',
    'json',
  ),
  allowed_user_ids: field.list('Allowed userID attributes, with * as a wildcard.'),
  require_cn: field.flag('A request needs a common name.', true),
  cn_validations: field.list(
    'Kinds of common names: email, hostname (both when absent), or disabled for any text.',
  ),
  use_csr_common_name: field.flag('The common name comes from the CSR.', true),
  use_csr_sans: field.flag('The alternative names come from the CSR.', true),
  ...KEY_FIELDS,
  key_type: field.choice('Type of the key. A role with "any" only signs.', 'rsa', 'ec', 'ed25519', 'any'),
  ...SIGNATURE_FIELDS,
  server_flag: field.flag('Certificates are valid for TLS servers.', true),
  client_flag: field.flag('Certificates are valid for TLS clients.', true),
  code_signing_flag: field.flag('Certificates are valid for code signing.'),
  email_protection_flag: field.flag('Certificates are valid for email protection.'),
  ...USAGE_FIELDS,
  policy_identifiers: field.list('Object IDs of policies, or the JSON text of a list of {oid, cps, notice}.'),
  basic_constraints_valid_for_non_ca: field.flag('Certificates say CA:FALSE.'),
  ...SUBJECT_FIELDS,
  generate_lease: field.flag('Each certificate gets a lease, whose revocation revokes it.'),
  no_store: field.flag('The server keeps no copy. A revocation then needs the certificate itself.'),
  no_store_metadata: field.flag('The server refuses cert_metadata.'),
} as const;

export const pkiRoles = pkiPaths(['roles'], {
  description: 'Names of the roles.',
  fields: LIST_PAGE,
  operations: { list: withToken('List the roles') },
});

export const pkiRole = pkiPaths(['roles/{name}'], {
  description:
    'A role defines which certificates can be issued. An update resets the settings that it leaves out.',
  fields: { ...ROLE_SETTINGS, backend: { ...field.text('Has no effect.'), deprecated: true } },
  operations: {
    read: withToken('Read a role'),
    update: withToken('Create or replace a role'),
    patch: withToken('Change some settings of a role'),
    delete: withToken('Delete a role'),
  },
});

const LEAF = {
  ...CERTIFICATE_REQUEST_FIELDS,
  issuer_ref: field.name(
    'Applies only to sign-verbatim without a role: elsewhere the path or the role decides.',
  ),
  user_ids: { ...field.list('userID attributes of the subject.'), onlyAdds: true },
  remove_roots_from_chain: field.flag('The chain in the response leaves out self-signed certificates.'),
  cert_metadata: field.text('Any data in base64, which cert-metadata/<serial> returns.'),
} as const;

export const pkiIssue = pkiPaths(['issue/{role}', `${ISSUER_PATH}/issue/{role}`], {
  description: 'Generates a key and its certificate. The server keeps no copy of the key.',
  fields: LEAF,
  operations: { update: locally(withToken('Issue a certificate')) },
});

export const pkiSign = pkiPaths(['sign/{role}', `${ISSUER_PATH}/sign/{role}`], {
  description: 'Issues a certificate for the key of a CSR, within the limits of a role.',
  fields: { ...CSR_FIELD, ...LEAF },
  operations: { update: locally(withToken('Sign a CSR')) },
});

export const pkiSignVerbatim = pkiPaths(
  [
    'sign-verbatim',
    'sign-verbatim/{role}',
    `${ISSUER_PATH}/sign-verbatim`,
    `${ISSUER_PATH}/sign-verbatim/{role}`,
  ],
  {
    description:
      'Takes subject and extensions from the request, whatever names they contain. It never issues a CA certificate.',
    fields: {
      ...CSR_FIELD,
      ...LEAF,
      ...USAGE_FIELDS,
      ...SIGNATURE_FIELDS,
      role: field.text('A role that sets the lifetimes.'),
    },
    operations: { update: locally(withToken('Sign a CSR as it is')) },
  },
);

export const pkiCertificates = pkiPaths(
  ['certs', 'certs/revoked', 'certs/unified-revoked', 'certs/revocation-queue', 'cert-metadata'],
  {
    description:
      'Serial numbers in order. unified-revoked and revocation-queue cover a performance replication set, the others this cluster.',
    fields: LIST_PAGE,
    operations: { list: locally(withToken('List certificates')) },
  },
);

export const pkiCertificateDetails = pkiPaths(['certs/detailed'], {
  description: 'Serial numbers with names, key and lifetime of each certificate.',
  fields: LIST_PAGE,
  operations: { list: locally(withToken('List certificates with details')) },
});

export const pkiCertificate = pkiPaths(['cert/{serial}', 'cert/{serial}/raw', 'cert/{serial}/raw/pem'], {
  description: 'The JSON form also has the time of a revocation.',
  fields: {},
  operations: { read: locally(unauthenticated('Read a certificate')) },
});

export const pkiCertificateMetadata = pkiPaths(['cert-metadata/{serial}'], {
  description: 'The cert_metadata of the request, with role and issuer.',
  fields: {},
  operations: { read: locally(withToken('Read the metadata of a certificate')) },
});

export const pkiAuthority = pkiPaths(
  ['ca', 'ca/pem', 'ca_chain', 'cert/ca', 'cert/ca/raw', 'cert/ca/raw/pem', 'cert/ca_chain'],
  {
    description: 'The certificate of the default issuer, or its chain.',
    fields: {},
    operations: { read: unauthenticated('Read the CA certificate') },
  },
);

export const pkiDetails = pkiPaths(['cert/{serial}/details', `${ISSUER_PATH}/details`], {
  description: 'Names, key and lifetime, for clients that cannot parse X.509.',
  fields: {},
  operations: { read: locally(unauthenticated('Read the details of a certificate')) },
});

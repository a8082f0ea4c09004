/** The cert auth method: login with a TLS client certificate. */
import { declareIn } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('cert');

export const certConfig = declare({
  path: 'config',
  synopsis: 'Settings for every certificate.',
  description: 'A write changes only the given settings.',
  fields: {
    disable_binding: {
      type: 'bool',
      description:
        'Whether a token may be renewed without the certificate that it was issued for. Otherwise the same certificate must be presented.',
    },
    enable_identity_alias_metadata: {
      type: 'bool',
      description: 'Whether certificate details become metadata of its alias.',
    },
    ocsp_cache_size: {
      type: 'int',
      description: 'Size of the OCSP response cache. The default is 100.',
    },
    role_cache_size: {
      type: 'int',
      description: '-1 disables the role cache. Other values have no effect: all mounts share 32 MiB.',
    },
  },
  operations: {
    read: { summary: 'Show the settings.', access: 'token' },
    update: { summary: 'Change the settings.', access: 'token', status: 204 },
  },
});

export const certCertificates = declare({
  path: 'certs',
  synopsis: 'Lists the roles.',
  description: 'Lists the roles of this mount, each with the certificates that it trusts.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const certCertificate = declare({
  path: 'certs/{name}',
  synopsis: 'Creates, shows, changes and deletes a role.',
  description: `A role defines which certificates may log in, and the tokens they get.

It trusts either a CA and every certificate below it, or a single non-CA certificate. In each list of allowed names,
one must match; "*" is a wildcard.`,
  fields: {
    name: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'Name of the role; names are lowercased.',
    },
    certificate: {
      type: 'string',
      public: true,
      description:
        'Required for a new role. The trusted certificates (PEM or PKCS#7). The first one determines whether the role trusts a CA.',
    },
    allowed_common_names: { type: 'list', description: 'Common names that may log in.' },
    allowed_dns_sans: { type: 'list', description: 'DNS names that may log in.' },
    allowed_email_sans: { type: 'list', description: 'Email addresses that may log in.' },
    allowed_uri_sans: { type: 'list', description: 'URIs that may log in.' },
    allowed_organizations: { type: 'list', description: 'Organizations (O of the subject) that may log in.' },
    allowed_organizational_units: { type: 'list', description: 'Organizational units that may log in.' },
    allowed_names: {
      type: 'list',
      description: 'Common names, DNS names or mail addresses that may log in.',
      deprecated: true,
    },
    required_extensions: {
      type: 'list',
      description:
        'Extensions that a certificate must have, as OID:TEXT, or as hex:OID:DIGITS for values that are not strings.',
    },
    allowed_metadata_extensions: {
      type: 'list',
      description:
        'OIDs of extensions whose text becomes metadata of the token, under the OID with "-" for each ".".',
    },
    ocsp_enabled: { type: 'bool', description: 'Whether OCSP is checked at each login.' },
    ocsp_ca_certificates: {
      type: 'string',
      public: true,
      description:
        'CA certificates (PEM) for https responders, and the issuer of a single trusted certificate.',
    },
    ocsp_servers_override: {
      type: 'list',
      description: 'URLs of the OCSP responders. When empty, those in the certificate are used.',
    },
    ocsp_fail_open: {
      type: 'bool',
      description:
        'Whether a certificate may log in when no responder knows its status. A "revoked" response is always enforced.',
    },
    ocsp_query_all_servers: {
      type: 'bool',
      description: 'Whether all responders are queried, and any "revoked" response denies the login.',
    },
    ocsp_this_update_max_age: {
      type: 'duration',
      description: "Maximum age of a response. 0 applies only the response's own validity.",
    },
    ocsp_max_retries: {
      type: 'int',
      description: 'Number of retries for a responder that does not respond. The default is 4.',
    },
    display_name: {
      type: 'string',
      description: 'Display name of the tokens; the name of the role when empty.',
    },
    ...TOKEN_FIELDS,
    policies: OLD_TOKEN_FIELDS.policies,
    lease: {
      type: 'int',
      description: 'Old name of token_ttl, in seconds.',
      sameAs: 'token_ttl',
      deprecated: true,
    },
    ttl: OLD_TOKEN_FIELDS.ttl,
    max_ttl: OLD_TOKEN_FIELDS.max_ttl,
    period: OLD_TOKEN_FIELDS.period,
    bound_cidrs: OLD_TOKEN_FIELDS.bound_cidrs,
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role.', access: 'token', status: 204 },
  },
});

export const certRevocationLists = declare({
  path: 'crls',
  synopsis: 'Lists the revocation lists.',
  description: 'Lists the revocation lists of this mount.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the revocation lists.', access: 'token' } },
});

export const certRevocationList = declare({
  path: 'crls/{name}',
  synopsis: 'Stores, shows and deletes a revocation list.',
  description: `A certificate cannot log in if its serial number, or that of its CA, is in one of the lists.

A list is given as text, or as a URL from which the server fetches it and refreshes it when it expires. A list given
as text applies until it is deleted, regardless of its age.`,
  fields: {
    name: {
      type: 'string',
      in: 'path',
      compared: 'caseless',
      description: 'Name of the list; names are lowercased.',
    },
    crl: {
      type: 'string',
      public: true,
      description: 'Required unless url is given. One or more CRLs (PEM, or DER in base64).',
    },
    url: { type: 'string', description: 'Where the list is published.' },
  },
  operations: {
    read: { summary: 'Show the serial numbers of a list.', access: 'token' },
    update: { summary: 'Store a list.', access: 'token', status: 204 },
    delete: { summary: 'Delete a list.', access: 'token', status: 204 },
  },
});

export const certLogin = declare({
  path: 'login',
  synopsis: 'Logs in with the certificate of the connection.',
  description:
    'Returns a token if a role trusts the certificate that the client presents in the TLS handshake.',
  fields: {
    name: { type: 'string', name: true, description: 'Name of the role; the first that matches when empty.' },
  },
  operations: { update: { summary: 'Log in with a certificate.', access: 'login' } },
});

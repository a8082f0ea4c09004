/** PKI: the ACME server (RFC 8555), with a directory for the mount, for each role and for each issuer. */
import { LIST_PAGE } from './paging.ts';
import { field, ISSUER_PATH, locally, pkiPaths, unauthenticated, withToken } from './pki-fields.ts';

const inDirectories = (...paths: readonly string[]) =>
  ['', 'roles/{role}/', `${ISSUER_PATH}/`, `${ISSUER_PATH}/roles/{role}/`].flatMap((before) =>
    paths.map((path) => `${before}acme/${path}`),
  );

export const ACME_SETTINGS = {
  enabled: field.flag('The mount serves ACME clients. Needs the path in config/cluster.'),
  eab_policy: field.choice(
    'Whether accounts need a key from acme/new-eab.',
    'not-required',
    'new-account-required',
    'always-required',
  ),
  default_directory_policy: field.nameOr(
    'For directories without a role: sign-verbatim, forbid, or role:<name>.',
    'sign-verbatim',
  ),
  allowed_roles: field.list('Roles with a directory. * allows all.'),
  allowed_issuers: field.list('Issuers that sign for ACME. * allows all.'),
  allow_role_ext_key_usage: field.flag(
    'Certificates get the extended key usages of their role. Otherwise ServerAuth alone.',
  ),
  dns_resolver: field.name(
    'IP address and port of the DNS server for challenges. Empty uses the system resolver.',
  ),
  challenge_permitted_ip_ranges: field.list(
    'Challenges connect only to these addresses and CIDR ranges. Empty permits all but loopback.',
  ),
  challenge_excluded_ip_ranges: field.list(
    'Challenges never connect to these addresses and CIDR ranges, even if they are permitted.',
  ),
  max_ttl: field.duration('Maximum lifetime of a certificate.', '2160h'),
} as const;

export const pkiConfigAcme = pkiPaths(['config/acme'], {
  description: 'Configures which roles and issuers ACME clients may use.',
  fields: ACME_SETTINGS,
  operations: {
    read: withToken('Read the settings of ACME'),
    update: withToken('Change the settings of ACME'),
  },
});

export const pkiAcmeStart = pkiPaths(inDirectories('directory', 'new-nonce'), {
  description: 'An ACME client needs only the URL of the directory.',
  fields: {},
  operations: { read: locally(unauthenticated('Begin an ACME exchange')) },
});

export const pkiAcmeMessage = pkiPaths(
  inDirectories(
    'new-account',
    'account/{kid}',
    'key-change',
    'new-order',
    'orders',
    'order/{order_id}',
    'order/{order_id}/finalize',
    'order/{order_id}/cert',
    'authorization/{auth_id}',
    'challenge/{auth_id}/{challenge_type}',
    'revoke-cert',
  ),
  {
    description: 'A resource of RFC 8555. The key of an account signs each request.',
    fields: {
      protected: field.text('Header of the JWS, base64url.'),
      payload: field.text('Payload of the JWS, base64url.'),
      signature: field.text('Signature of the JWS, base64url.'),
    },
    operations: { update: locally(unauthenticated('Send a signed ACME request')) },
  },
);

export const pkiNewEab = pkiPaths(inDirectories('new-eab'), {
  description: 'The key lets one account register in this directory.',
  fields: {},
  operations: { update: locally(withToken('Create an external account key')) },
});

export const pkiEabs = pkiPaths(['eab'], {
  description: 'Keys that no account has used yet.',
  fields: LIST_PAGE,
  operations: { list: locally(withToken('List external account keys')) },
});

export const pkiEab = pkiPaths(['eab/{key_id}'], {
  description: 'The key then can no longer be used.',
  fields: {},
  operations: { delete: locally(withToken('Delete an external account key')) },
});

export const pkiAcmeAccounts = pkiPaths(['acme/mgmt/account/keyid'], {
  description: 'The accounts of all directories.',
  fields: LIST_PAGE,
  operations: { list: locally(withToken('List ACME accounts')) },
});

export const pkiAcmeAccount = pkiPaths(['acme/mgmt/account/keyid/{keyid}'], {
  description: 'A revoked account can order nothing. Its certificates stay valid.',
  fields: { status: field.text('Status of the account: valid or revoked.') },
  operations: {
    read: locally(withToken('Read an ACME account')),
    update: locally(withToken('Change the status of an ACME account')),
  },
});

/** Certificates and one-time passwords for SSH. The paths for multiple issuers come from OpenBao. */
import { declareIn } from '../endpoint.ts';
import { LIST_PAGE } from './paging.ts';

const declare = declareIn('ssh');

const ROLE = { role: { type: 'string', in: 'path', description: 'Name of the role.' } } as const;
const ISSUER = {
  issuer_ref: {
    type: 'string',
    in: 'path',
    compared: 'reference',
    description: 'Name or ID of the issuer, or "default".',
  },
} as const;
const IP = {
  ip: { type: 'string', pasted: true, description: 'Required. IP address of the host.' },
} as const;

const NEW_KEY = {
  key_type: {
    type: 'string',
    default: 'rsa',
    choices: ['rsa', 'ec', 'ed25519'],
    description: 'Algorithm of the new key. The names of OpenSSH work too, such as ssh-ed25519.',
  },
  key_bits: {
    type: 'int',
    description: 'RSA: 2048, 3072 or 4096 (when empty). EC: 256 (when empty), 384 or 521.',
  },
} as const;

const CA_FIELDS = {
  generate_signing_key: {
    type: 'bool',
    description: 'Whether the server generates the key. It does when no key is given.',
  },
  ...NEW_KEY,
  private_key: {
    type: 'string',
    sensitive: true,
    description: 'Private key of an existing CA, without a passphrase: OpenSSH or PEM.',
  },
  public_key: {
    type: 'string',
    public: true,
    description: 'Public key of that CA, as in its .pub file.',
  },
} as const;

const CERTIFICATE = {
  valid_principals: {
    type: 'list',
    description: 'Names of users or hosts. The default user of the role when empty.',
  },
  cert_type: {
    type: 'string',
    default: 'user',
    choices: ['user', 'host'],
    description: 'Whether it is a user or a host certificate.',
  },
  ttl: { type: 'duration', description: "How long the certificate is valid. The role's TTL when empty." },
  key_id: {
    type: 'string',
    description: 'Name of the certificate in the log of sshd, if the role lets callers choose it.',
  },
  critical_options: { type: 'map', description: 'Critical options instead of the defaults of the role.' },
  extensions: { type: 'map', description: 'Extensions instead of the defaults of the role.' },
} as const;

export const sshRoles = declare({
  path: 'roles',
  synopsis: 'Lists the roles.',
  description: 'Lists the roles of this mount, each with its key type.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const sshRole = declare({
  path: 'roles/{role}',
  synopsis: 'Creates, shows, replaces and deletes a role.',
  description:
    'A role limits the certificates or the one-time passwords that callers get. A write replaces the whole role.',
  fields: {
    ...ROLE,
    key_type: {
      type: 'string',
      choices: ['ca', 'otp'],
      description: 'Required. Whether the role issues certificates (ca) or one-time passwords (otp).',
    },
    default_user: {
      type: 'string',
      compared: 'commas',
      description: 'Required for an OTP role. The user when a request names none.',
    },
    allowed_users: {
      type: 'string',
      compared: 'commas',
      description: 'Users that a request may name, comma-separated. "*" allows all.',
    },
    cidr_list: {
      type: 'string',
      compared: 'commas',
      description: 'Ranges of hosts for one-time passwords, comma-separated.',
    },
    exclude_cidr_list: {
      type: 'string',
      compared: 'commas',
      description: 'Parts of those ranges that get no passwords.',
    },
    port: { type: 'int', description: 'The port of sshd, which clients get with a password. 22 when empty.' },
    allow_user_certificates: {
      type: 'bool',
      default: false,
      description: 'Whether the role signs keys of users.',
    },
    allow_host_certificates: {
      type: 'bool',
      default: false,
      description: 'Whether the role signs keys of hosts.',
    },
    ttl: { type: 'duration', description: 'How long certificates are valid. The mount default when empty.' },
    max_ttl: {
      type: 'duration',
      description: 'The longest time that a request may ask for. The mount default when empty.',
    },
    not_before_duration: {
      type: 'duration',
      default: '30s',
      description: 'How far the start of validity is backdated, for hosts whose clocks are behind.',
    },
    allowed_domains: {
      type: 'string',
      compared: 'commas',
      description: 'Domains of hosts, comma-separated. "*" allows all.',
    },
    allow_bare_domains: {
      type: 'bool',
      default: false,
      description: 'Whether a host may have the name of an allowed domain itself.',
    },
    allow_subdomains: {
      type: 'bool',
      default: false,
      description: 'Whether a host may have a name below an allowed domain.',
    },
    allow_empty_principals: {
      type: 'bool',
      default: false,
      description: 'Whether a certificate may name no principal. Some servers accept it for every user.',
    },
    default_extensions: {
      type: 'map',
      description: 'Extensions when a request has none. A terminal needs {"permit-pty": ""}.',
    },
    allowed_extensions: {
      type: 'string',
      compared: 'commas',
      description: 'Extensions that a request may have, comma-separated. "*" allows all.',
    },
    default_critical_options: {
      type: 'map',
      description: 'Critical options when a request has none, such as {"force-command": "backup"}.',
    },
    allowed_critical_options: {
      type: 'string',
      compared: 'commas',
      description: 'Critical options that a request may have, comma-separated. Empty allows all.',
    },
    default_user_template: {
      type: 'bool',
      default: false,
      description: 'Whether the default user contains templates, such as {{identity.entity.name}}.',
    },
    allowed_users_template: {
      type: 'bool',
      default: false,
      description: 'Whether the allowed users contain templates.',
    },
    allowed_domains_template: {
      type: 'bool',
      default: false,
      description: 'Whether the allowed domains contain templates.',
    },
    default_extensions_template: {
      type: 'bool',
      default: false,
      description: 'Whether the values of the default extensions contain templates.',
    },
    allow_commas_in_identity_templates: {
      type: 'bool',
      description:
        'Whether one template may stand for several names with commas between them. False by default.',
    },
    allow_user_key_ids: {
      type: 'bool',
      default: false,
      description: 'Whether a request may choose the key ID.',
    },
    key_id_format: {
      type: 'string',
      description: 'The key ID, with {{token_display_name}}, {{role_name}} and {{public_key_hash}}.',
    },
    allowed_user_key_lengths: {
      type: 'map',
      description:
        'Types and sizes of keys that are signed, such as {"rsa": [3072, 4096], "ed25519": 0}. Empty allows all.',
    },
    algorithm_signer: {
      type: 'string',
      choices: ['default', 'rsa-sha2-256', 'rsa-sha2-512', 'ssh-rsa'],
      description: 'How an RSA CA signs. The default is rsa-sha2-256.',
    },
    issuer_ref: {
      type: 'string',
      name: true,
      description: 'Name or ID of the issuer that signs. The default issuer when empty.',
    },
    key: {
      type: 'any',
      deprecated: true,
      sensitive: true,
      description: 'Has no effect: a setting of the former key type "dynamic".',
    },
    admin_user: { type: 'any', deprecated: true, description: 'Has no effect, like key.' },
    key_bits: { type: 'any', deprecated: true, description: 'Has no effect, like key.' },
    install_script: { type: 'any', deprecated: true, description: 'Has no effect, like key.' },
    key_option_specs: { type: 'any', deprecated: true, description: 'Has no effect, like key.' },
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or replace a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role.', access: 'token', status: 204 },
  },
});

export const sshZeroAddress = declare({
  path: 'config/zeroaddress',
  synopsis: 'Roles that issue passwords for every address.',
  description: 'The ranges of these roles have no effect.',
  fields: {
    roles: { type: 'list', description: 'Required. Roles that issue one-time passwords for every address.' },
  },
  operations: {
    read: { summary: 'Show these roles.', access: 'token' },
    update: { summary: 'Set these roles.', access: 'token', status: 204 },
    delete: { summary: 'Bind every role to its ranges.', access: 'token', status: 204 },
  },
});

export const sshCreds = declare({
  path: 'creds/{role}',
  synopsis: 'Generates a one-time password.',
  description:
    'The password is valid for one user on one host, until its first use or until its lease expires.',
  fields: {
    ...ROLE,
    ...IP,
    username: {
      type: 'string',
      name: true,
      description: 'The user at the host. The default user of the role when empty.',
    },
  },
  operations: {
    update: { summary: 'Generate a one-time password.', access: 'token', onPerformanceSecondary: 'local' },
  },
});

export const sshLookup = declare({
  path: 'lookup',
  synopsis: 'Finds the roles of a host.',
  description: 'Lists the roles whose ranges contain an address, and those for every address.',
  fields: { ...IP },
  operations: {
    update: { summary: 'Find the roles of a host.', access: 'token', onPerformanceSecondary: 'serve' },
  },
});

export const sshVerify = declare({
  path: 'verify',
  synopsis: 'Verifies and consumes a one-time password.',
  description: 'Returns the user, address and role of a password to the helper on a host, once.',
  fields: {
    otp: {
      type: 'string',
      pasted: true,
      uuid: true,
      sensitive: true,
      description: 'Required. The password.',
    },
  },
  operations: {
    update: {
      summary: 'Verify a one-time password.',
      access: 'unauthenticated',
      onPerformanceSecondary: 'local',
    },
  },
});

export const sshConfigCa = declare({
  path: 'config/ca',
  synopsis: 'The key that signs certificates.',
  description: 'Generates or imports the key of the default issuer. The private key never leaves the server.',
  fields: {
    ...CA_FIELDS,
    issuer_name: { type: 'string', name: true, description: 'A name by which roles choose the issuer.' },
  },
  operations: {
    read: { summary: 'Show the public key.', access: 'token' },
    update: { summary: 'Generate or import the key.', access: 'token' },
    delete: { summary: 'Delete the keys of all issuers.', access: 'token', status: 204 },
  },
});

export const sshPublicKey = declare({
  path: 'public_key',
  synopsis: 'The public key of the default issuer.',
  description: 'Returns one line of text, for TrustedUserCAKeys and known_hosts.',
  operations: { read: { summary: 'Fetch the public key.', access: 'unauthenticated' } },
});

export const sshSign = declare({
  path: 'sign/{role}',
  synopsis: 'Signs a public key.',
  description: 'Issues a certificate within the limits of the role. The server keeps no copy.',
  fields: {
    ...ROLE,
    public_key: { type: 'string', public: true, description: 'Required. The key, as in its .pub file.' },
    ...CERTIFICATE,
  },
  operations: { update: { summary: 'Sign a public key.', access: 'token', onPerformanceSecondary: 'serve' } },
});

export const sshIssue = declare({
  path: 'issue/{role}',
  synopsis: 'Generates a key with its certificate.',
  description: 'Returns a new private key and its certificate. The server keeps neither.',
  fields: { ...ROLE, ...NEW_KEY, ...CERTIFICATE },
  operations: {
    update: {
      summary: 'Generate a key with its certificate.',
      access: 'token',
      onPerformanceSecondary: 'serve',
    },
  },
});

export const sshIssuers = declare({
  path: 'issuers',
  synopsis: 'Lists the issuers.',
  description: 'Lists the IDs of the issuers, each with its name and public key.',
  fields: { ...LIST_PAGE },
  operations: { list: { summary: 'List the issuers.', access: 'token' } },
});

export const sshIssuersImport = declare({
  path: 'issuers/import',
  synopsis: 'Adds an issuer.',
  description:
    'Generates or imports another key, so that hosts can trust it before it signs. The first issuer becomes the default.',
  fields: {
    issuer_name: sshConfigCa.fields.issuer_name,
    set_default: { type: 'bool', default: false, description: 'Whether it becomes the default issuer.' },
    ...CA_FIELDS,
  },
  operations: { update: { summary: 'Add an issuer.', access: 'token' } },
});

export const sshIssuersImportNamed = declare({
  ...sshIssuersImport,
  path: 'issuers/import/{issuer_name}',
  fields: { ...sshIssuersImport.fields, issuer_name: { ...sshIssuersImport.fields.issuer_name, in: 'path' } },
});

export const sshIssuer = declare({
  path: 'issuer/{issuer_ref}',
  synopsis: 'Shows, renames and deletes an issuer.',
  description: 'An issuer is a key that signs certificates.',
  fields: { ...ISSUER, issuer_name: sshIssuersImport.fields.issuer_name },
  operations: {
    read: { summary: 'Show an issuer.', access: 'token' },
    update: { summary: 'Rename an issuer.', access: 'token' },
    delete: { summary: 'Delete an issuer.', access: 'token', status: 204 },
  },
});

export const sshIssuerPublicKey = declare({
  ...sshPublicKey,
  path: 'issuer/{issuer_ref}/public_key',
  synopsis: 'The public key of an issuer.',
  fields: { ...ISSUER },
});

export const sshConfigIssuers = declare({
  path: 'config/issuers',
  synopsis: 'The default issuer.',
  description: 'The default issuer signs for every role that does not specify an issuer.',
  fields: { default: { type: 'string', name: true, description: 'Required. Name or ID of the issuer.' } },
  operations: {
    read: { summary: 'Show the default issuer.', access: 'token' },
    update: { summary: 'Choose the default issuer.', access: 'token' },
  },
});

export const sshTidyDynamicKeys = declare({
  path: 'tidy/dynamic-keys',
  synopsis: 'Exists for scripts that remove dynamic keys.',
  description: 'Vault stored such keys before its version 1.13. A mount of this server has none.',
  operations: {
    delete: {
      summary: 'Report that no dynamic keys are stored.',
      access: 'token',
      onPerformanceSecondary: 'serve',
    },
  },
});

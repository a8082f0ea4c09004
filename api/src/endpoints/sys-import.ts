/**
 * sys/import: endpoints that `operator import` needs because the usual ones generate IDs, numbers and timestamps themselves.
 * Fields are named as in the source server's read responses. These paths can write to every mount, as a root token can.
 */
import { declareSys } from '../endpoint.ts';
import { awsAuthRole } from './aws-auth.ts';
import { mfaEnforcement, mfaTotpMethods } from './identity-mfa.ts';
import { OIDC_CLIENT_FIELDS } from './identity-oidc-provider.ts';
import { FORWARDED_WRITE } from './placements.ts';

const MOUNT = {
  mount: {
    type: 'string',
    locatesMount: true,
    required: true,
    description: 'Path of the mount, such as secret/ or auth/approle/.',
  },
} as const;
const ID = {
  id: { type: 'string', required: true, uuid: true, description: 'The ID at the source server.' },
} as const;
const TIME = { type: 'string', description: 'A time in RFC 3339.' } as const;

const MEMBER = {
  ...ID,
  name: { type: 'string', required: true, description: 'Its name.' },
  metadata: { type: 'kvpairs', description: 'Its metadata.' },
  policies: { type: 'list', compared: 'policy', description: 'Its policies.' },
  creation_time: TIME,
  last_update_time: TIME,
} as const;

export const sysImportJournal = declareSys({
  path: 'import/journal/{section}',
  inNamespaces: true,
  synopsis: 'Stores the journal of an import.',
  description: `Keeps a short text for each imported item, by which a later run knows what changed on either server.
On a generated deployment or a self-initialized cluster, a read also returns "setup": "generated" or "self-initialized".`,
  fields: {
    section: { type: 'string', in: 'path', description: 'Names one kind of items of one mount.' },
    entries: {
      type: 'kvpairs',
      description: 'The texts by the names of the items. An empty text removes its item.',
    },
    after: { type: 'string', in: 'query', description: 'The field "next" of the previous page.' },
  },
  operations: {
    read: { summary: 'Read a page of a section.', access: 'sudo' },
    update: {
      summary: 'Change entries of a section.',
      access: 'sudo',
      status: 204,
      onPerformanceSecondary: 'local',
    },
  },
});

export const sysImportAccessor = declareSys({
  path: 'import/accessor',
  inNamespaces: true,
  synopsis: 'Gives a mount its old accessor.',
  description:
    'Aliases and templates of policies name a mount by its accessor. Those that name the current one lose their mount.',
  fields: {
    ...MOUNT,
    accessor: { type: 'string', required: true, description: 'The accessor at the source server.' },
  },
  operations: {
    update: { summary: 'Set the accessor.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportSecret = declareSys({
  path: 'import/secret',
  inNamespaces: true,
  synopsis: 'Stores a KV secret with its old history.',
  description: `Replaces the metadata of a secret. A version keeps its stored data while its time of creation stays, so the data
may come in several requests. A version without data counts as destroyed.`,
  fields: {
    ...MOUNT,
    path: { type: 'string', required: true, description: 'Path of the secret below the mount.' },
    metadata: { type: 'map', required: true, description: 'As metadata/<path> shows it.' },
    documents: { type: 'map', sensitive: true, description: 'The data of versions, by their numbers.' },
  },
  operations: {
    update: { summary: 'Store a secret.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportEntity = declareSys({
  path: 'import/entity',
  inNamespaces: true,
  changesMount: 'identity/',
  synopsis: 'Stores an entity with its old IDs.',
  description: 'Creates or replaces an entity with its aliases.',
  fields: {
    ...MEMBER,
    disabled: { type: 'bool', default: false, description: 'Whether its tokens are refused.' },
    aliases: { type: 'any', description: 'A list of its aliases.' },
    merged_entity_ids: { type: 'list', description: 'The entities that were merged into it.' },
  },
  operations: {
    update: { summary: 'Store an entity.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportGroup = declareSys({
  path: 'import/group',
  inNamespaces: true,
  changesMount: 'identity/',
  synopsis: 'Stores a group with its old IDs.',
  description:
    'Creates or replaces a group. One request moves 1,000 members; send it again until the response says "complete".',
  fields: {
    ...MEMBER,
    type: {
      type: 'string',
      choices: ['internal', 'external'],
      description: 'Whether operators or logins choose its members.',
    },
    alias: { type: 'map', description: 'The alias of an external group.' },
    member_entity_ids: { type: 'list', description: 'The entities in it.' },
    member_group_ids: { type: 'list', description: 'The groups in it.' },
    modify_index: { type: 'int', description: 'How often it has changed.' },
  },
  operations: { update: { summary: 'Store a group.', access: 'sudo', onPerformanceSecondary: 'forward' } },
});

export const sysImportMfaMethod = declareSys({
  path: 'import/mfa-method',
  inNamespaces: true,
  changesMount: 'identity/',
  synopsis: 'Stores a TOTP method of login MFA with its old ID.',
  description: 'Creates or replaces the method.',
  fields: { ...ID, ...mfaTotpMethods.fields },
  operations: {
    update: { summary: 'Store an MFA method.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

const { period, algorithm, digits, skew } = mfaTotpMethods.fields;

export const sysImportMfaSecret = declareSys({
  path: 'import/mfa-secret',
  inNamespaces: true,
  changesMount: 'identity/',
  synopsis: 'Stores the TOTP secret of an entity.',
  description: 'Creates or replaces the secret. Without a key it deletes it.',
  fields: {
    entity_id: ID.id,
    method_id: ID.id,
    key: { type: 'string', sensitive: true, description: 'The secret in base32.' },
    ...{ period, algorithm, digits, skew },
  },
  operations: {
    update: { summary: 'Store an MFA secret.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

export const sysImportMfaEnforcement = declareSys({
  path: 'import/mfa-enforcement',
  inNamespaces: true,
  changesMount: 'identity/',
  synopsis: 'Stores a login enforcement with its old ID.',
  description:
    'Creates or changes the enforcement. It may name mounts, groups and entities that are not here yet.',
  fields: { ...mfaEnforcement.fields, ...ID, name: MEMBER.name },
  operations: {
    update: { summary: 'Store a login enforcement.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

export const sysImportOidcClient = declareSys({
  path: 'import/oidc-client',
  inNamespaces: true,
  changesMount: 'identity/',
  synopsis: 'Stores an OIDC client with its old ID and secret.',
  description: 'Creates or replaces a client of the OIDC providers.',
  fields: {
    name: { type: 'string', required: true, description: 'Its name.' },
    client_id: { type: 'string', required: true, description: 'The client ID at the source server.' },
    client_secret: { type: 'string', sensitive: true, description: 'The secret of a confidential client.' },
    ...OIDC_CLIENT_FIELDS,
  },
  operations: {
    update: { summary: 'Store a client.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportSecretId = declareSys({
  path: 'import/secret-id',
  inNamespaces: true,
  synopsis: 'Stores a secret ID of AppRole by its hash.',
  description: 'The role adopts the key of the old hashes, unless it has secret IDs under a key of its own.',
  fields: {
    ...MOUNT,
    role: { type: 'string', required: true, description: 'Name of the role.' },
    hmac_key: {
      type: 'string',
      required: true,
      sensitive: true,
      description: 'The key of the role at the source server.',
    },
    hmac: { type: 'string', required: true, description: 'HMAC-SHA-256 of the secret ID, in hex.' },
    secret_id_accessor: ID.id,
    secret_id_num_uses: { type: 'int', default: 0, description: 'Logins that are left; 0 sets no limit.' },
    secret_id_ttl: { type: 'duration', default: 0, description: 'Its original TTL.' },
    metadata: MEMBER.metadata,
    cidr_list: { type: 'list', description: 'Ranges from which it logs in.' },
    token_bound_cidrs: { type: 'list', description: 'Ranges from which its tokens work.' },
    creation_time: TIME,
    last_updated_time: TIME,
    expiration_time: TIME,
  },
  operations: {
    update: { summary: 'Store a secret ID.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

const KEY = {
  ...MOUNT,
  ...ID,
  private_key: {
    type: 'string',
    sensitive: true,
    description: 'The private key in PEM. Without it the key must be imported later.',
  },
  name: { type: 'string', default: '', description: 'Its name.' },
} as const;

export const sysImportSshIssuer = declareSys({
  path: 'import/ssh-issuer',
  inNamespaces: true,
  synopsis: 'Stores an SSH issuer with its old ID.',
  description: 'Roles may name their issuer by its ID.',
  fields: {
    ...KEY,
    public_key: { type: 'string', required: true, public: true, description: 'The public key.' },
  },
  operations: {
    update: { summary: 'Store an issuer.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportPkiKey = declareSys({
  path: 'import/pki-key',
  inNamespaces: true,
  synopsis: 'Stores a PKI key with its old ID.',
  description: 'The issuers of this key can sign once the private key is here.',
  fields: {
    ...KEY,
    key_type: {
      type: 'string',
      choices: ['rsa', 'ec', 'ed25519'],
      description: 'Type of a key whose private part is still missing.',
    },
    subject_key_id: {
      type: 'string',
      default: '',
      description: 'Identifies a key whose private part is still missing.',
    },
  },
  operations: {
    update: { summary: 'Store a key.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

const CERTIFICATE = {
  ...MOUNT,
  certificate: { type: 'string', required: true, public: true, description: 'The certificate in PEM.' },
} as const;

export const sysImportPkiIssuer = declareSys({
  path: 'import/pki-issuer',
  inNamespaces: true,
  synopsis: 'Stores a PKI issuer with its old ID.',
  description: 'Roles, policies and the addresses within certificates may name an issuer by its ID.',
  fields: {
    ...CERTIFICATE,
    ...ID,
    crl_number: {
      type: 'int',
      default: 0,
      description: 'Number of its latest CRL. The next one here has a higher number.',
    },
  },
  operations: {
    update: { summary: 'Store an issuer.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportPkiCertificate = declareSys({
  path: 'import/pki-certificate',
  inNamespaces: true,
  synopsis: 'Stores an issued certificate with its old revocation.',
  description: 'A certificate that is revoked here stays revoked.',
  fields: { ...CERTIFICATE, revocation_time: TIME },
  operations: {
    update: { summary: 'Store a certificate.', access: 'sudo', status: 204, onPerformanceSecondary: 'local' },
  },
});

export const sysImportRevocationList = declareSys({
  path: 'import/revocation-list',
  inNamespaces: true,
  synopsis: 'Stores a revocation list of certificate logins by its serial numbers.',
  description: 'The source server keeps only the serial numbers of a list that was given as text.',
  fields: {
    ...MOUNT,
    name: MEMBER.name,
    serials: { type: 'list', description: 'The revoked serial numbers, in decimal.' },
  },
  operations: {
    update: { summary: 'Store a revocation list.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

const { role: _role, ...AWS_ROLE } = awsAuthRole.fields;

export const sysImportAwsRole = declareSys({
  path: 'import/aws-role',
  inNamespaces: true,
  synopsis: 'Stores a role of AWS logins with its IDs.',
  description: 'The role keeps its entity, its IAM principals and its role tags. AWS is not called.',
  fields: {
    ...MOUNT,
    name: MEMBER.name,
    role_id: ID.id,
    bound_iam_principal_id: { type: 'list', description: 'The unique IDs of its IAM principals.' },
    hmac_key: { type: 'string', sensitive: true, description: 'The key of its role tags.' },
    ...AWS_ROLE,
  },
  operations: {
    update: { summary: 'Store a role.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportAwsInstance = declareSys({
  path: 'import/aws-instance',
  inNamespaces: true,
  synopsis: 'Stores an entry of the identity access list of AWS logins.',
  description: 'The instance keeps the nonce of its first login at the source server.',
  fields: {
    ...MOUNT,
    instance_id: { type: 'string', required: true, description: 'ID of the instance.' },
    role: { type: 'string', default: '', description: 'The role of its last login.' },
    client_nonce: { type: 'string', default: '', sensitive: true, description: 'Its nonce.' },
    disallow_reauthentication: { type: 'bool', default: false, description: 'It may not log in again.' },
    pending_time: { ...TIME, required: true },
    creation_time: TIME,
    last_updated_time: TIME,
    expiration_time: { ...TIME, required: true },
  },
  operations: {
    update: { summary: 'Store an entry.', access: 'sudo', status: 204, onPerformanceSecondary: 'local' },
  },
});

export const sysImportAwsDeniedTag = declareSys({
  path: 'import/aws-denied-tag',
  inNamespaces: true,
  synopsis: 'Stores an entry of the role tag deny list of AWS logins.',
  description: 'The role of the tag need not exist yet.',
  fields: {
    ...MOUNT,
    tag: { type: 'string', required: true, description: 'The tag value.' },
    creation_time: TIME,
    expiration_time: { ...TIME, required: true },
  },
  operations: {
    update: { summary: 'Store an entry.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysImportBatchTokens = declareSys({
  path: 'import/batch-tokens',
  synopsis: 'Controls how long the batch tokens of a restored Vault or OpenBao are accepted.',
  description: `They are decrypted with the encryption keys of the source. Anyone who can open one of its snapshots can forge such a
token, so delete the keys once the genuine tokens have expired. By default they are kept for the longest max_lease_ttl.`,
  fields: {
    ttl: { type: 'duration', default: 0, description: 'How long to keep the keys, from now.' },
  },
  operations: {
    read: { summary: 'Show until when the tokens are accepted.', access: 'sudo' },
    update: { summary: 'Change that time.', access: 'sudo', status: 204, onPerformanceSecondary: 'local' },
    delete: { summary: 'Delete the keys now.', access: 'sudo', status: 204, onPerformanceSecondary: 'local' },
  },
});

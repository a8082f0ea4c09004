/** Credentials for AWS: IAM users, STS tokens and rotated access keys. */
import { declareIn } from '../endpoint.ts';
import { SCHEDULE } from './database.ts';
import { LIST_PAGE } from './paging.ts';

const declare = declareIn('aws');

export const AWS_CREDENTIAL_TYPES = [
  'iam_user',
  'assumed_role',
  'federation_token',
  'session_token',
] as const;

const ROLE = { name: { type: 'string', in: 'path', description: 'Name of the role.' } } as const;

export const awsRootConfig = declare({
  path: 'config/root',
  synopsis: 'The credentials with which the engine calls AWS.',
  description: `Without an access key the engine uses the credentials of the server: its environment, shared files or
instance role. A write changes only the given fields, and does not call AWS.`,
  fields: {
    access_key: { type: 'string', pasted: true, description: 'Access key ID of the IAM user of the engine.' },
    secret_key: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Its secret access key. It is never returned.',
    },
    region: { type: 'string', name: true, description: "Defaults to the server's AWS_REGION, or us-east-1." },
    iam_endpoint: { type: 'string', pasted: true, description: 'URL of IAM, instead of the default.' },
    sts_endpoint: { type: 'string', pasted: true, description: 'URL of STS, instead of the default.' },
    sts_region: { type: 'string', name: true, description: 'Region of STS, if it differs.' },
    sts_fallback_endpoints: { type: 'list', description: 'URLs to try in order when STS does not respond.' },
    sts_fallback_regions: { type: 'list', description: 'The region of each fallback endpoint.' },
    max_retries: { type: 'int', description: 'Retries after a transient error, up to 10. -1 means 3.' },
    username_template: { type: 'string', description: 'Go template for the names of users and sessions.' },
    ...SCHEDULE,
    disable_automated_rotation: { type: 'bool', description: 'Suspends the period or schedule.' },
  },
  operations: {
    read: { summary: 'Show the root configuration.', access: 'token' },
    update: { summary: 'Change the root configuration.', access: 'token', status: 204 },
  },
});

export const awsLeaseConfig = declare({
  path: 'config/lease',
  synopsis: 'The TTLs of IAM users.',
  description: 'Applies to credentials of type iam_user. 0 uses the TTL of the mount.',
  fields: {
    lease: { type: 'string', description: 'Required. Default TTL of an IAM user, such as 1h.' },
    lease_max: { type: 'string', description: 'Required. Maximum TTL of an IAM user, such as 24h.' },
  },
  operations: {
    read: { summary: 'Show the TTLs of IAM users.', access: 'token' },
    update: { summary: 'Set the TTLs of IAM users.', access: 'token', status: 204 },
  },
});

export const awsRotateRoot = declare({
  path: 'config/rotate-root',
  synopsis: 'Rotates the root access key.',
  description: `Creates an access key that only the engine knows. The previous key is deleted as soon as the new one
works and a DR secondary has it. The IAM user must have no second key.`,
  operations: { update: { summary: 'Rotate the root access key.', access: 'token' } },
});

export const awsRoles = declare({
  path: 'roles',
  synopsis: 'Lists the roles.',
  description: 'Lists the names of the roles that generate credentials.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the roles.', access: 'token' } },
});

export const awsRole = declare({
  path: 'roles/{name}',
  synopsis: 'A role that generates credentials for each request.',
  description: `Policies and groups grant permissions to an IAM user or a federation token, and limit those of an
assumed role. A write changes only the given fields.`,
  fields: {
    ...ROLE,
    credential_type: {
      type: 'string',
      name: true,
      choices: AWS_CREDENTIAL_TYPES,
      description: 'Required for a new role. The kind of credentials.',
    },
    role_arns: { type: 'list', description: 'For assumed_role: the IAM roles that may be assumed.' },
    policy_arns: { type: 'list', description: 'ARNs of managed policies.' },
    policy_document: { type: 'string', description: 'An inline IAM policy, as JSON.' },
    iam_groups: {
      type: 'list',
      description: 'IAM groups that a user joins, or whose policies a token gets.',
    },
    iam_tags: { type: 'kvpairs', description: 'For iam_user: tags of the user.' },
    user_path: { type: 'string', name: true, description: 'For iam_user: path of the user, such as /apps/.' },
    permissions_boundary_arn: {
      type: 'string',
      pasted: true,
      description: 'For iam_user: the policy that limits its permissions.',
    },
    session_tags: { type: 'kvpairs', description: 'For assumed_role: tags of the session.' },
    external_id: {
      type: 'string',
      description: 'For assumed_role: the external ID that the IAM role expects.',
    },
    mfa_serial_number: {
      type: 'string',
      pasted: true,
      description: 'For session_token and assumed_role: the MFA device whose code a request must give.',
    },
    default_sts_ttl: { type: 'duration', description: 'Default TTL of STS credentials; 1 hour if unset.' },
    max_sts_ttl: { type: 'duration', description: 'Maximum TTL of STS credentials.' },
    policy: { type: 'string', deprecated: true, description: 'Use credential_type and policy_document.' },
    arn: {
      type: 'string',
      deprecated: true,
      description: 'Use credential_type, and policy_arns or role_arns.',
    },
  },
  operations: {
    read: { summary: 'Show a role.', access: 'token' },
    update: { summary: 'Create or change a role.', access: 'token', status: 204 },
    delete: { summary: 'Delete a role.', access: 'token', status: 204 },
  },
});

const GENERATE = {
  summary: 'Generate credentials.',
  access: 'token',
  onPerformanceSecondary: 'local',
} as const;

export const awsCreds = declare({
  path: 'creds/{name}',
  synopsis: 'Generates credentials.',
  description: `An IAM user is deleted when its lease ends. STS credentials cannot be renewed or revoked: they work
until they expire.`,
  fields: {
    ...ROLE,
    role_arn: {
      type: 'string',
      pasted: true,
      description: 'The IAM role to assume, if the role has several.',
    },
    role_session_name: { type: 'string', description: 'Name of the session of an assumed role.' },
    ttl: { type: 'duration', description: 'TTL of the credentials. STS needs at least 15 minutes.' },
    mfa_code: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: "Code of the role's MFA device.",
    },
  },
  operations: { read: GENERATE, update: GENERATE },
});

export const awsSts = declare({
  ...awsCreds,
  path: 'sts/{name}',
  description: `The same as creds/{name}, except that a role with the deprecated field "policy" gives a federation token
instead of an IAM user.`,
});

export const awsStaticRoles = declare({
  path: 'static-roles',
  synopsis: 'Lists the static roles.',
  description: 'Lists the names of the roles that rotate the access key of one IAM user.',
  fields: LIST_PAGE,
  operations: { list: { summary: 'List the static roles.', access: 'token' } },
});

export const awsStaticRole = declare({
  path: 'static-roles/{name}',
  synopsis: 'A role that rotates the access key of an existing IAM user.',
  description: `A new role creates an access key immediately. If the user already has two, the older one is deleted.
Deleting the role deletes the keys that it created.`,
  fields: {
    ...ROLE,
    username: { type: 'string', name: true, description: 'Required for a new role. The IAM user.' },
    rotation_period: {
      type: 'duration',
      description: 'Required for a new role. Time between two rotations, at least 1 minute.',
    },
    assume_role_arn: {
      type: 'string',
      pasted: true,
      description: 'For a user in another account: the IAM role that manages it.',
    },
    assume_role_session_name: { type: 'string', name: true, description: 'Session name for that IAM role.' },
    external_id: { type: 'string', description: 'The external ID that the IAM role expects.' },
    access_key: {
      type: 'string',
      pasted: true,
      description: 'An existing access key to keep until the next rotation, without a call to AWS.',
    },
    secret_key: { type: 'string', pasted: true, sensitive: true, description: 'The secret of access_key.' },
    id: { type: 'string', pasted: true, description: 'With access_key: the unique ID of the IAM user.' },
  },
  operations: {
    read: { summary: 'Show a static role.', access: 'token' },
    update: { summary: 'Create or change a static role.', access: 'token' },
    delete: { summary: 'Delete a static role.', access: 'token', status: 204 },
  },
});

export const awsStaticCreds = declare({
  path: 'static-creds/{name}',
  synopsis: 'The access key of a static role.',
  description: 'Shows the current access key, and the time of its rotation.',
  fields: ROLE,
  operations: { read: { summary: 'Show the access key of a static role.', access: 'token' } },
});

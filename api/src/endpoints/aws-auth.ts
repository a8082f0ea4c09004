/** Logging in as an IAM principal or an EC2 instance. */
import { declare, type Endpoint } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const backend = 'aws-auth';
const { num_uses: _uses, bound_cidrs: _cidrs, ...OLD_FIELDS } = OLD_TOKEN_FIELDS;

/** Returns `endpoint` and a copy at the path that it had before Vault 1.7. */
function withOldName<const E extends Endpoint>(endpoint: E): readonly [E, E] {
  const path = endpoint.path.replace('accesslist', 'whitelist').replace('denylist', 'blacklist');
  return [endpoint, { ...endpoint, path }];
}

function listing<const Path extends string>(path: Path, what: string) {
  return declare({
    backend,
    path,
    synopsis: `Lists the ${what}.`,
    description: `Lists the ${what}.`,
    fields: { ...LIST_PAGE },
    operations: { list: { summary: `List the ${what}.`, access: 'token' } },
  });
}

function readWriteDelete(what: string) {
  return {
    read: { summary: `Show ${what}.`, access: 'token' },
    update: { summary: `Set ${what}.`, access: 'token', status: 204 },
    delete: { summary: `Delete ${what}.`, access: 'token', status: 204 },
  } as const;
}

export const awsAuthClient = declare({
  backend,
  path: 'config/client',
  synopsis: 'Configures the access to AWS.',
  description: `Sets the credentials and endpoints for calls to AWS, and what a signed login request must contain.

Without an access key the server uses its own AWS credentials. A write changes only the fields that it gives.`,
  fields: {
    access_key: {
      type: 'string',
      pasted: true,
      description: "Access key ID for calls to IAM and EC2. Empty uses the server's own credentials.",
    },
    secret_key: { type: 'string', pasted: true, sensitive: true, description: 'Its secret access key.' },
    iam_server_id_header_value: {
      type: 'string',
      description:
        'Required value of the signed header X-Vault-AWS-IAM-Server-ID. It prevents the replay of a request that was signed for another server.',
    },
    sts_endpoint: { type: 'string', name: true, description: 'URL of STS, which verifies IAM logins.' },
    sts_region: { type: 'string', name: true, description: 'Region of that endpoint.' },
    use_sts_region_from_client: {
      type: 'bool',
      description: "Sends each IAM login to AWS's STS endpoint for the region of its signature.",
    },
    allowed_sts_header_values: {
      type: 'list',
      compared: 'caseless',
      description: 'Additional headers that a signed login request may have.',
    },
    endpoint: { type: 'string', name: true, description: "URL of EC2, in place of AWS's." },
    iam_endpoint: { type: 'string', name: true, description: "URL of IAM, in place of AWS's." },
    max_retries: { type: 'int', description: 'Retries of a failed call to AWS. -1 uses the default.' },
  },
  operations: readWriteDelete('the client configuration'),
});

export const awsAuthRotateRoot = declare({
  backend,
  path: 'config/rotate-root',
  synopsis: 'Rotates the access key of the mount.',
  description: 'Creates a new access key for the IAM user of config/client, and deletes the old one.',
  fields: {},
  operations: { update: { summary: 'Rotate the access key.', access: 'token' } },
});

export const awsAuthIdentity = declare({
  backend,
  path: 'config/identity',
  synopsis: 'Configures the entity aliases and metadata of logins.',
  description: 'Sets what names the entity alias of a login, and which metadata its token gets.',
  fields: {
    iam_alias: {
      type: 'string',
      choices: ['role_id', 'unique_id', 'full_arn', 'canonical_arn'],
      description: 'What names the alias of an IAM login.',
    },
    iam_metadata: {
      type: 'list',
      compared: 'caseless',
      description:
        '"default", or some of account_id, auth_type, canonical_arn, client_arn, client_user_id, inferred_aws_region, inferred_entity_id and inferred_entity_type.',
    },
    ec2_alias: {
      type: 'string',
      choices: ['role_id', 'instance_id', 'image_id'],
      description: 'What names the alias of an EC2 login.',
    },
    ec2_metadata: {
      type: 'list',
      compared: 'caseless',
      description: '"default", or some of account_id, auth_type, ami_id, instance_id and region.',
    },
  },
  operations: {
    read: { summary: 'Show the identity configuration.', access: 'token' },
    update: { summary: 'Set the identity configuration.', access: 'token', status: 204 },
  },
});

export const awsAuthCertificates = listing('config/certificates', 'registered certificates');

export const awsAuthCertificate = declare({
  backend,
  path: 'config/certificate/{cert_name}',
  synopsis: 'Registers a certificate that verifies instance identity documents.',
  description: "Register AWS's certificate for a region whose key is not built in.",
  fields: {
    cert_name: { type: 'string', in: 'path', identifier: true, description: 'Name of the certificate.' },
    aws_public_cert: {
      type: 'string',
      public: true,
      description: 'Required. The certificate: PEM, or PEM in base64.',
    },
    type: {
      type: 'string',
      choices: ['pkcs7', 'identity'],
      description: 'What it verifies: "pkcs7" (the default), or "identity" with its separate signature.',
    },
  },
  operations: readWriteDelete('a certificate'),
});

export const awsAuthStsRoles = listing('config/sts', 'accounts with an STS role');

export const awsAuthStsRole = declare({
  backend,
  path: 'config/sts/{account_id}',
  synopsis: 'Sets the IAM role for lookups in another AWS account.',
  description: 'The server assumes an STS role to look up the principals and instances of another account.',
  fields: {
    account_id: { type: 'string', in: 'path', identifier: true, description: 'ID of the AWS account.' },
    sts_role: {
      type: 'string',
      name: true,
      description: 'Required for a new account. ARN of an IAM role in that account.',
    },
    external_id: { type: 'string', description: 'External ID that the trust policy of the role requires.' },
  },
  operations: readWriteDelete('the STS role of an account'),
});

export const awsAuthRoles = [listing('role', 'roles'), listing('roles', 'roles')] as const;

const ROLE_NAME = {
  type: 'string',
  in: 'path',
  identifier: true,
  compared: 'caseless',
  description: 'Name of the role; names are lowercased.',
} as const;

const REAUTHENTICATION = {
  allow_instance_migration: {
    type: 'bool',
    description: 'EC2: an instance that was stopped and started may log in with a new nonce.',
  },
  disallow_reauthentication: { type: 'bool', description: 'EC2: each instance may log in only once.' },
} as const;

export const awsAuthRole = declare({
  backend,
  path: 'role/{role}',
  synopsis: 'Creates, shows, changes and deletes a role.',
  description: `A role defines which IAM principals or EC2 instances may log in, and the tokens they get.

A login must match one value of each bound field that is set. The fields of instances need the auth type ec2, or an
inferred entity type.`,
  fields: {
    role: ROLE_NAME,
    auth_type: {
      type: 'string',
      choices: ['iam', 'ec2'],
      description: 'How clients log in: "iam" (the default) or "ec2". It cannot be changed later.',
    },
    bound_iam_principal_arn: {
      type: 'list',
      description: 'IAM: ARNs of users and roles. A "*" at the end is a wildcard.',
    },
    resolve_aws_unique_ids: {
      type: 'bool',
      description:
        'IAM: binds to the unique IDs of the principals, so that a recreated one cannot log in. True by default.',
    },
    inferred_entity_type: {
      type: 'string',
      choices: ['ec2_instance'],
      description: 'IAM: "ec2_instance" requires the session name to be the ID of a running instance.',
    },
    inferred_aws_region: { type: 'string', name: true, description: 'IAM: the region of that instance.' },
    bound_account_id: { type: 'list', description: 'Accounts of the instance.' },
    bound_region: { type: 'list', description: 'EC2: regions of the instance.' },
    bound_ami_id: { type: 'list', description: 'AMIs of the instance.' },
    bound_vpc_id: { type: 'list', description: 'VPCs of the instance.' },
    bound_subnet_id: { type: 'list', description: 'Subnets of the instance.' },
    bound_ec2_instance_id: { type: 'list', description: 'IDs of the instance.' },
    bound_iam_instance_profile_arn: {
      type: 'list',
      description: 'ARNs of its instance profile. A "*" at the end is a wildcard.',
    },
    bound_iam_role_arn: {
      type: 'list',
      description: 'ARNs of the IAM role in its instance profile. A "*" at the end is a wildcard.',
    },
    role_tag: { type: 'string', description: 'EC2: key of the instance tag that must hold a role tag.' },
    ...REAUTHENTICATION,
    ...TOKEN_FIELDS,
    ...OLD_FIELDS,
  },
  operations: readWriteDelete('a role'),
});

export const awsAuthRoleTag = declare({
  backend,
  path: 'role/{role}/tag',
  synopsis: 'Generates a role tag.',
  description:
    'Returns a signed value for an instance tag. It gives the instance a part of what the role allows.',
  fields: {
    role: ROLE_NAME,
    policies: {
      type: 'list',
      description:
        'Some of the policies of the role. All of them when absent, and only "default" when empty.',
    },
    max_ttl: { type: 'duration', description: 'Maximum TTL of a token.' },
    instance_id: { type: 'string', name: true, description: 'The only instance that may use the tag.' },
    ...REAUTHENTICATION,
  },
  operations: {
    update: { summary: 'Generate a role tag.', access: 'token', onPerformanceSecondary: 'serve' },
  },
});

export const awsAuthLogin = declare({
  backend,
  path: 'login',
  synopsis: 'Logs an IAM principal or an EC2 instance in.',
  description:
    'Takes a signed sts:GetCallerIdentity request, or an instance identity document with its signature.',
  fields: {
    role: {
      type: 'string',
      name: true,
      description: 'Name of the role. The default is the name of the IAM principal, or the AMI ID.',
    },
    iam_http_request_method: {
      type: 'string',
      description: 'Required for IAM. POST, or GET for a presigned URL.',
    },
    iam_request_url: {
      type: 'string',
      sensitive: true,
      description: 'Required for IAM. The signed URL, in base64.',
    },
    iam_request_body: {
      type: 'string',
      description: 'Required for IAM with POST. The signed body, in base64.',
    },
    iam_request_headers: {
      type: 'any',
      sensitive: true,
      description: 'Required for IAM with POST. The headers, as a JSON object or its text in base64.',
    },
    pkcs7: {
      type: 'string',
      sensitive: true,
      description:
        'Required for EC2, unless identity and signature are given. The pkcs7 or rsa2048 document.',
    },
    identity: { type: 'string', description: 'EC2: the instance identity document, in base64.' },
    signature: { type: 'string', sensitive: true, description: 'EC2: its signature, in base64.' },
    nonce: {
      type: 'string',
      sensitive: true,
      description:
        'EC2: the secret that later logins must repeat. Generated when absent; empty forbids them.',
    },
  },
  operations: { update: { summary: 'Log in.', access: 'login' } },
});

export const awsAuthAccessList = withOldName(listing('identity-accesslist', 'instances that have logged in'));

export const awsAuthAccessEntry = withOldName({
  backend,
  path: 'identity-accesslist/{instance_id}',
  synopsis: 'Shows and deletes the access list entry of an instance.',
  description:
    'The first EC2 login of an instance records its nonce here. After a delete, the next login counts as the first.',
  fields: {
    instance_id: { type: 'string', in: 'path', identifier: true, description: 'ID of the instance.' },
  },
  operations: {
    read: { summary: 'Show an entry.', access: 'token' },
    delete: { summary: 'Delete an entry.', access: 'token', status: 204, onPerformanceSecondary: 'local' },
  },
});

export const awsAuthDenyList = withOldName(listing('roletag-denylist', 'denied role tags'));

export const awsAuthDeniedTag = withOldName({
  backend,
  path: 'roletag-denylist/{role_tag...}',
  synopsis: 'Denies a role tag.',
  description: 'No instance can log in with a denied role tag. Existing tokens stay valid.',
  fields: { role_tag: { type: 'string', in: 'path', description: 'The tag value, as it is or in base64.' } },
  operations: readWriteDelete('the deny list entry of a role tag'),
});

const SAFETY_BUFFER = {
  type: 'duration',
  description: 'How long an entry is kept after it has expired.',
} as const;

function tidySettings(list: string, what: string) {
  return withOldName({
    backend,
    path: `config/tidy/${list}`,
    synopsis: `Configures the periodic tidy of the ${what}.`,
    description: `Expired entries of the ${what} are removed every hour.`,
    fields: {
      safety_buffer: SAFETY_BUFFER,
      disable_periodic_tidy: { type: 'bool', description: 'Whether expired entries are kept.' },
    },
    operations: readWriteDelete('the tidy settings'),
  });
}

function tidy(list: string, what: string, onPerformanceSecondary: 'local' | 'forward') {
  return withOldName({
    backend,
    path: `tidy/${list}`,
    synopsis: `Tidies the ${what}.`,
    description: `Removes the expired entries of the ${what}.`,
    fields: { safety_buffer: { ...SAFETY_BUFFER, default: '72h' } },
    operations: { update: { summary: `Tidy the ${what}.`, access: 'token', onPerformanceSecondary } },
  });
}

export const awsAuthAccessListSettings = tidySettings('identity-accesslist', 'identity access list');
export const awsAuthDenyListSettings = tidySettings('roletag-denylist', 'role tag deny list');
export const awsAuthTidyAccessList = tidy('identity-accesslist', 'identity access list', 'local');
export const awsAuthTidyDenyList = tidy('roletag-denylist', 'role tag deny list', 'forward');

/** Parses the settings of `seal "awskms"`. */
import type { AwsKeys } from '@holdfast/core/base/aws';
import type { SealValues } from '../../config/seal-values.ts';
import type { SealType } from '../seal-types.ts';

export type AwsRole = {
  readonly arn: string;
  readonly sessionName: string;
  readonly webIdentityTokenFile: string | undefined;
};

export type AwsConfig = {
  /** A key ID, an alias, or the ARN of either. */
  readonly key: string;
  readonly region: string | undefined;
  readonly endpoint: string | undefined;
  /** Undefined leaves it to the SDK's chain. */
  readonly keys: AwsKeys | undefined;
  readonly sharedFile: string | undefined;
  readonly profile: string | undefined;
  readonly role: AwsRole | undefined;
};

const SETTINGS = {
  kms_key_id: { variables: ['VAULT_AWSKMS_SEAL_KEY_ID', 'AWSKMS_WRAPPER_KEY_ID'] },
  region: { variables: ['AWS_REGION', 'AWS_DEFAULT_REGION'] },
  endpoint: { variables: ['AWS_KMS_ENDPOINT', 'AWSKMS_ENDPOINT'] },
  access_key: { variables: ['AWS_ACCESS_KEY_ID'] },
  secret_key: { variables: ['AWS_SECRET_ACCESS_KEY'] },
  session_token: { variables: ['AWS_SESSION_TOKEN'] },
  shared_creds_filename: { variables: [] },
  shared_creds_profile: { variables: [] },
  role_arn: { variables: [] },
  role_session_name: { variables: [] },
  web_identity_token_file: { variables: [] },
} as const;

type Name = keyof typeof SETTINGS;

export const AWSKMS: SealType<Name> = {
  settings: SETTINGS,
  isMetered: true,
  read(values) {
    const key = values.required('kms_key_id');
    const config: AwsConfig = {
      key,
      // KMS knows a key only in its own region.
      region: regionOfArn(key) ?? values.text('region'),
      endpoint: values.url('endpoint'),
      keys: readKeys(values),
      sharedFile: values.text('shared_creds_filename'),
      profile: values.text('shared_creds_profile'),
      role: readRole(values),
    };
    if (!/^[a-z0-9-]*$/i.test(config.region ?? ''))
      values.problem('region', 'must be a region such as "us-east-1"');
    return {
      facts: { 'AWS KMS Region': config.region, 'AWS KMS KeyID': key, 'AWS KMS Endpoint': config.endpoint },
      open: async () => new (await import('./client.ts')).AwsKmsClient(config),
    };
  },
};

export function regionOfArn(text: string): string | undefined {
  return /^arn:[\w-]+:kms:([a-z0-9-]+):/.exec(text)?.[1];
}

function readKeys(values: SealValues<Name>): AwsKeys | undefined {
  if ((values.text('access_key') ?? values.text('secret_key')) === undefined) return undefined;
  const accessKeyId = values.required('access_key');
  const sessionToken = values.text('session_token');
  const { AWS_ACCESS_KEY_ID: otherId, AWS_SESSION_TOKEN: otherToken } = values.environment;
  // The environment's session token belongs to the environment's access key.
  const isOfOtherKey =
    sessionToken === otherToken?.trim() && (otherId?.trim() || accessKeyId) !== accessKeyId;
  return {
    accessKeyId,
    secretAccessKey: values.required('secret_key'),
    ...(sessionToken !== undefined && !isOfOtherKey && { sessionToken }),
  };
}

/** With neither setting, the SDK's chain reads the same variables. */
function readRole(values: SealValues<Name>): AwsRole | undefined {
  const { AWS_ROLE_ARN, AWS_ROLE_SESSION_NAME, AWS_WEB_IDENTITY_TOKEN_FILE } = values.environment;
  const tokenFile = values.text('web_identity_token_file');
  if ((values.text('role_arn') ?? tokenFile) === undefined) return undefined;
  return {
    arn: values.text('role_arn') ?? (AWS_ROLE_ARN || values.required('role_arn')),
    sessionName: values.text('role_session_name') ?? (AWS_ROLE_SESSION_NAME || 'holdfast-seal'),
    webIdentityTokenFile: tokenFile ?? (AWS_WEB_IDENTITY_TOKEN_FILE || undefined),
  };
}

/** The AWS credentials of a seal, from the SDK's providers. */
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
import { getDefaultRoleAssumer } from '@aws-sdk/nested-clients/sts';
import { METADATA_RETRIES_MAX, shortCalls } from '../../backup/s3/transport.ts';
import type { AwsConfig, AwsKeys } from './settings.ts';

/**
 * Returns the credential provider: configured keys or the SDK's chain, with an assumed role if one is set. The client that uses
 * it caches the credentials until shortly before they expire.
 */
export function awsCredentials(
  { keys, sharedFile, profile, role }: AwsConfig,
  region: string,
): () => Promise<AwsKeys> {
  const clientConfig = { region, ...shortCalls() };
  if (role?.webIdentityTokenFile !== undefined) {
    const { arn: roleArn, sessionName: roleSessionName, webIdentityTokenFile } = role;
    const provider = fromTokenFile({ roleArn, roleSessionName, webIdentityTokenFile, clientConfig });
    return () => provider();
  }
  const chain = defaultProvider({
    ignoreCache: true,
    maxRetries: METADATA_RETRIES_MAX,
    clientConfig,
    ...(sharedFile !== undefined && { filepath: sharedFile }),
    ...(profile !== undefined && { profile }),
  });
  // Call the chain without arguments, or it would use the endpoint of KMS for STS. Copy the configured keys, because the SDK
  // modifies them.
  const source = async () => (keys === undefined ? chain() : { ...keys });
  if (role === undefined) return source;
  return async () =>
    getDefaultRoleAssumer(clientConfig)(await source(), {
      RoleArn: role.arn,
      RoleSessionName: role.sessionName,
    });
}

/** Creates the AWS SDK's client from the settings of a backup, and describes its errors for the operator. */
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { partitionOfRegion } from '@holdfast/api/aws-partitions';
import { messageOf } from '@holdfast/api/values';
import { type Settings, usesPathStyle } from '@holdfast/core/backup/settings';
import { Fault } from '@holdfast/core/base/refusal';
import { ownCredentials, serverCredentials, uncached } from '../../outside/aws/credentials.ts';
import { isInTheClear } from '../../outside/aws/on-demand.ts';
import { sdkTransport } from '../../outside/aws/transport.ts';

/** Attempts for each request. With the SDK's backoff they cover about 6 s of connection failures, or 45 s of SlowDown responses. */
const ATTEMPTS_MAX = 9;
const REASON_CHARACTERS_MAX = 300;

/** Creates the client. Throws Fault when the server's own credentials would cross the network in the clear. */
export function s3Client(settings: Settings, overrides: S3ClientConfig = {}): S3Client {
  const {
    aws_access_key_id: accessKeyId,
    aws_secret_access_key: secretAccessKey,
    aws_session_token,
  } = settings;
  const endpoint = endpointOf(settings);
  const hasKeys = accessKeyId !== '';
  if (!hasKeys && isInTheClear(endpoint)) {
    throw new Fault(
      "the server's own AWS credentials are not used over plain http: give keys, use https, or set AWS_ENDPOINT_URL_S3 on the server in place of aws_s3_endpoint",
    );
  }
  const client = new S3Client({
    region: settings.aws_s3_region,
    credentials: hasKeys
      ? { accessKeyId, secretAccessKey, ...(aws_session_token && { sessionToken: aws_session_token }) }
      : uncached(serverCredentials),
    // An endpoint from the server's environment is used only with the server's own credentials.
    ignoreConfiguredEndpointUrls: hasKeys,
    forcePathStyle: usesPathStyle(settings),
    requestHandler: sdkTransport(settings.aws_s3_ca_certificate),
    // The mode "auto" would ask the instance metadata service, also for a backup with keys.
    defaultsMode: 'standard',
    ...(!process.env['AWS_MAX_ATTEMPTS'] && { maxAttempts: ATTEMPTS_MAX }),
    expectContinueHeader: false,
    // Files are read in ranges, for which S3 has no checksum. A backup file contains its own checksum.
    responseChecksumValidation: 'WHEN_REQUIRED',
    ...(endpoint && {
      endpoint: endpoint.origin,
      useFipsEndpoint: false,
      useDualstackEndpoint: false,
      // Some S3-compatible stores refuse the SDK's CRC32 header. They get Content-MD5.
      requestChecksumCalculation: 'WHEN_REQUIRED',
    }),
    ...overrides,
  });
  if (!hasKeys)
    client.middlewareStack.add((next) => (call) => ownCredentials.renewing(() => next(call)), {
      step: 'initialize',
    });
  return client;
}

/** The server-side encryption parameters of an upload. */
export function encryptionOf(settings: Settings) {
  if (settings.aws_s3_server_side_encryption) return { ServerSideEncryption: 'AES256' } as const;
  if (!settings.aws_s3_enable_kms) return {};
  return { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: settings.aws_s3_kms_key || undefined } as const;
}

/** The HTTP status of the response behind `error`. Undefined if there was no response. */
export function statusOf(error: unknown): number | undefined {
  // The SDK adds this to whatever it throws.
  return (error as { readonly $metadata?: { readonly httpStatusCode?: number } } | undefined)?.$metadata
    ?.httpStatusCode;
}

/** Describes an error with S3's own message, but without the body of a response that is not from S3. */
export function reasonOf(error: unknown): string {
  const status = statusOf(error);
  if (status === undefined || !(error instanceof Error)) return messageOf(error);
  if (!('Code' in error)) return `the endpoint returned status ${status} with a response that is not from S3`;
  return `S3 answers ${`${error.Code}: ${error.message}`.slice(0, REASON_CHARACTERS_MAX)}`;
}

/** The configured endpoint. Undefined lets the SDK choose. */
export function endpointOf({
  aws_s3_endpoint,
  aws_s3_region,
  aws_s3_disable_tls,
}: Settings): URL | undefined {
  if (aws_s3_endpoint === '' && !aws_s3_disable_tls) return undefined;
  const endpoint = aws_s3_endpoint || `s3.${aws_s3_region}.${partitionOfRegion(aws_s3_region).domain}`;
  return new URL(
    endpoint.includes('://') ? endpoint : `${aws_s3_disable_tls ? 'http' : 'https'}://${endpoint}`,
  );
}

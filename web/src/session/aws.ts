/** Signs an IAM login in the browser. */
import type { Endpoint } from '@holdfast/api';
import { DEFAULT_STS_REGION, type Digests, signedLogin } from '@holdfast/api/aws-login';
import { awsAuthLogin } from '@holdfast/api/endpoints/aws-auth';

type Values = Readonly<Record<string, string>>;

const bytesOf = (value: Uint8Array | string) =>
  typeof value === 'string' ? new TextEncoder().encode(value) : new Uint8Array(value);

const DIGESTS: Digests = {
  sha256: async (text) => new Uint8Array(await crypto.subtle.digest('SHA-256', bytesOf(text))),
  async hmac(secret, text) {
    const key = await crypto.subtle.importKey(
      'raw',
      bytesOf(secret),
      { name: 'HMAC', hash: 'SHA-256' },
      false,
      ['sign'],
    );
    return new Uint8Array(await crypto.subtle.sign('HMAC', key, bytesOf(text)));
  },
};

/** Signs an AWS login, turning the fields of the login form into those of the API. */
export async function signAwsLogin(typed: Values): Promise<readonly [Endpoint, Values]> {
  if (crypto.subtle === undefined) throw new Error('Browsers sign only on pages that are served over HTTPS.');
  const login = {
    accessKeyId: typed['aws_access_key_id'] ?? '',
    secretAccessKey: typed['aws_secret_access_key'] ?? '',
    sessionToken: typed['aws_session_token'] ?? '',
    serverId: typed['server_id'] ?? '',
    region: typed['sts_region'] || DEFAULT_STS_REGION,
    time: Date.now(),
  };
  return [awsAuthLogin, { ...(await signedLogin(login, DIGESTS)), role: typed['role'] ?? '' }];
}

/** The client's side of an IAM login: sts:GetCallerIdentity with Signature Version 4. The command line and the Web UI share it. */
import { partitionOfRegion } from './aws-partitions.ts';

declare function btoa(ascii: string): string;

export type AwsLogin = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Empty for a long-term key. */
  readonly sessionToken: string;
  readonly region: string;
  /** Empty sends no X-Vault-AWS-IAM-Server-ID. */
  readonly serverId: string;
  /** ms since 1970. */
  readonly time: number;
};

/** Hash functions that the platform supplies. Strings are encoded as UTF-8. */
export type Digests = {
  sha256(text: string): Promise<Uint8Array>;
  hmac(key: Uint8Array | string, text: string): Promise<Uint8Array>;
};

export const DEFAULT_STS_REGION = 'us-east-1';

const BODY = 'Action=GetCallerIdentity&Version=2011-06-15';

/**
 * Returns the request fields for auth/aws/login. They hold a signature, and not the secret key. Throws Error for a value that no
 * header can hold.
 */
export async function signedLogin(
  login: AwsLogin,
  digests: Digests,
): Promise<Readonly<Record<string, string>>> {
  const { accessKeyId, sessionToken, region, serverId } = login;
  if (!/^[a-z\d-]+$/.test(region)) throw new Error('the region must be a name like eu-central-1');
  if (!/^[ -~]*$/.test(accessKeyId + sessionToken + serverId))
    throw new Error('the access key ID, the session token and the server ID must be ASCII');
  const host =
    region === DEFAULT_STS_REGION ? 'sts.amazonaws.com' : `sts.${region}.${partitionOfRegion(region).domain}`;
  const stamp = new Date(login.time).toISOString().replace(/[-:]|\.\d+/g, '');
  // Sorted by name, as the signature requires.
  const headers: Readonly<Record<string, string>> = {
    'content-type': 'application/x-www-form-urlencoded; charset=utf-8',
    host,
    'x-amz-date': stamp,
    ...(sessionToken !== '' && { 'x-amz-security-token': sessionToken }),
    ...(serverId !== '' && { 'x-vault-aws-iam-server-id': serverId }),
  };
  const names = Object.keys(headers).join(';');
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value.trim().replace(/ +/g, ' ')}`);
  const hashOf = async (text: string) => (await digests.sha256(text)).toHex();
  const request = ['POST', '/', '', ...lines, '', names, await hashOf(BODY)].join('\n');
  const scope = [stamp.slice(0, 8), region, 'sts', 'aws4_request'];
  let key: Uint8Array | string = `AWS4${login.secretAccessKey}`;
  for (const part of scope) key = await digests.hmac(key, part);
  const signed = ['AWS4-HMAC-SHA256', stamp, scope.join('/'), await hashOf(request)].join('\n');
  const signature = (await digests.hmac(key, signed)).toHex();
  const authorization = `AWS4-HMAC-SHA256 Credential=${accessKeyId}/${scope.join('/')}, SignedHeaders=${names}, Signature=${signature}`;
  return {
    iam_http_request_method: 'POST',
    iam_request_url: btoa(`https://${host}/`),
    iam_request_body: btoa(BODY),
    iam_request_headers: btoa(JSON.stringify({ ...headers, authorization })),
  };
}

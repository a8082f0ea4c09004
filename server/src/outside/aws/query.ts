/** The wire format of AWS's Query APIs: a signed form, answered in XML. Signature and XML are the SDK's. */
import { parseXML } from '@aws-sdk/xml-builder';
import { undefinedOnError } from '@holdfast/api/values';
import type { AwsKeys, AwsParameters, AwsService, AwsValue } from '@holdfast/core/base/aws';
import type { Bytes } from '@holdfast/core/base/bytes';
import { Hash } from '@smithy/core/serde';
import { SignatureV4 } from '@smithy/signature-v4';

export type Signing = { readonly service: AwsService; readonly region: string; readonly keys: AwsKeys };

const VERSIONS: Readonly<Record<AwsService, string>> = {
  iam: '2010-05-08',
  sts: '2011-06-15',
  ec2: '2016-11-15',
};

/** Encodes an action and its parameters as a form body. Lists and objects are flattened to dotted names. */
export function formOf(service: AwsService, action: string, parameters: AwsParameters): string {
  const form = new URLSearchParams({ Action: action, Version: VERSIONS[service] });
  const item = service === 'ec2' ? '' : '.member';
  const add = (name: string, value: AwsValue | undefined): void => {
    if (value === undefined) return;
    if (typeof value !== 'object') form.append(name, String(value));
    else if (Array.isArray(value))
      for (const [at, one] of value.entries()) add(`${name}${item}.${at + 1}`, one);
    else for (const [field, one] of Object.entries(value)) add(`${name}.${field}`, one);
  };
  for (const [name, value] of Object.entries(parameters)) add(name, value);
  return form.toString();
}

/** The headers of a POST of `form` to `url`. */
export async function signedHeaders(
  { service, region, keys }: Signing,
  url: URL,
  form: string,
): Promise<Readonly<Record<string, string>>> {
  const sha256 = Hash.bind(null, 'sha256');
  const { headers } = await new SignatureV4({ service, region, credentials: keys, sha256 }).sign({
    ...{ method: 'POST', protocol: url.protocol, hostname: url.hostname, path: url.pathname, body: form },
    headers: { host: url.host, 'content-type': 'application/x-www-form-urlencoded' },
  });
  return headers;
}

/** Parses an XML body. Undefined for anything else. */
export function xmlOf(body: Bytes): unknown {
  return undefinedOnError(() => parseXML(new TextDecoder().decode(body)));
}

/** Resolves the endpoint of an AWS service in a region. */

import { partitionOfRegion } from '@holdfast/api/aws-partitions';
import { type AwsCall, AwsFailure, isAwsEndpoint, isAwsRegion } from '@holdfast/core/base/aws';

/** The URL of a call, and the region of its signature. */
export function destinationOf({
  service,
  region,
  endpoint,
}: Pick<AwsCall, 'service' | 'region' | 'endpoint'>): {
  readonly url: URL;
  readonly region: string;
} {
  if (!isAwsRegion(region)) throw new AwsFailure('refused', 'the region is not the name of an AWS region');
  if (endpoint !== '') {
    const url = endpointUrl(endpoint);
    if (url === undefined) throw new AwsFailure('refused', 'the endpoint is not a URL like https://host');
    return { url, region };
  }
  const { domain, iam, iamRegion } = partitionOfRegion(region);
  if (service === 'iam')
    return { url: new URL(`https://${iam ?? `iam.${iamRegion}`}.${domain}`), region: iamRegion };
  if (service === 'sts' && region === 'aws-global')
    return { url: new URL(`https://sts.${domain}`), region: iamRegion };
  return { url: new URL(`https://${service}.${region}.${domain}`), region };
}

/** Parses an endpoint. Undefined if it is empty or malformed. */
export function endpointUrl(endpoint: string): URL | undefined {
  if (!isAwsEndpoint(endpoint)) return undefined;
  return URL.parse(/^https?:\/\//i.test(endpoint) ? endpoint : `https://${endpoint}`) ?? undefined;
}

/** Where AWS serves a service for a region. */
import { type AwsCall, AwsFailure, isAwsEndpoint, isAwsRegion } from '@holdfast/core/base/aws';

/** `iam` is the host of the one IAM endpoint below `domain`, and `iamRegion` the region that it is signed for. */
type Partition = { readonly domain: string; readonly iam?: string; readonly iamRegion: string };

const COMMERCIAL: Partition = { domain: 'amazonaws.com', iam: 'iam', iamRegion: 'us-east-1' };

/** By the prefix of their regions. */
const PARTITIONS: readonly (readonly [string, Partition])[] = [
  ['cn-', { domain: 'amazonaws.com.cn', iamRegion: 'cn-north-1' }],
  ['us-gov-', { domain: 'amazonaws.com', iam: 'iam.us-gov', iamRegion: 'us-gov-west-1' }],
  ['eusc-', { domain: 'amazonaws.eu', iamRegion: 'eusc-de-east-1' }],
  ['us-iso-', { domain: 'c2s.ic.gov', iamRegion: 'us-iso-east-1' }],
  ['us-isob-', { domain: 'sc2s.sgov.gov', iamRegion: 'us-isob-east-1' }],
  ['us-isof-', { domain: 'csp.hci.ic.gov', iamRegion: 'us-isof-south-1' }],
  ['eu-isoe-', { domain: 'cloud.adc-e.uk', iamRegion: 'eu-isoe-west-1' }],
];

/** The URL of a call, and the region of its signature. */
export function destinationOf({
  service,
  region,
  endpoint,
}: Pick<AwsCall, 'service' | 'region' | 'endpoint'>): {
  readonly url: URL;
  readonly region: string;
} {
  if (!isAwsRegion(region)) throw new AwsFailure('unreached', 'the region is not the name of an AWS region');
  if (endpoint !== '') {
    const url = endpointUrl(endpoint);
    if (url === undefined) throw new AwsFailure('unreached', 'the endpoint is not a URL like https://host');
    return { url, region };
  }
  const { domain, iam, iamRegion } =
    PARTITIONS.find(([prefix]) => region.startsWith(prefix))?.[1] ?? COMMERCIAL;
  if (service === 'iam')
    return { url: new URL(`https://${iam ?? `iam.${iamRegion}`}.${domain}`), region: iamRegion };
  if (service === 'sts' && region === 'aws-global')
    return { url: new URL(`https://sts.${domain}`), region: iamRegion };
  return { url: new URL(`https://${service}.${region}.${domain}`), region };
}

/** Undefined for an empty or a malformed one. */
export function endpointUrl(endpoint: string): URL | undefined {
  if (!isAwsEndpoint(endpoint)) return undefined;
  return URL.parse(/^https?:\/\//i.test(endpoint) ? endpoint : `https://${endpoint}`) ?? undefined;
}

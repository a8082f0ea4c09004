/**
 * `provider=aws`: the running EC2 instances with a tag. Credentials, signature, retries and XML are the SDK's. Its client for
 * EC2 is not used: it is larger than this whole server, and one call is needed.
 */

import { partitionOfRegion } from '@holdfast/api/aws-partitions';
import { messageOf, parseBool } from '@holdfast/api/values';
import { AwsFailure } from '@holdfast/core/base/aws';
import type { Signal } from '@holdfast/core/base/env';
import { fieldOf, itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { ownCredentials, serverCredentials } from '../../outside/aws/credentials.ts';
import { formOf, type Signing, signedHeaders, xmlOf } from '../../outside/aws/query.ts';
import { awsRetries, kindOf } from '../../outside/aws/retries.ts';
import { callConfigured, quoted } from '../../outside/configured.ts';
import { isTransientNetworkError } from '../../outside/dial.ts';
import type { Variables } from '../../outside/proxy.ts';
import type { Query } from './auto-join.ts';
import { regionOfMachine } from './aws-region.ts';
import { allPages, PAGE_BYTES_MAX } from './pages.ts';

const INSTANCES_PER_PAGE = 200;

export async function discoverEc2(
  query: Query<'aws'>,
  environment: Variables,
  signal: Signal,
): Promise<readonly string[]> {
  const region = query.region || (await regionOfMachine(environment, signal));
  const url = endpointOf(query, region, environment);
  const {
    access_key_id: accessKeyId,
    secret_access_key: secretAccessKey,
    session_token: sessionToken,
  } = query;
  const keys =
    accessKeyId === ''
      ? await orAborted(serverCredentials('access_key_id'), signal)
      : { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  const signing = { service: 'ec2', region, keys } as const;
  return allPages(async (position) => {
    const response = await describeInstances(signing, url, pageForm(query, position), signal);
    const instances = itemsAt(response, 'reservationSet', 'item').flatMap((reservation) =>
      itemsAt(reservation, 'instancesSet', 'item'),
    );
    return {
      values: instances.flatMap((instance) => addressesOf(instance, query.addr_type)),
      next: textAt(response, 'nextToken'),
    };
  });
}

/** The EC2 host of a region, by the endpoint rules of the SDKs, in which the ordinary hosts of GovCloud are its FIPS hosts. */
export function ec2Host(region: string, environment: Variables): string {
  const { name, domain, dualStack } = partitionOfRegion(region);
  const isDualStack = parseBool(environment['AWS_USE_DUALSTACK_ENDPOINT'] ?? '');
  const isFips =
    parseBool(environment['AWS_USE_FIPS_ENDPOINT'] ?? '') && (isDualStack || name !== 'aws-us-gov');
  return `${isFips ? 'ec2-fips' : 'ec2'}.${region}.${isDualStack ? dualStack : domain}`;
}

function endpointOf(query: Query<'aws'>, region: string, environment: Variables): URL {
  const given = query.endpoint || environment['AWS_ENDPOINT_URL_EC2'] || environment['AWS_ENDPOINT_URL'];
  if (!/^[a-z\d-]+$/i.test(region)) throw new Fault(`"${region}" is not an AWS region`);
  const url = URL.parse(given || `https://${ec2Host(region, environment)}`);
  if (url === null) throw new Fault('the EC2 endpoint in the environment is not a URL');
  return url;
}

function pageForm(query: Query<'aws'>, position: string): string {
  return formOf('ec2', 'DescribeInstances', {
    Filter: [
      { Name: `tag:${query.tag_key}`, Value: [query.tag_value] },
      { Name: 'instance-state-name', Value: ['running'] },
    ],
    MaxResults: INSTANCES_PER_PAGE,
    NextToken: position || undefined,
  });
}

async function describeInstances(signing: Signing, url: URL, body: string, signal: Signal): Promise<unknown> {
  const retries = awsRetries(-1);
  for (;;) {
    try {
      return await describeOnce(signing, url, body, signal);
    } catch (error) {
      const failure = isTransientNetworkError(error) ? new AwsFailure('lost', messageOf(error)) : error;
      if (!(failure instanceof AwsFailure)) throw error;
      if (!(await retries(failure, signal))) throw new Fault(failure.message);
    }
  }
}

async function describeOnce(signing: Signing, url: URL, body: string, signal: Signal): Promise<unknown> {
  const headers = await signedHeaders(signing, url, body);
  const reply = await callConfigured(
    { method: 'POST', url, headers, body, replyBytesMax: PAGE_BYTES_MAX, isRetriedByCaller: true },
    signal,
  );
  const document = xmlOf(reply.body);
  const response = fieldOf(document, 'DescribeInstancesResponse');
  if (reply.status === 200 && response !== undefined) return response;
  if (reply.status === 401 || reply.status === 403) ownCredentials.forget();
  const [error] = itemsAt(document, 'Response', 'Errors', 'Error');
  const code = textAt(error, 'Code');
  const reason = quoted(code && `${code}: ${textAt(error, 'Message')}`);
  const message = `DescribeInstances at ${url.host} returned status ${reply.status}: ${reason}`;
  throw new AwsFailure(kindOf(reply.status, code), message, code, reply.headers['retry-after']);
}

/** The addresses of an instance. Like go-discover, it treats an unknown `type` as private_v4. */
function addressesOf(instance: unknown, type: string): readonly string[] {
  if (type !== 'public_v6')
    return [textAt(instance, type === 'public_v4' ? 'ipAddress' : 'privateIpAddress')];
  return itemsAt(instance, 'networkInterfaceSet', 'item')
    .flatMap((networkInterface) => itemsAt(networkInterface, 'ipv6AddressesSet', 'item'))
    .map((item) => textAt(item, 'ipv6Address'));
}

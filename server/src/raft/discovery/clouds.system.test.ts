/** The providers of the clouds against stand-ins from their API references. The EC2 API is also tested against moto. */
import assert from 'node:assert/strict';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { listenLocally } from '../../../../tools/cluster/ports.ts';
import { ec2Host } from './aws.ts';
import { discover } from './discover.ts';

type Asked = { readonly url: URL; readonly headers: IncomingHttpHeaders; readonly form: URLSearchParams };

const TOKEN = 'access-token';
const SCALE_SET = 'resourceGroups/rg/providers/Microsoft.Compute/virtualMachineScaleSets/vault';

const instance = (networkIP: string, tag: string, role: string) => ({
  tags: { items: [tag] },
  labels: { role },
  networkInterfaces: [{ networkIP }],
});
const card = (privateIPAddress: string, role: string) => ({
  tags: { role },
  properties: { ipConfigurations: [{ properties: { privateIPAddress } }] },
});
const reservation = (address: string, next: string) =>
  `<DescribeInstancesResponse><reservationSet><item><instancesSet><item><privateIpAddress>${address}</privateIpAddress>
  <networkInterfaceSet><item><ipv6AddressesSet><item><ipv6Address>fd00::${address.at(-1)}</ipv6Address></item></ipv6AddressesSet></item></networkInterfaceSet>
  </item></instancesSet></item></reservationSet><nextToken>${next}</nextToken></DescribeInstancesResponse>`;

/** The paths that need no token. */
const OPEN: Readonly<Record<string, (asked: Asked) => unknown>> = {
  '/computeMetadata/v1/instance/service-accounts/default/token': () => ({
    access_token: TOKEN,
    expires_in: 3600,
  }),
  '/computeMetadata/v1/project/project-id': () => 'own',
  '/identity': () => ({ access_token: TOKEN, expires_on: String(Math.floor(Date.now() / 1000) + 3600) }),
  '/latest/api/token': () => TOKEN,
  '/latest/dynamic/instance-identity/document': ({ headers }) =>
    headers['x-aws-ec2-metadata-token'] === TOKEN ? { region: 'eu-north-1' } : undefined,
  '/': ({ headers, form }) => {
    if (!headers.authorization?.includes('/eu-north-1/ec2/')) return undefined;
    return form.has('NextToken') ? reservation('10.0.0.2', '') : reservation('10.0.0.1', 'more');
  },
};

const LISTS: Readonly<Record<string, (asked: Asked) => unknown>> = {
  '/projects/own/zones': ({ url }) => {
    const pattern = url.searchParams.get('filter')?.replace('name eq ', '') ?? '.*';
    return {
      items: ['us-a', 'eu-a']
        .filter((name) => new RegExp(`^${pattern}$`).test(name))
        .map((name) => ({ name })),
    };
  },
  '/projects/own/zones/us-a/instances': ({ url }) =>
    url.searchParams.has('pageToken')
      ? { items: [instance('10.1.0.3', 'vault', 'spare')] }
      : {
          items: [instance('10.1.0.1', 'vault', 'main'), instance('10.1.0.2', 'web', 'main')],
          nextPageToken: 'more',
        },
  '/projects/own/zones/eu-a/instances': () => ({ items: [instance('10.2.0.1', 'vault', 'main')] }),
  '/subscriptions/s/providers/Microsoft.Network/networkInterfaces': ({ url }) =>
    url.searchParams.has('skip')
      ? { value: [card('10.3.0.3', 'vault')] }
      : { value: [card('10.3.0.1', 'vault'), card('10.3.0.2', 'web')], nextLink: `${url}&skip=2` },
  [`/subscriptions/s/${SCALE_SET}/networkInterfaces`]: () => ({ value: [card('10.4.0.1', '')] }),
};

const server = createServer(async (request, response) => {
  const { headers } = request;
  const url = new URL(request.url ?? '', `http://${headers.host}`);
  const route = (headers.authorization === `Bearer ${TOKEN}` ? LISTS : OPEN)[url.pathname];
  const answer = route?.({ url, headers, form: new URLSearchParams(await text(request)) });
  response.writeHead(answer === undefined ? 403 : 200, { 'metadata-flavor': 'Google' });
  response.end(
    typeof answer === 'string' ? answer : JSON.stringify(answer ?? { error: { message: 'no access' } }),
  );
});
let environment: Readonly<Record<string, string>>;

before(async () => {
  const port = await listenLocally(server);
  const host = `127.0.0.1:${port}`;
  const origin = `http://${host}`;
  environment = {
    ...{
      HOME: import.meta.dirname,
      GCE_METADATA_HOST: host,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE: origin,
    },
    ...{
      IDENTITY_ENDPOINT: `${origin}/identity`,
      IDENTITY_HEADER: 'a',
      AZURE_RESOURCE_MANAGER_ENDPOINT: origin,
    },
    ...{ AWS_EC2_METADATA_SERVICE_ENDPOINT: origin, AWS_ENDPOINT_URL: origin, AWS_REGION: 'us-east-1' },
  };
  // The libraries read the addresses of their metadata services from here.
  Object.assign(process.env, environment);
});
after(() => server.close());

function find(autoJoin: string, more: Readonly<Record<string, string>> = {}): Promise<readonly string[]> {
  return discover(autoJoin, new AbortController().signal, { ...environment, ...more });
}

test('gce finds instances by tag, label and zone, in the project of this machine', async () => {
  assert.deepEqual(await find('provider=gce tag_value=vault'), ['10.1.0.1', '10.1.0.3', '10.2.0.1']);
  const narrow = 'provider=gce tag_value=vault label_key=role label_value=main zone_pattern=us-.*';
  assert.deepEqual(await find(narrow), ['10.1.0.1']);
  await assert.rejects(find('provider=gce tag_value=vault project_name=other'), /status 403: no access/);
  await assert.rejects(
    find(`provider=gce tag_value=a credentials_file="${import.meta.filename}"`),
    /not a Google credential/,
  );
});

test('azure finds interfaces by tag or by scale set, with the managed identity', async () => {
  const byTag = 'provider=azure tag_name=role tag_value=vault';
  assert.deepEqual(await find(byTag, { ARM_SUBSCRIPTION_ID: 's' }), ['10.3.0.1', '10.3.0.3']);
  assert.deepEqual(await find('provider=azure subscription_id=s resource_group=rg vm_scale_set=vault'), [
    '10.4.0.1',
  ]);
  await assert.rejects(find(byTag), /needs subscription_id/);
});

test('aws reads every page, and prefers the region of the instance to that of the environment', async () => {
  const query = 'provider=aws tag_key=a tag_value=b access_key_id=id secret_access_key=hunter2';
  assert.deepEqual(await find(query), ['10.0.0.1', '10.0.0.2']);
  assert.deepEqual(await find(`${query} addr_type=public_v6`), ['fd00::1', 'fd00::2']);
  await assert.rejects(
    find(query, { AWS_EC2_METADATA_DISABLED: 'true' }),
    /DescribeInstances at .* status 403/,
  );
});

test('the host of EC2 follows the partition, FIPS and dual stack', () => {
  const [fips, dual] = [{ AWS_USE_FIPS_ENDPOINT: 'true' }, { AWS_USE_DUALSTACK_ENDPOINT: 'true' }];
  for (const [host, variables] of Object.entries({
    'ec2.eusc-de-east-1.amazonaws.eu': {},
    'ec2.us-iso-east-1.c2s.ic.gov': {},
    'ec2.cn-north-1.api.amazonwebservices.com.cn': dual,
    'ec2-fips.us-east-1.amazonaws.com': fips,
    'ec2.us-gov-west-1.amazonaws.com': fips,
    'ec2-fips.us-gov-west-1.api.aws': { ...fips, ...dual },
  }))
    assert.equal(ec2Host(host.split('.')[1] ?? '', variables), host);
});

/** The services that a server calls for itself lag, throttle, hang and fail. All cases run at once: each mostly waits. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { DEFAULTS, mergeSettings } from '@holdfast/core/backup/settings';
import { Outage } from '@holdfast/core/base/outage';
import { Bucket } from '@holdfast/server/backup/s3/bucket';
import { unwrapOverHttp } from '@holdfast/server/cluster/unwrap';
import { Faults, type HttpFault } from '@holdfast/server/outside/testing/faults';
import { listening, withVariables } from '@holdfast/server/outside/testing/proxies';
import { regionOfMachine } from '@holdfast/server/raft/discovery/aws-region';
import { discover } from '@holdfast/server/raft/discovery/discover';
import { consulService } from '@holdfast/server/registration/consul';
import { podLabels } from '@holdfast/server/registration/pod-labels';
import { Registrar } from '@holdfast/server/registration/registrar';
import { NOT_SERVING, type Registry } from '@holdfast/server/registration/registry';
import { configWith, NEVER, openSeal, stanza } from '@holdfast/server/seal/testing/open-seal';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { until } from '../../../tools/cluster/node.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { CloudKms } from '../seals/cloud-kms.ts';
import { CLIENT, KeyVault } from '../seals/key-vault.ts';
import { jsonApi } from '../seals/stand-in.ts';

type Service = {
  readonly answer: RequestListener;
  readonly use: (origin: string, t: TestContext) => Promise<unknown>;
  readonly gives?: unknown;
  /** Throttling in the service's own format. */
  readonly throttle?: HttpFault;
  /** The error while the service keeps failing. Absent for a client that never gives up. */
  readonly outage?: assert.AssertPredicate;
  readonly isPlain?: true;
};

const NODE = '192.0.2.1';
const UNREACHABLE = { kind: 'unreachable', message: /503|Unavailable/ };

const always =
  (body: string | object): RequestListener =>
  (request, response) =>
    request.resume().once('end', () => response.end(typeof body === 'string' ? body : JSON.stringify(body)));

async function wrapAndUnwrap(t: TestContext, type: string, settings: Record<string, string>): Promise<void> {
  const seal = openSeal(t, stanza(type, settings));
  await seal.opens(await seal.wrap());
}

async function register(registry: Registry): Promise<void> {
  const env = systemEnv();
  const registrar = new Registrar(env, registry, () => NOT_SERVING);
  await until(
    'the node is registered',
    async () => env.metrics.value('holdfast.service_registration.healthy') === 1,
  );
  await registrar.stop();
}

test('external services that misbehave', { concurrency: true }, async (t) => {
  const folder = scratchFolder(t, 'holdfast-seal-');
  const write = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const { caFile, certFile, keyFile } = await writeTlsFiles(folder, { hosts: ['127.0.0.1'] });
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const serve = async (answer: RequestListener, isPlain = false) =>
    `${isPlain ? 'http' : 'https'}://127.0.0.1:${await listening(t, isPlain ? createServer(answer) : createTlsServer(tls, answer))}`;
  withVariables(t, { SSL_CERT_FILE: caFile, AWS_EC2_METADATA_DISABLED: 'true', HOME: folder });
  write('ca.crt', readFileSync(caFile, 'utf8'));
  write('token', 'of-the-pod');

  const [cloudKms, keyVault] = [new CloudKms(), new KeyVault()];
  cloudKms.keys.set('projects/p/locations/r/keyRings/r/cryptoKeys/k', 1);
  keyVault.rotate('k');
  const googleApi = jsonApi('https', (asked) => cloudKms.answer(asked));
  const azureApi = jsonApi('https', (asked) => keyVault.answer(asked));
  const [google, azure] = [await serve(googleApi), await serve(azureApi)];
  const account = write('account.json', cloudKms.credentials(google));
  const gcpckms = (t: TestContext, endpoint: string, login: string) =>
    wrapAndUnwrap(t, 'gcpckms', {
      endpoint,
      credentials: cloudKms.credentials(login),
      project: 'p',
      region: 'r',
      key_ring: 'r',
      crypto_key: 'k',
    });
  const azurekeyvault = (t: TestContext, endpoint: string, authority_host: string) =>
    wrapAndUnwrap(t, 'azurekeyvault', { endpoint, authority_host, key_name: 'k', ...CLIENT });
  const awskms = (t: TestContext, endpoint: string, more = {}) =>
    wrapAndUnwrap(t, 'awskms', {
      endpoint,
      region: 'eu-west-1',
      kms_key_id: 'k',
      access_key: 'a',
      secret_key: 's',
      ...more,
    });

  const services: Readonly<Record<string, Service>> = {
    transit: {
      answer: jsonApi('https', ({ body }) => {
        const { plaintext, ciphertext } = JSON.parse(body);
        return [200, { data: { ciphertext: `vault:v1:${plaintext}`, plaintext: ciphertext?.split(':')[2] } }];
      }),
      use: (address, t) => wrapAndUnwrap(t, 'transit', { address, mount_path: 't', key_name: 'k' }),
      outage: UNREACHABLE,
    },
    'AWS KMS': {
      answer: jsonApi('https', ({ body }) => {
        const { KeyId, Plaintext, CiphertextBlob } = JSON.parse(body);
        return [200, { KeyId, Plaintext: CiphertextBlob, CiphertextBlob: Plaintext }];
      }),
      use: (origin, t) => awskms(t, origin),
      throttle: { status: 400, body: '{"__type":"ThrottlingException"}' },
      outage: UNREACHABLE,
    },
    'Cloud KMS': { answer: googleApi, use: (origin, t) => gcpckms(t, origin, google), outage: UNREACHABLE },
    "Google's login": {
      answer: googleApi,
      use: (origin, t) => gcpckms(t, google, origin),
      outage: UNREACHABLE,
    },
    'Key Vault': {
      answer: azureApi,
      use: (origin, t) => azurekeyvault(t, origin, azure),
      outage: UNREACHABLE,
    },
    "Azure's login": {
      answer: azureApi,
      use: (origin, t) => azurekeyvault(t, azure, origin),
      outage: UNREACHABLE,
    },
    S3: {
      answer: always('<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents></ListBucketResult>'),
      use(aws_s3_endpoint) {
        const given = {
          path_prefix: '',
          aws_s3_bucket: 'backups',
          aws_access_key_id: 'a',
          aws_secret_access_key: 's',
        };
        return new Bucket(mergeSettings(DEFAULTS, { ...given, aws_s3_endpoint }), NEVER).list('', '');
      },
      gives: { files: [{ name: 'a', bytes: 1 }], isTruncated: false },
      throttle: { status: 503, body: '<Error><Code>SlowDown</Code></Error>' },
      outage: Outage,
    },
    EC2: {
      answer: always(
        `<DescribeInstancesResponse><reservationSet><item><instancesSet><item><privateIpAddress>${NODE}</privateIpAddress></item></instancesSet></item></reservationSet></DescribeInstancesResponse>`,
      ),
      use: (origin) =>
        discover(
          `provider=aws region=eu-west-1 tag_key=a tag_value=b access_key_id=a secret_access_key=s endpoint=${origin}`,
          NEVER,
          {},
        ),
      gives: [NODE],
      throttle: {
        status: 400,
        body: '<Response><Errors><Error><Code>RequestLimitExceeded</Code></Error></Errors></Response>',
      },
      outage: /status 503/,
    },
    'EC2 metadata': {
      answer: always({ region: 'eu-west-1' }),
      async use(origin) {
        // Its timeouts are short, so it begins when the other cases have loaded their libraries.
        await cases[0];
        return regionOfMachine({ AWS_EC2_METADATA_SERVICE_ENDPOINT: origin }, NEVER);
      },
      gives: 'eu-west-1',
      outage: /503/,
      isPlain: true,
    },
    'Compute Engine': {
      answer: always({
        items: [{ name: 'zone', tags: { items: ['a'] }, networkInterfaces: [{ networkIP: NODE }] }],
      }),
      use: (origin) =>
        discover(`provider=gce project_name=p tag_value=a credentials_file="${account}"`, NEVER, {
          CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE: origin,
        }),
      gives: [NODE],
      outage: /status 503/,
    },
    'Azure Resource Manager': {
      answer: always({
        value: [
          {
            tags: { a: 'b' },
            properties: { ipConfigurations: [{ properties: { privateIPAddress: NODE } }] },
          },
        ],
      }),
      use: (origin) =>
        discover(
          `provider=azure subscription_id=s tag_name=a tag_value=b tenant_id=${CLIENT.tenant_id} client_id=${CLIENT.client_id} secret_access_key=${CLIENT.client_secret}`,
          NEVER,
          { AZURE_RESOURCE_MANAGER_ENDPOINT: origin, AZURE_AUTHORITY_HOST: azure },
        ),
      gives: [NODE],
      outage: /status 503/,
    },
    'Kubernetes discovery': {
      answer: always({ items: [{ status: { phase: 'Running', podIP: NODE } }] }),
      use(server) {
        const config = {
          'current-context': 'a',
          contexts: [{ name: 'a', context: { cluster: 'a' } }],
          clusters: [{ name: 'a', cluster: { server } }],
        };
        return discover(
          `provider=k8s kubeconfig="${write(new URL(server).port, JSON.stringify(config))}"`,
          NEVER,
          {},
        );
      },
      gives: [NODE],
      outage: /status 503/,
    },
    'Kubernetes labels': {
      answer: always({}),
      use: (server) =>
        register(podLabels({ type: 'kubernetes', server, namespace: 'n', podName: 'p' }, '1', folder)),
    },
    Consul: {
      answer: always(''),
      use(origin) {
        const { registration } = configWith(`api_addr = "${origin}"\nservice_registration "consul" {}`, {
          CONSUL_HTTP_ADDR: origin,
        });
        assert.equal(registration?.type, 'consul');
        return register(consulService(registration));
      },
    },
    "a primary's API": {
      answer: always({ data: { id: 'b' } }),
      use: (apiAddress) =>
        unwrapOverHttp(systemEnv().log)({
          apiAddress,
          token: 't',
          caFile,
          caPath: '',
          caCert: '',
          clientCertPem: '',
          clientKeyPem: '',
        }),
      gives: { id: 'b' },
      outage: { status: 503 },
    },
  };

  const sts = new Faults();
  sts.plan([], 'fail');
  withVariables(t, { AWS_ENDPOINT_URL_STS: await serve(sts.http(always(''))) });
  const cases: Promise<void>[] = [
    t.test('an outage of STS is no denial', (t) =>
      assert.rejects(awskms(t, google, { role_arn: 'arn:aws:iam::123456789012:role/seal' }), {
        kind: 'unreachable',
        message: /AWS credentials/,
      }),
    ),
  ];
  for (const [name, { answer, use, gives, throttle = 'throttle', outage, isPlain }] of Object.entries(
    services,
  )) {
    const meet = async (t: TestContext, planned: readonly HttpFault[], afterwards?: HttpFault) => {
      const faults = new Faults();
      faults.plan(planned, afterwards);
      assert.deepEqual(await use(await serve(faults.http(answer), isPlain), t), gives);
      assert.ok(faults.seen >= planned.length);
    };
    cases.push(
      t.test(`${name} throttles, fails and lags`, (t) => meet(t, [throttle, 'fail', 'lag'])),
      t.test(`${name} loses a response`, (t) => meet(t, ['lose'])),
      t.test(`${name} hangs once`, (t) => meet(t, ['hang'])),
    );
    if (outage) cases.push(t.test(`${name} stays down`, (t) => assert.rejects(meet(t, [], 'fail'), outage)));
  }
  await Promise.all(cases);
});

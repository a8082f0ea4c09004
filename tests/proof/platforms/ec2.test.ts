/** `auto_join` against moto's EC2 API. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withVariables } from '../../../server/src/outside/testing/proxies.ts';
import { discover } from '../../../server/src/raft/discovery/discover.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { needMoto } from '../../../tools/need.ts';

const REGION = 'eu-west-1';

test('auto_join finds the running instances with a tag, in their region', async (t) => {
  const port = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const server = ['python3', '-m', 'moto.server', '-H', '127.0.0.1', '-p', String(port)];
  const moto = new Daemon(t, [
    'env',
    `PYTHONPATH=${needMoto()}`,
    'MOTO_EC2_LOAD_DEFAULT_AMIS=false',
    ...server,
  ]);
  await moto.start(async () => (await fetch(`${endpoint}/moto-api/`)).ok);
  const ec2 = async (form: Readonly<Record<string, string>>): Promise<string> => {
    const headers = { authorization: `AWS4-HMAC-SHA256 Credential=test/20260101/${REGION}/ec2/aws4_request` };
    const reply = await fetch(endpoint, { method: 'POST', headers, body: new URLSearchParams(form) });
    assert.ok(reply.ok, moto.output);
    return reply.text();
  };
  const run = (PrivateIpAddress: string, cluster: string) =>
    ec2({
      ...{ Action: 'RunInstances', ImageId: 'ami-1', MinCount: '1', MaxCount: '1', PrivateIpAddress },
      'TagSpecification.1.ResourceType': 'instance',
      'TagSpecification.1.Tag.1.Key': 'vault cluster',
      'TagSpecification.1.Tag.1.Value': cluster,
    });
  const field = (xml: string, name: string) => new RegExp(`<${name}>(.*?)<`).exec(xml)?.[1] ?? '';
  const running = [await run('127.0.1.1', 'a&b'), await run('127.0.1.2', 'a&b')];
  await run('127.0.1.3', 'other');
  await ec2({ Action: 'StopInstances', 'InstanceId.1': field(await run('127.0.1.4', 'a&b'), 'instanceId') });

  withVariables(t, {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
  });
  const find = (settings: string) =>
    discover(`provider=aws endpoint=${endpoint} tag_key="vault cluster" tag_value=a&b ${settings}`, t.signal);
  assert.deepEqual(await find(`region=${REGION}`), ['127.0.1.1', '127.0.1.2']);
  assert.deepEqual(
    await find(`region=${REGION} addr_type=public_v4 access_key_id=own secret_access_key=own`),
    running.map((xml) => field(xml, 'ipAddress')),
  );
  assert.deepEqual(await find('region=us-east-2'), []);
});

/** The AWS auth method in a real browser. SCREENSHOTS in the environment names a folder for pictures of its pages. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { signedLogin } from '@holdfast/api/aws-login';
import { DIGESTS } from '@holdfast/core/backends/auth/aws/testing/signer';
import { arnOf, identityXml } from '@holdfast/core/testing/backends/aws-auth';
import { listenLocally } from '../../../tools/cluster/ports.ts';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { openChromium } from '../chromium.ts';
import { DevServer } from '../dev-server.ts';
import { Visitor } from '../visitor.ts';

const KEYS = { accessKeyId: 'AKIAANN', secretAccessKey: 'her-secret', sessionToken: '' };

/** Knows one user, and compares her signature with one made in Node.js. */
const sts = createServer(async ({ headers }, response) => {
  const time = Date.parse(
    String(headers['x-amz-date']).replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'),
  );
  const expected = await signedLogin({ ...KEYS, region: 'us-east-1', serverId: 'prod', time }, DIGESTS);
  const isHers =
    JSON.parse(atob(expected['iam_request_headers'] ?? '')).authorization === headers.authorization;
  response
    .writeHead(isHers ? 200 : 403, { 'content-type': 'text/xml' })
    .end(identityXml(arnOf('user/ann'), 'AIDA'));
});

test('an operator configures the method, denies a role tag and clears a nonce, and an IAM user logs in', async (t) => {
  const port = await listenLocally(sts);
  t.after(() => void sts.close());
  await using server = await DevServer.start();
  await using browser = await openChromium();
  await server.call('POST', 'sys/auth/aws', { type: 'aws' });
  await server.call('POST', 'auth/aws/role/hosts', {
    auth_type: 'ec2',
    bound_ami_id: 'ami-1',
    role_tag: 'Role',
  });
  const times = { pending_time: '2024-01-01T00:00:00Z', expiration_time: '2099-01-01T00:00:00Z' };
  await server.call('POST', 'sys/import/aws-instance', {
    mount: 'auth/aws/',
    instance_id: 'i-1',
    role: 'hosts',
    client_nonce: 'hidden',
    ...times,
  });
  const look = async (at: Visitor, name: string) => {
    assert.deepEqual(await violations(at), [], name);
    const folder = process.env['SCREENSHOTS'];
    if (folder) await at.page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
  };

  const visitor = await Visitor.open(browser, server.address, '/login');
  await visitor.fill('Token', server.rootToken);
  await visitor.press('Log in');
  await visitor.heading('Overview');
  await visitor.walk('/auth/mount/aws/config?edit=client');
  await visitor.fill(/^STS endpoint/, `http://127.0.0.1:${port}`);
  await visitor.fill(/^IAM server ID header value/, 'prod');
  await visitor.button('Save').first().click();
  await visitor.see('Saved. The next login uses it.');
  await look(visitor, 'configuration');

  await visitor.follow('Roles');
  await visitor.follow('Create role');
  await visitor.fill('Name', 'Ann');
  await visitor.fill(/^Bound IAM principal ARN/, arnOf('user/*'));
  await visitor.press('Create role');
  await visitor.heading('ann');

  await visitor.walk('/auth/mount/aws/role/edit/hosts');
  await visitor.press('Generate role tag');
  const tag = await visitor.page.getByText(/^v1:/).innerText();
  await look(visitor, 'role');
  await visitor.walk('/auth/mount/aws/roletag-denylist/create');
  await visitor.fill('Role tag', tag);
  await visitor.press('Create denied tag');
  await visitor.see('Expiration time');
  assert.deepEqual(
    await server.call('LIST', 'auth/aws/roletag-denylist').then((answer) => answer.data.keys),
    [tag],
  );

  await visitor.walk('/auth/mount/aws/identity-accesslist');
  await visitor.follow('i-1');
  await visitor.see('Pending time');
  await assertAbsent(visitor.page.getByText('hidden', { exact: true }));
  await look(visitor, 'instance');
  await visitor.press('Delete instance');
  await visitor.confirm('Delete', 'i-1');
  await visitor.see('There are no instances yet');

  const ann = await Visitor.open(browser, server.address, '/login');
  ann.page.on('request', (request) => assert.doesNotMatch(request.postData() ?? '', /her-secret/));
  await ann.page.getByLabel('Method').selectOption({ label: 'AWS' });
  await ann.fill('AWS access key ID', KEYS.accessKeyId);
  await ann.fill('AWS secret access key', 'wrong');
  await ann.fill(/^Server ID/, 'prod');
  await ann.press('Log in');
  await ann.alert.getByText(/error code 403 from STS/).waitFor();
  await look(ann, 'login');
  await ann.fill('AWS secret access key', KEYS.secretAccessKey);
  await ann.press('Log in');
  await ann.heading('Overview');
  assert.deepEqual([...visitor.complaints, ...ann.complaints], []);
});

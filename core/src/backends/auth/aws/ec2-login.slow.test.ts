import assert from 'node:assert/strict';
import { createPublicKey } from 'node:crypto';
import { test } from 'node:test';
import { pem } from '@holdfast/api/pem';
import { arnOf, assertRefused, awsWorld, DOCUMENT, INSTANCE_ID } from '../../../testing/backends/aws-auth.ts';
import type { Answer } from '../../../testing/backends/jwt.ts';
import { type AccessEntry, checkReauthentication } from './access-list.ts';
import { DSA_KEYS, RSA_KEYS } from './identity-document.ts';
import { DocumentSigner } from './testing/signer.ts';

const [RSA, DSA, STRANGER] = [
  new DocumentSigner('rsa'),
  new DocumentSigner('dsa'),
  new DocumentSigner('rsa'),
];
const ENTRY = `identity-accesslist/${INSTANCE_ID}`;
const LATER = { ...DOCUMENT, pendingTime: '2025-01-01T00:00:00Z' };

const nonceOf = ({ auth }: Answer) => (auth['metadata'] as Record<string, string>)['nonce'];

async function ec2World(role: object = {}) {
  const world = await awsWorld();
  const { must, login, changeInstance } = world;
  await must('config/certificate/rsa', { aws_public_cert: btoa(RSA.certificate), type: 'identity' });
  await must('role/ami-1', { auth_type: 'ec2', bound_ami_id: 'ami-1', policies: 'a,b', ...role });
  const setTag = (value: string) => changeInstance({ tagSet: { item: { key: 'Role', value } } });
  return {
    ...world,
    setTag,
    withNonce: (nonce?: string, document = DOCUMENT) => login({ ...RSA.identity(document), nonce }),
    async tagged(fields: object = {}, name = 'ami-1') {
      const value = String((await must(`role/${name}/tag`, fields)).data['tag_value']);
      setTag(value);
      return value;
    },
  };
}

test('each of the three signatures logs in, by a certificate of its type', async () => {
  const { login, must } = await ec2World();
  assertRefused(await login(RSA.pkcs7(DOCUMENT)), /failed to verify the signature/);
  await must('config/certificate/rsa2048', { aws_public_cert: RSA.certificate });
  await must('config/certificate/dsa', { aws_public_cert: DSA.certificate });
  const inLines = { pkcs7: pem('PKCS7', DSA.pkcs7(DOCUMENT).pkcs7) };
  for (const signed of [RSA.identity(DOCUMENT), RSA.pkcs7(DOCUMENT), inLines])
    assert.deepEqual((await login({ ...signed, nonce: 'n' })).auth['policies'], ['a', 'b', 'default']);
});

test('a document that no trusted key has signed reaches neither EC2 nor the access list', async () => {
  const { login, must, aws, read } = await ec2World();
  await must('config/certificate/rsa2048', { aws_public_cert: RSA.certificate });
  const whole = Buffer.from(RSA.pkcs7(DOCUMENT).pkcs7, 'base64');
  for (const [fields, reason] of [
    [STRANGER.identity(DOCUMENT), /no trusted certificate/],
    [STRANGER.pkcs7(DOCUMENT), /no trusted certificate/],
    [DSA.pkcs7(DOCUMENT), /no trusted certificate/],
    [{ ...RSA.identity(DOCUMENT), identity: RSA.identity(LATER).identity }, /no trusted certificate/],
    [RSA.pkcs7(DOCUMENT, LATER), /failed to parse/],
    [RSA.identity({ ...DOCUMENT, instanceId: '../x' }), /not an instance identity document/],
    [{ ...RSA.identity(DOCUMENT), ...RSA.pkcs7(DOCUMENT) }, /provide only one/],
    [{ pkcs7: '!' }, /failed to decode/],
    [{ pkcs7: btoa('\x30\x80'.repeat(5000)) }, /failed to parse/],
    ...[1, 20, 100, whole.length - 1].map(
      (end) => [{ pkcs7: whole.toString('base64', 0, end) }, /failed to parse/] as const,
    ),
  ] as const)
    assertRefused(await login(fields), reason);
  assert.deepEqual([aws.calls, (await read(ENTRY)).status], [[], 404]);
});

test('the built-in keys are of the kinds that they are listed under', () => {
  const kinds = (keys: readonly string[]) =>
    new Set(
      keys.map(
        (key) =>
          createPublicKey({ key: Buffer.from(key, 'base64'), format: 'der', type: 'spki' }).asymmetricKeyType,
      ),
    );
  assert.deepEqual([kinds(DSA_KEYS), kinds(RSA_KEYS)], [new Set(['dsa']), new Set(['rsa'])]);
});

test('the first login fixes the nonce, also against a simultaneous one', async () => {
  const { withNonce, remove, renew } = await ec2World();
  const both = await Promise.all([withNonce(), withNonce()]);
  assert.deepEqual(both.map(({ status }) => status).sort(), [200, 400]);
  const first = both.find(({ status }) => status === 200) ?? assert.fail();
  for (const nonce of [undefined, '', 'other'])
    assertRefused(await withNonce(nonce, LATER), /client nonce mismatch$/);
  assert.equal(nonceOf(await withNonce(nonceOf(first), LATER)), undefined);
  assertRefused(await withNonce(nonceOf(first)), /meta-data is older/);
  assert.equal((await renew(first)).status, 200);
  await remove(ENTRY);
  assertRefused(await renew(first), /access list identity entry/);
  assertRefused(await withNonce('x'.repeat(129)), /exceeding the limit/);
  assert.equal((await withNonce('other')).status, 200);
});

test('a migrated instance may bring a new nonce only with a newer document', async () => {
  const { withNonce } = await ec2World({ allow_instance_migration: true });
  await withNonce('first');
  assertRefused(await withNonce('second'), /meta-data incorrect/);
  assert.equal((await withNonce('second', LATER)).status, 200);
  assertRefused(await withNonce('first'), /meta-data incorrect/);
});

test('the role or an empty nonce allows one login', async () => {
  for (const [role, nonce] of [
    [{ disallow_reauthentication: true }, 'n'],
    [{ allow_instance_migration: true }, ''],
  ] as const) {
    const { withNonce } = await ec2World(role);
    assert.equal((await withNonce(nonce)).status, 200);
    assertRefused(await withNonce(nonce, LATER), /reauthentication is disabled/);
  }
  // An entry that was converted from Vault may have both the flag and a nonce.
  const entry = { isSingleLogin: true, nonce: 'n', pendingTime: DOCUMENT.pendingTime } as AccessEntry;
  assert.throws(() => checkReauthentication(entry, entry, false), /reauthentication is disabled/);
});

test('each constraint admits its instance and no other', async () => {
  const { withNonce, must, changeInstance, renew } = await ec2World();
  for (const [name, value] of Object.entries({
    bound_account_id: DOCUMENT.accountId,
    bound_region: 'eu-west-1',
    bound_ami_id: 'ami-1',
    bound_vpc_id: 'vpc-1',
    bound_subnet_id: 'subnet-1',
    bound_ec2_instance_id: INSTANCE_ID,
    bound_iam_instance_profile_arn: arnOf('instance-profile/web'),
    bound_iam_role_arn: arnOf('role/apps/*'),
  })) {
    await must('role/ami-1', { [name]: value.slice(0, -2) });
    assertRefused(await withNonce('n'), /Error validating instance/);
    await must('role/ami-1', { [name]: ['other', value] });
    assert.equal((await withNonce('n')).status, 200, name);
  }
  const answer = await withNonce('n');
  assertRefused(await withNonce('n', { ...DOCUMENT, accountId: '999999999999' }), /no STS configuration/);
  changeInstance({ iamInstanceProfile: undefined });
  assertRefused(await withNonce('n'), /no IAM instance profile/);
  changeInstance({ instanceState: { name: 'terminated' } });
  assertRefused(await renew(answer), /not in 'running' state/);
});

test('a role tag narrows the policies, the TTL and the logins', async () => {
  const { withNonce, tagged, renew } = await ec2World({ role_tag: 'Role', allow_instance_migration: true });
  assertRefused(await withNonce('n'), /missing tag with key "Role"/);
  await tagged({ policies: 'A', max_ttl: '10m', instance_id: INSTANCE_ID });
  const answer = await withNonce('n');
  assert.deepEqual([answer.auth['policies'], answer.auth['lease_duration']], [['a', 'default'], 600]);
  assert.equal((await renew(answer)).auth['lease_duration'], 600);
  assertRefused(await withNonce('other', LATER), /client nonce mismatch$/);
  await tagged({ policies: '', allow_instance_migration: true });
  assert.deepEqual((await withNonce('other', LATER)).auth['policies'], ['default']);
  await tagged({ disallow_reauthentication: true });
  assert.equal((await withNonce('other', LATER)).status, 200);
  assertRefused(await withNonce('other', LATER), /reauthentication is disabled/);
});

test('a tag that is forged, misplaced or denied logs nobody in', async () => {
  const { withNonce, tagged, setTag, must, write, ask, remove } = await ec2World({ role_tag: 'Role' });
  await must('role/other', { auth_type: 'ec2', bound_ami_id: 'ami-1', role_tag: 'Role' });
  for (const [fields, role, reason] of [
    [{ policies: 'c' }, 'ami-1', /must be subset/],
    [{ instance_id: 'i-1' }, 'ami-1', /unauthorized instance/],
    [{}, 'other', /not matching the role/],
  ] as const) {
    await tagged(fields, role);
    assertRefused(await withNonce('n'), reason);
  }
  assertRefused(await write('role/ami-1/tag', { instance_id: 'i-1:t=9' }), /must be ASCII without/);
  const tag = await tagged({ policies: 'a' });
  await must(`roletag-blacklist/${btoa(`${tag}\n`)}`);
  assertRefused(await withNonce('n'), /deny listed/);
  assert.deepEqual((await ask('list', 'auth/aws/roletag-denylist/')).data['keys'], [tag]);
  for (const forged of [tag.replace('p=a', 'p=b'), tag.slice(0, -1), `${tag} `]) {
    setTag(forged);
    assertRefused(await withNonce('n'), /signature verification failed/);
  }
  assertRefused(await write('roletag-denylist/nonsense'), /invalid tag/);
  await remove(`roletag-denylist/${btoa(tag)}`);
  setTag(tag);
  assert.equal((await withNonce('n')).status, 200);
});

test('a new tag can be used in a path without escaping', async () => {
  const { tagged } = await ec2World({ role_tag: 'Role' });
  // About one random nonce in 450 has two slashes in a row, and one HMAC in 100.
  for (let n = 0; n < 2000; n++) assert.doesNotMatch(await tagged(), /\/\//);
  assert.match(await tagged({ policies: 'a//b' }), /:p=a\/\/b:/);
});

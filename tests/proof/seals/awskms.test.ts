import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { withVariables } from '@holdfast/server/outside/testing/proxies';
import { failsAs, openSeal, stanza } from '@holdfast/server/seal/testing/open-seal';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { opensWithSeal } from '../convert/opened.ts';
import { programOf, startSource } from '../convert/source.ts';
import { startMoto } from '../moto.ts';
import { sealedServer } from './sealed-server.ts';

const REGION = 'eu-west-1';
const KEYS = { access_key: 'AKIATEST', secret_key: 'test' };

test('awskms against moto', async (t) => {
  const folder = scratchFolder(t, 'holdfast-seal-');
  const { endpoint } = await startMoto(t);
  withVariables(t, { AWS_EC2_METADATA_DISABLED: 'true', AWS_ENDPOINT_URL_STS: endpoint, HOME: folder });
  const kms = async (action: string, body: object, region = REGION): Promise<AnyJson> => {
    const authorization = `AWS4-HMAC-SHA256 Credential=AKIATEST/20260101/${region}/kms/aws4_request, Signature=0`;
    const headers = {
      authorization,
      'x-amz-target': `TrentService.${action}`,
      'content-type': 'application/x-amz-json-1.1',
    };
    const reply = await fetch(endpoint, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.ok(reply.ok, action);
    return JSON.parse((await reply.text()) || '{}');
  };
  const createKey = async (region = REGION): Promise<string> =>
    (await kms('CreateKey', {}, region)).KeyMetadata.Arn;
  const seal = (kms_key_id: string, settings: object = KEYS) =>
    openSeal(t, stanza('awskms', { endpoint, region: REGION, kms_key_id, ...settings }));
  const first = await createKey();

  await t.test('an alias or another key changes the key ID, and the earlier key still unwraps', async () => {
    await kms('CreateAlias', { AliasName: 'alias/seal', TargetKeyId: first });
    const wrapped = await seal('alias/seal').wrap();
    const moved = seal(await createKey('us-east-2'));
    assert.ok(wrapped.keyId.startsWith(first), wrapped.keyId);
    assert.notEqual((await moved.wrap()).keyId, wrapped.keyId);
    await seal('alias/seal').opens(wrapped);
    await moved.opens(wrapped);
  });

  await t.test('credentials come from a profile, an assumed role or a web identity', async () => {
    const [file, token] = [join(folder, 'credentials'), join(folder, 'token')];
    writeFileSync(file, '[seal]\naws_access_key_id = AKIAPROFILE\naws_secret_access_key = test\n');
    writeFileSync(token, 'a.web.token');
    const wrapped = await seal(first, { shared_creds_filename: file, shared_creds_profile: 'seal' }).wrap();
    const role = (account: string) => ({ role_arn: `arn:aws:iam::${account}:role/seal` });
    await seal(first, { ...KEYS, ...role('123456789012') }).opens(wrapped);
    await seal(first, { ...role('123456789012'), web_identity_token_file: token }).opens(wrapped);
    // The role is really assumed: in another account the key does not exist.
    await failsAs(seal(first, { ...KEYS, ...role('999999999999') }).wrap(), 'key-unusable', /NotFound/);
  });

  await t.test("it opens Vault's snapshot", async (t) => {
    const text = stanza('awskms', { endpoint, region: REGION, kms_key_id: first, ...KEYS });
    const launch = {
      program: programOf('vault-2.0.1'),
      env: { AWS_EC2_METADATA_DISABLED: 'true', CHECKPOINT_DISABLE: '1' },
    };
    await opensWithSeal(t, await startSource(t, 'vault-2.0.1', { seal: text, launch }), text);
  });

  await t.test('failures say what is wrong', async () => {
    await failsAs(
      seal('alias/none').wrap(),
      'key-unusable',
      /alias\/none in eu-west-1 failed: NotFoundException/,
    );
    await failsAs(seal(first, {}).wrap(), 'denied', /could not get AWS credentials/);
    const closed = `http://127.0.0.1:${await freePort()}`;
    await failsAs(seal(first, { ...KEYS, endpoint: closed }).wrap(), 'unreachable', /ECONNREFUSED/);
    const disabled = await createKey();
    await kms('DisableKey', { KeyId: disabled });
    await failsAs(seal(disabled).wrap(), 'key-unusable', /its state is Disabled/);
    const wrapped = await seal(first).wrap();
    await failsAs(
      seal(first).opens({ ...wrapped, ciphertext: wrapped.ciphertext.subarray(0, -1) }),
      'wrong-key',
      /InvalidCiphertext/,
    );
  });

  await t.test('a server with variables alone unseals itself, and rewraps for a new key', async (t) => {
    const variables = (key: string) => ({
      ...{ VAULT_SEAL_TYPE: 'awskms', VAULT_AWSKMS_SEAL_KEY_ID: key, AWS_KMS_ENDPOINT: endpoint },
      ...{ AWS_ACCESS_KEY_ID: KEYS.access_key, AWS_SECRET_ACCESS_KEY: KEYS.secret_key },
    });
    const server = await sealedServer(t, '', variables(first));
    assert.match(server.log(), /AWS KMS Region: eu-west-1\n/);
    const second = await createKey();
    server.node.launch = { env: variables(second) };
    await server.restart();
    await server.opens();
    await until(server.log, async () => server.log().includes('rewrapped the root key'));
  });
});

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { listening, withVariables } from '@holdfast/server/outside/testing/proxies';
import { failsAs, openSeal, stanza } from '@holdfast/server/seal/testing/open-seal';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { CLIENT, FEDERATED_TOKEN, IDENTITY_HEADER, KeyVault } from './key-vault.ts';
import { sealedServer } from './sealed-server.ts';
import { jsonApi } from './stand-in.ts';

test('azurekeyvault against a stand-in', async (t) => {
  const folder = scratchFolder(t, 'holdfast-seal-');
  const vault = new KeyVault();
  const { caFile, certFile, keyFile } = await writeTlsFiles(folder, { hosts: ['127.0.0.1'] });
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const endpoint = `https://127.0.0.1:${await listening(
    t,
    createServer(
      tls,
      jsonApi('https', (asked) => vault.answer(asked)),
    ),
  )}`;
  withVariables(t, { SSL_CERT_FILE: caFile, IDENTITY_ENDPOINT: `${endpoint}/msi`, IDENTITY_HEADER });
  const text = (settings: object) =>
    stanza('azurekeyvault', { endpoint, authority_host: endpoint, key_name: 'a', ...CLIENT, ...settings });
  const seal = (settings: object = {}, environment = {}) => openSeal(t, text(settings), environment);
  const lastAudience = () => [...vault.tokens.values()].at(-1);
  const first = vault.rotate('a');

  await t.test('the key ID follows a rotation, and earlier versions and keys unwrap', async () => {
    const one = seal();
    const wrapped = await one.wrap();
    const second = vault.rotate('a');
    assert.deepEqual(
      [wrapped.keyId, (await one.wrap()).keyId],
      [first, second].map(({ id }) => `${endpoint}/keys/a/${id}`),
    );
    await one.opens(wrapped);
    assert.deepEqual([...vault.tokens.values()], ['https://vault.azure.net/.default']);
    await seal({ key_name: 'b' }).opens(wrapped);
    await failsAs(seal({ key_name: 'b' }).opens(wrapped, 'configured-key'), 'key-unusable', /KeyNotFound/);
  });

  await t.test('environment and resource choose the audience, for each kind of identity', async () => {
    const wrapped = await seal({ resource: 'managedhsm.azure.net' }).wrap();
    assert.equal(lastAudience(), 'https://managedhsm.azure.net/.default');
    writeFileSync(join(folder, 'token'), FEDERATED_TOKEN);
    const workload = {
      AZURE_FEDERATED_TOKEN_FILE: join(folder, 'token'),
      AZURE_ENVIRONMENT: 'AZURECHINACLOUD',
    };
    await seal({ client_secret: '' }, workload).opens(wrapped);
    assert.equal(lastAudience(), 'https://vault.azure.cn/.default');
    await seal({ client_secret: '' }).opens(wrapped);
    assert.equal(lastAudience(), 'https://vault.azure.net');
  });

  await t.test("it unwraps Vault's data key, raw or in base64url", async () => {
    const [one, keyId] = [seal(), vault.rotate('a').id];
    const { ciphertext } = await one.wrap();
    await one.opensForeign({ keyId, ciphertext });
    await one.opensForeign({ keyId, ciphertext: Buffer.from(Buffer.from(ciphertext).toString('base64url')) });
    await failsAs(
      one.opensForeign({ keyId: '../../secrets/a', ciphertext }),
      'wrong-key',
      /not wrapped by Azure/,
    );
  });

  await t.test('failures say what is wrong, and a revoked token is replaced', async () => {
    await failsAs(seal({ client_secret: 'wrong' }).wrap(), 'denied', /AADSTS7000215/);
    const closed = `https://127.0.0.1:${await freePort()}`;
    await failsAs(seal({ authority_host: closed }).wrap(), 'unreachable', /access token.*ECONNREFUSED/);
    const one = seal();
    const wrapped = await one.wrap();
    await failsAs(one.opens({ ...wrapped, ciphertext: new Uint8Array(256) }), 'wrong-key', /BadParameter/);
    vault.tokens.clear();
    await failsAs(one.opens(wrapped), 'denied', /401/);
    await one.opens(wrapped);
  });

  await t.test('a server waits while its key is disabled, and then unseals itself', async (t) => {
    const version = vault.rotate('server');
    const server = await sealedServer(t, text({ key_name: 'server' }), {
      SSL_CERT_FILE: '',
      NODE_EXTRA_CA_CERTS: caFile,
    });
    version.isEnabled = false;
    await server.staysSealed(/KeyDisabled/);
    version.isEnabled = true;
    await server.opens();
  });
});

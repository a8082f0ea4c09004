import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { listening, withVariables } from '@holdfast/server/outside/testing/proxies';
import { failsAs, openSeal, stanza } from '@holdfast/server/seal/testing/open-seal';
import { freePort } from '../../../tools/cluster/ports.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { CloudKms } from './cloud-kms.ts';
import { sealedServer } from './sealed-server.ts';
import { jsonApi } from './stand-in.ts';

const RING = 'projects/p/locations/global/keyRings/ring/cryptoKeys';

test('gcpckms against a stand-in', async (t) => {
  const kms = new CloudKms();
  for (const key of ['a', 'b', 'server']) kms.keys.set(`${RING}/${key}`, 1);
  const http = createServer(jsonApi('http', (asked) => kms.answer(asked)));
  http.prependListener('request', (_, response) => response.setHeader('metadata-flavor', 'Google'));
  const host = `127.0.0.1:${await listening(t, http)}`;
  const endpoint = `http://${host}`;
  withVariables(t, { GCE_METADATA_HOST: host });
  const credentials = join(scratchFolder(t, 'holdfast-seal-'), 'account.json');
  writeFileSync(credentials, kms.credentials(endpoint));
  const text = (settings: object) =>
    stanza('gcpckms', {
      endpoint,
      credentials,
      project: 'p',
      region: 'global',
      key_ring: 'ring',
      crypto_key: 'a',
      ...settings,
    });
  const seal = (settings: object = {}) => openSeal(t, text(settings));

  await t.test('the key ID follows the primary version, and earlier versions and keys unwrap', async () => {
    const one = seal();
    const wrapped = await one.wrap();
    kms.keys.set(`${RING}/a`, 2);
    assert.equal((await one.wrap()).keyId, `${RING}/a/cryptoKeyVersions/2`);
    await one.opens(wrapped);
    await one.opensForeign(wrapped);
    await one.opensForeign({ ...wrapped, keyId: '' });
    assert.equal(kms.tokens.size, 1);
    await seal({ crypto_key: 'b' }).opens(wrapped);
    await failsAs(
      seal({ crypto_key: 'b' }).opens(wrapped, 'configured-key'),
      'wrong-key',
      /Decryption failed/,
    );
  });

  await t.test(
    "without credentials it uses the machine's account, and replaces a revoked token",
    async () => {
      const one = seal({ credentials: '' });
      const wrapped = await one.wrap();
      kms.tokens.clear();
      await failsAs(one.opens(wrapped), 'denied', /UNAUTHENTICATED/);
      await one.opens(wrapped);
    },
  );

  await t.test('failures say what is wrong', async () => {
    await failsAs(seal({ crypto_key: 'none' }).wrap(), 'key-unusable', /NOT_FOUND/);
    await failsAs(
      seal({ credentials: new CloudKms().credentials(endpoint) }).wrap(),
      'denied',
      /invalid_grant/,
    );
    const closed = kms.credentials(`http://127.0.0.1:${await freePort()}`);
    await failsAs(seal({ credentials: closed }).wrap(), 'unreachable', /access token.*ECONNREFUSED/);
    kms.corrupts = true;
    await failsAs(seal().wrap(), 'unreachable', /checksum mismatch/);
    kms.corrupts = false;
  });

  await t.test('a server waits while its key is disabled, and then unseals itself', async (t) => {
    const server = await sealedServer(t, text({ crypto_key: 'server' }));
    kms.disabledVersions.add(`${RING}/server/cryptoKeyVersions/1`);
    await server.staysSealed(/DISABLED/);
    kms.disabledVersions.clear();
    await server.opens();
  });
});

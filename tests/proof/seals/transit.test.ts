import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { certificateFor, listening } from '@holdfast/server/outside/testing/proxies';
import { failsAs, openSeal, stanza } from '@holdfast/server/seal/testing/open-seal';
import { type AnyJson, callApi } from '../../../tools/cluster/api.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needVault } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { sealedServer } from './sealed-server.ts';

const POLICY =
  'path "transit/encrypt/*" { capabilities = ["update"] }\npath "transit/decrypt/*" { capabilities = ["update"] }';

for (const [name, program] of Object.entries({
  Holdfast: () => join(ROOT, 'bin/holdfast'),
  Vault: needVault,
})) {
  test(`transit against ${name}`, async (t) => {
    const folder = scratchFolder(t, 'holdfast-seal-');
    const host = `127.0.0.1:${await freePort()}`;
    const [address, caFile] = [`https://${host}`, join(folder, 'vault-ca.pem')];
    writeFileSync(join(folder, 'alone.hcl'), 'disable_clustering = true');
    const flags = [
      '-dev-tls',
      `-dev-tls-cert-dir=${folder}`,
      `-dev-listen-address=${host}`,
      '-dev-root-token-id=root',
    ];
    const command = [program(), 'server', ...flags, `-config=${folder}/alone.hcl`];
    const write = async (path: string, body: object = {}): Promise<AnyJson> => {
      const answer = await callApi({ address, caFile, token: 'root' }, 'POST', path, body);
      assert.ok(answer.status < 300, answer.text);
      return answer.json;
    };
    const daemon = new Daemon(t, command, { env: { PATH: process.env['PATH'], HOME: folder } });
    await daemon.start(() => write('sys/policies/acl/seal', { policy: POLICY }));
    await write('sys/mounts/transit', { type: 'transit' });
    for (const key of ['a', 'b', 'server']) await write(`transit/keys/${key}`);
    const createToken = async (options: object = { period: '1h' }): Promise<string> =>
      (await write('auth/token/create', { policies: ['seal'], ...options })).auth.client_token;
    const token = await createToken();
    const text = (settings: object) =>
      stanza('transit', {
        address,
        tls_ca_cert: caFile,
        token,
        mount_path: 'transit/',
        key_name: 'a',
        ...settings,
      });
    const seal = (settings: object = {}) => openSeal(t, text(settings));

    await t.test('the key ID follows a rotation, and earlier versions and keys unwrap', async () => {
      const wrapped = await seal().wrap();
      await write('transit/keys/a/rotate');
      assert.deepEqual([wrapped.keyId, (await seal().wrap()).keyId], ['transit/a/v1', 'transit/a/v2']);
      await seal().opens(wrapped);
      await seal({ key_name: 'b' }).opens(wrapped);
      await failsAs(
        seal({ key_name: 'b' }).opens(wrapped, 'configured-key'),
        'wrong-key',
        /authentication failed/,
      );
      await write('transit/keys/a/config', { min_decryption_version: 2 });
      await failsAs(seal().opens(wrapped), 'key-unusable', /too old/);
    });

    await t.test('failures say what is wrong', async () => {
      await failsAs(
        seal({ token: 'hush' }).wrap(),
        'denied',
        /403 for transit\/encrypt\/a .*expired or revoked/,
      );
      await failsAs(seal({ token: 'root', mount_path: 'none' }).wrap(), 'key-unusable', /check mount_path/);
      await failsAs(seal({ tls_ca_cert: '' }).wrap(), 'unreachable', /certificate/);
      await failsAs(seal({ tls_server_name: 'other.example' }).wrap(), 'unreachable', /other\.example/);
      await seal({ tls_ca_cert: '', tls_skip_verify: 'true' }).wrap();
    });

    await t.test("a standby's redirect is followed with the token", async (t) => {
      const standby = createServer(({ url }, response) =>
        response.writeHead(307, { location: address + url }).end(),
      );
      const redirected = seal({ address: `http://127.0.0.1:${await listening(t, standby)}` });
      await redirected.opens(await seal().wrap());
      assert.deepEqual(redirected.logged, []);
    });

    await t.test('an unused token is renewed, unless renewal is disabled', async () => {
      const renewed = seal({ token: await createToken({ period: '4s' }) });
      const left = seal({ token: await createToken({ period: '5s' }), disable_renewal: 'true' });
      await until('the token expires', () =>
        left.wrap().then(
          () => false,
          () => true,
        ),
      );
      await failsAs(left.wrap(), 'denied', /403/);
      await renewed.wrap();
    });

    await t.test(
      'a server waits with a revoked token, and unseals after SIGHUP loads a new one',
      async (t) => {
        const old = await createToken();
        const server = await sealedServer(t, text({ token: old, key_name: 'server' }));
        await write('transit/keys/server/rotate');
        await write('auth/token/revoke', { token: old });
        await server.staysSealed(/expired or revoked/);
        server.node.reconfigure(old, token);
        server.node.signal('SIGHUP');
        await server.opens();
        await until(server.log, async () => server.log().includes('rewrapped the root key'));
        assert.ok(![old, token].some((secret) => server.log().includes(secret)));

        await t.test('diagnose creates no key, and renews no token', async () => {
          const unused = await createToken();
          const withTypo = (other: string) => (config: string) =>
            config.replace(token, other).replace('"server"', '"typo"');
          await server.diagnoses('warning', /would create/, withTypo('root'));
          await server.diagnoses('failure', /key not found/, withTypo(unused));
          const renewalOf = async (token: string) =>
            (await write('auth/token/lookup', { token })).data.last_renewal_time;
          assert.ok(await renewalOf(token));
          assert.equal(await renewalOf(unused), undefined);
        });
      },
    );
  });
}

test('transit shows its client certificate, and rereads its token file', async (t) => {
  const [own, client] = [await certificateFor('transit.example'), await certificateFor('client')];
  const server = createTlsServer({ ...own, ca: client.ca, requestCert: true }, ({ headers }, response) =>
    response.end(JSON.stringify({ data: { ciphertext: `vault:${headers['x-vault-token']}:` } })),
  );
  const file = join(scratchFolder(t, 'holdfast-seal-'), 'token');
  writeFileSync(file, 'first\n');
  const settings = {
    ...{ address: `https://127.0.0.1:${await listening(t, server)}`, mount_path: 't', key_name: 'k' },
    ...{
      token: `file://${file}`,
      disable_renewal: 'true',
      tls_ca_cert: own.ca,
      tls_server_name: 'transit.example',
    },
  };
  await failsAs(openSeal(t, stanza('transit', settings)).wrap(), 'unreachable', /not responding/);
  const seal = openSeal(
    t,
    stanza('transit', { ...settings, tls_client_cert: client.cert, tls_client_key: client.key }),
  );
  assert.equal((await seal.wrap()).keyId, 't/k/first');
  writeFileSync(file, 'second\r\n');
  assert.equal((await seal.wrap()).keyId, 't/k/second');
});

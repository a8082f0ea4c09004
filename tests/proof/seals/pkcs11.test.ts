import assert from 'node:assert/strict';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkSeal } from '@holdfast/core/storage/seal/seal-calls';
import { withVariables } from '@holdfast/server/outside/testing/proxies';
import { failsAs, openSeal, ROOT_KEY, stanza } from '@holdfast/server/seal/testing/open-seal';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { must, needPrograms, needSoftHsm } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { sealedServer } from './sealed-server.ts';

test('pkcs11 against SoftHSM', async (t) => {
  const lib = needSoftHsm();
  const folder = scratchFolder(t, 'holdfast-seal-');
  const tokens = join(folder, 'tokens');
  mkdirSync(tokens);
  writeFileSync(join(folder, 'conf'), `directories.tokendir = ${tokens}\n`);
  withVariables(t, { SOFTHSM2_CONF: join(folder, 'conf') });
  const created = must('softhsm2-util', [
    '--init-token',
    '--free',
    '--label=vault',
    '--pin=1234',
    '--so-pin=5678',
  ]);
  const slot = /slot (\d+)/.exec(created)?.[1] ?? '';
  const text = (settings: object) =>
    stanza('pkcs11', { lib, token_label: 'vault', pin: '1234', generate_key: 'true', ...settings });
  const seal = (settings: object) => openSeal(t, text(settings));
  const takeAway = () => {
    renameSync(tokens, `${tokens}.away`);
    return () => renameSync(`${tokens}.away`, tokens);
  };

  await t.test('each mechanism generates its keys, and a seal with another key still unwraps', async () => {
    const later = seal({ key_label: 'later', token_label: '', slot });
    const rows = [
      ['CKM_AES_GCM', { key_label: 'gcm' }],
      ['CKM_AES_CBC_PAD', { key_label: 'pad', hmac_key_label: 'mac' }],
      ['CKM_AES_CBC', { key_label: 'cbc', hmac_key_label: 'mac', mechanism: '0x1082' }],
      // SoftHSM has no other hash for OAEP.
      ['CKM_RSA_PKCS_OAEP/sha1', { key_label: 'rsa', mechanism: 'RSA_PKCS_OAEP', rsa_oaep_hash: 'sha1' }],
      ['CKM_RSA_PKCS_OAEP/sha1', { key_label: 'rsa', rsa_oaep_hash: 'sha1', rsa_encrypt_local: 'true' }],
      ['CKM_RSA_PKCS', { key_label: 'rsa', mechanism: '1' }],
    ] as const;
    for (const [mechanism, settings] of rows) {
      const wrapped = await seal(settings).wrap();
      assert.match(wrapped.keyId, new RegExp(`^${settings.key_label}#[0-9a-f]{8}/.*${mechanism}$`));
      await later.opens(wrapped);
    }
  });

  await t.test('a changed value and a key that is not the configured one are refused', async () => {
    for (const settings of [{ key_label: 'gcm' }, { key_label: 'pad', hmac_key_label: 'mac' }]) {
      const one = seal(settings);
      const wrapped = await one.wrap();
      const envelope = JSON.parse(new TextDecoder().decode(wrapped.ciphertext));
      const ciphertext = Buffer.from(
        JSON.stringify({ ...envelope, data: Buffer.alloc(48).toString('base64') }),
      );
      await failsAs(one.opens({ ...wrapped, ciphertext }), 'wrong-key', /C_Decrypt|HMAC/);
      await one.opens(wrapped, 'configured-key');
      await failsAs(seal({ key_label: 'none' }).opens(wrapped, 'configured-key'), 'key-unusable', /has no/);
    }
  });

  await t.test("it decrypts OpenBao's values, with the nonce apart or in front", async () => {
    for (const key_label of ['gcm', 'rsa']) {
      const one = seal({ key_label, rsa_oaep_hash: 'sha1' });
      const envelope = JSON.parse(new TextDecoder().decode((await one.wrap()).ciphertext));
      const [iv, data] = [Buffer.from(envelope.iv, 'base64'), Buffer.from(envelope.data, 'base64')];
      await one.opensForeign({ keyId: `${key_label}:`, ciphertext: data }, iv);
      await one.opensForeign({ keyId: `:${envelope.key.id}`, ciphertext: Buffer.concat([iv, data]) });
    }
  });

  await t.test('failures say what is wrong, and a wrong PIN is tried once', async () => {
    await failsAs(
      seal({ key_label: 'none', generate_key: 'false' }).wrap(),
      'key-unusable',
      /no AES key labelled "none"/,
    );
    await failsAs(
      seal({ key_label: 'gcm', token_label: 'other' }).wrap(),
      'unreachable',
      /no token labelled "other".*"vault"/,
    );
    await failsAs(seal({ key_label: 'gcm', lib: '/none.so' }).wrap(), 'unreachable', /cannot load/);
    const wrong = seal({ key_label: 'gcm', pin: '9999' });
    await failsAs(wrong.wrap(), 'denied', /CKR_PIN_INCORRECT/);
    const bringBack = takeAway();
    await failsAs(wrong.wrap(), 'denied', /not retried/).finally(bringBack);
  });

  await t.test('a library that crashes or hangs fails only its call', async () => {
    needPrograms('gcc');
    const library = (name: string, body: string) => {
      const source = `#include <stdlib.h>\n#include <unistd.h>\nlong C_GetFunctionList(void **list) { ${body} }`;
      must('gcc', ['-shared', '-fPIC', '-x', 'c', '-o', join(folder, name), '-'], source);
      return seal({ key_label: 'gcm', lib: join(folder, name) });
    };
    await failsAs(library('crashes.so', 'abort();').wrap(), 'unreachable', /ended with SIGABRT/);
    const { wrapper } = library('hangs.so', 'for (;;) pause();');
    await failsAs(wrapper.wrap(ROOT_KEY, AbortSignal.timeout(1000)), 'unreachable', /cancelled/);
  });

  await t.test('the first check after a reload reports a lost key, and generates no new one', async () => {
    const wrapped = await seal({ key_label: 'gcm' }).wrap();
    const envelope = JSON.parse(new TextDecoder().decode(wrapped.ciphertext));
    const ciphertext = Buffer.from(JSON.stringify({ ...envelope, key: { label: 'lost', id: '01' } }));
    const { wrapper } = seal({ key_label: 'lost' });
    const copy = { ...wrapped, ciphertext, type: wrapper.type, name: wrapper.name };
    const check = await checkSeal(systemEnv(), { wrapper, copy }, async () => true, t.signal);
    assert.deepEqual([check.error?.kind, check.keyId], ['key-unusable', undefined]);
  });

  await t.test('a server waits while its token is away, and then unseals itself', async (t) => {
    const server = await sealedServer(t, text({ key_label: 'server', hmac_key_label: 'server-mac' }));
    const bringBack = takeAway();
    await server.staysSealed(/C_Initialize returned|there is no token/).finally(bringBack);
    await server.opens();

    await t.test('diagnose generates no key, and tests the PIN of a new node', async () => {
      await server.diagnoses('warning', /would create/, (config) => config.replace('"server"', '"typo"'));
      await failsAs(seal({ key_label: 'typo', generate_key: 'false' }).wrap(), 'key-unusable', /has no/);
      await server.diagnoses('failure', /CKR_PIN_INCORRECT/, (config) =>
        config.replace(server.node.dataFolder, join(folder, 'new')).replace('"1234"', '"hunter2"'),
      );
    });
  });
});

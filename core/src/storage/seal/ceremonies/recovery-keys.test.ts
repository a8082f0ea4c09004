import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decrypt, generateKey, readMessage, readPrivateKey } from 'openpgp';
import { fromHex, text, toBase64 } from '../../../base/bytes.ts';
import { autoSealedSite, SealedSite } from '../../../testing/seal-node.ts';
import { TestKeyService } from '../testing/key-service.ts';

const REKEY = 'sys/rekey-recovery-key';
const THREE = { secret_shares: 3, secret_threshold: 2 };

async function rekey(site: SealedSite, base: string, options: object) {
  const { nonce } = (await site.write(`${base}/init`, { ...options })).json;
  return site.submit(`${base}/update`, { nonce });
}

async function generatesRoot(site: SealedSite, keys: readonly string[]): Promise<boolean> {
  const { nonce } = (await site.write('sys/generate-root/attempt')).json;
  const { json } = await site.submit('sys/generate-root/update', { nonce }, keys);
  await site.send('delete', 'sys/generate-root/attempt', { nonce });
  return json['complete'] === true;
}

for (const strict of [false, true]) {
  test(`recovery keys are replaced and generate a root token while the service's token is expired (strict: ${strict})`, async () => {
    const { site, kms } = await autoSealedSite({ recovery_strict: strict });
    const old = site.keys;
    kms.state = 'denied';
    const { json } = await rekey(site, REKEY, { ...THREE, require_verification: true });
    site.keys = json['keys'] as string[];
    assert.deepEqual([await generatesRoot(site, old), await generatesRoot(site, site.keys)], [true, false]);
    await site.submit(`${REKEY}/verify`, { nonce: json['verification_nonce'] });
    assert.deepEqual([await generatesRoot(site, old), await generatesRoot(site, site.keys)], [false, true]);

    await site.start(kms.wrapper());
    await site.unseal({ recover: true });
    assert.equal(await site.serves(), !strict);
    kms.state = 'working';
    await site.start(kms.wrapper());
    assert.ok(await site.serves());
  });
}

test('recovery keys are encrypted to PGP keys at init and at a rekey, which keeps a backup', async () => {
  const pair = await generateKey({ type: 'ecc', userIDs: [{ name: 'holder' }], format: 'binary' });
  const pgpKeys = [toBase64(pair.publicKey)];
  const site = new SealedSite();
  const one = { recovery_shares: 1, recovery_threshold: 1, recovery_pgp_keys: pgpKeys };
  await site.begin(new TestKeyService(site.env).wrapper(), one);
  const { data } = await decrypt({
    message: await readMessage({ binaryMessage: fromHex(site.keys[0] ?? '') ?? new Uint8Array() }),
    decryptionKeys: await readPrivateKey({ binaryKey: pair.privateKey }),
    format: 'binary',
  });
  const options = { secret_shares: 1, secret_threshold: 1, pgp_keys: pgpKeys, backup: true };
  const { nonce } = (await site.write(`${REKEY}/init`, options)).json;
  const { json } = await site.write(`${REKEY}/update`, { nonce, key: text(data) });
  const [backup] = await site.read('sys/rekey/recovery-key-backup', 'keys');
  assert.deepEqual(backup, { [String(json['pgp_fingerprints'])]: json['keys'] });
});

test('a rekey of the unseal keys is refused under an auto seal, since the recovery keys would stay valid', async () => {
  const { site } = await autoSealedSite();
  for (const base of ['sys/rekey', 'sys/rotate/root']) {
    assert.match((await site.write(`${base}/init`, THREE)).errors, /-target=recovery.*rotate-root/);
  }
  assert.deepEqual(await site.read('sys/rekey/init', 'started'), [false]);
});

test('a Shamir seal has no recovery keys to replace', async () => {
  const site = new SealedSite();
  await site.begin();
  assert.equal((await site.write(`${REKEY}/init`, THREE)).errors, 'recovery rekeying not supported');
});

test('a seal ends a rekey of the recovery keys', async () => {
  const { site } = await autoSealedSite();
  await site.write(`${REKEY}/init`, THREE);
  await site.write('sys/seal');
  await site.unseal();
  assert.deepEqual(await site.read(`${REKEY}/init`, 'started'), [false]);
});

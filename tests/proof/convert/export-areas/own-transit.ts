/** Transit keys that only one of the targets can serve, and certificate chains. */
import assert from 'node:assert/strict';
import { type ExportArea, findingAt } from '../area.ts';
import { mountEngine } from '../engine.ts';

const plaintext = btoa('order 4711');
const context = btoa('tenant-7');

const ownTransit: ExportArea = async (source, { name, exported }) => {
  const { write, read, fill, sameReads, refuses } = await mountEngine(source, 'own-transit', 'transit');
  const pki = await mountEngine(source, 'own-transit-ca', 'pki');
  const loss = (key: string) => findingAt(exported.report().losses, `own-transit/keys/${key}`);
  await fill({
    'keys/extended': { type: 'xchacha20-poly1305' },
    'keys/deleted': {},
    'keys/open': { exportable: true },
    'keys/certified': { type: 'ecdsa-p256' },
  });
  await source.must('DELETE', 'own-transit/keys/deleted/soft-delete');
  await write(source, 'keys/wrapper/import', { type: 'rsa-4096', ...(await read(source, 'wrapping_key')) });
  const wrapped = (await read(source, 'byok-export/wrapper/open')).keys['1'];
  await write(source, 'keys/fixed/import', { ciphertext: wrapped, derived: true });
  const { ciphertext } = await write(source, 'encrypt/fixed', { plaintext, context });

  const root = await pki.write(source, 'root/generate/internal', { common_name: 'root', key_type: 'ec' });
  const { csr } = await write(source, 'keys/certified/csr');
  const leaf = await pki.write(source, 'sign-verbatim', { csr, common_name: 'leaf', ttl: '1h' });
  await write(source, 'keys/certified/set-certificate', {
    certificate_chain: `${leaf.certificate}\n${root.certificate}`,
  });

  const version = { key: btoa('k'.repeat(32)), hmac_key: btoa('h'.repeat(32)) };
  const restore = (key: string, policy: object) =>
    write(source, `restore/${key}`, { backup: btoa(JSON.stringify({ policy })) });
  await restore('early', {
    keys: { 1: version },
    derived: true,
    kdf: 1,
    convergent_encryption: true,
    convergent_version: 2,
  });
  await restore('before-hmac', { keys: { 1: { key: version.key }, 2: version } });
  const early = await write(source, 'encrypt/early', { plaintext, context });

  return {
    'a certificate chain reads the same': await sameReads(['keys/certified']),
    async 'a version without an HMAC key computes none'(target) {
      await refuses(target, 'hmac/before-hmac', { input: plaintext, key_version: 1 }, /HMAC key/);
    },
    async 'a key of the second convergent scheme works, or is named'(target) {
      const body = { ciphertext: early.ciphertext, context };
      if (name !== 'openbao')
        return assert.equal((await write(target, 'decrypt/early', body)).plaintext, plaintext);
      assert.match(loss('early'), /convergent/);
      await refuses(target, 'encrypt/early', { plaintext, context }, /convergent/);
    },
    async 'keys that only OpenBao can serve do not go to Vault'(target) {
      if (name === 'openbao') {
        assert.equal((await write(target, 'decrypt/fixed', { ciphertext, context })).plaintext, plaintext);
        return refuses(target, 'keys/fixed/rotate', {}, /does not allow rotation/);
      }
      for (const [key, reason] of Object.entries({
        extended: /type/,
        deleted: /soft/,
        fixed: /derivation/,
      })) {
        assert.match(loss(key), reason);
        assert.equal(await target.statusOf(`own-transit/keys/${key}`), 404);
      }
    },
  };
};

export default ownTransit;

/** Transit keys of every type and in every state. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import type { Site } from '../../../../tools/cluster/builder.ts';
import type { Area } from '../area.ts';
import { mountEngine } from '../engine.ts';

const plaintext = btoa('order 4711');
const context = btoa('tenant-7');
const input = { input: plaintext, context };
const longContext = btoa('tenant-7'.repeat(500));

const transit: Area = async (source, { name, exported }) => {
  const { write, read, fill, sameReads, refuses } = await mountEngine(source, 'transit', 'transit');
  const isOpenBao = name === 'openbao';
  const ciphers = [
    'aes128-gcm96',
    'aes256-gcm96',
    'chacha20-poly1305',
    'rsa-2048',
    ...(isOpenBao ? ['xchacha20-poly1305'] : []),
  ];
  const signers = ['rsa-2048', 'ecdsa-p256', 'ecdsa-p384', 'ecdsa-p521', 'ed25519'];
  const paths = await fill({
    ...Object.fromEntries([...ciphers, ...signers].map((type) => [`keys/${type}`, { type }])),
    'keys/hmac': { type: 'hmac', key_size: 48 },
    'keys/derived': { derived: true },
    'keys/derived-signer': { type: 'ed25519', derived: true },
    'keys/convergent': { derived: true, convergent_encryption: true },
    'keys/convergent-128': { type: 'aes128-gcm96', derived: true, convergent_encryption: true },
    'keys/open': { exportable: true, allow_plaintext_backup: true, auto_rotate_period: '87600h' },
    'keys/trimmed': {},
    'keys/deleted': {},
    'config/keys': { disable_upsert: true },
    'cache-config': { size: 500 },
  });
  const encrypt = async (site: Site, key: string): Promise<string> =>
    (await write(site, `encrypt/${key}`, { plaintext, context })).ciphertext;
  const decrypts = async (site: Site, key: string, ciphertext?: string) =>
    assert.equal((await write(site, `decrypt/${key}`, { ciphertext, context })).plaintext, plaintext, key);

  const { public_key } = await read(source, 'wrapping_key');
  await write(source, 'keys/wrapper/import', { type: 'rsa-4096', public_key });
  const wrapped = (await read(source, 'byok-export/wrapper/open')).keys['1'];
  await fill({
    'keys/imported/import': { ciphertext: wrapped, derived: true, allow_rotation: true },
    'keys/imported-hmac/import': { ciphertext: wrapped, type: 'hmac' },
    'keys/public/import': {
      type: 'ecdsa-p256',
      public_key: generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({
        type: 'spki',
        format: 'pem',
      }),
    },
    'restore/restored': await read(source, 'backup/open'),
  });
  const byVersion: string[] = [];
  for (let version = 1; version <= 4; version++) {
    byVersion[version] = await encrypt(source, 'trimmed');
    await write(source, 'keys/trimmed/rotate');
  }
  await fill({
    'keys/trimmed/config': { min_decryption_version: 4, min_encryption_version: 5, deletion_allowed: true },
    'keys/trimmed/trim': { min_available_version: 2 },
  });
  const ciphertexts = new Map<string, string>();
  for (const key of [...ciphers, 'derived', 'convergent', 'imported', 'open', 'deleted'])
    ciphertexts.set(key, await encrypt(source, key));
  const proofs: [key: string, proof: object][] = [];
  for (const key of [...signers, 'derived-signer'])
    proofs.push([key, { signature: (await write(source, `sign/${key}`, input)).signature }]);
  for (const key of ['hmac', 'imported-hmac', 'aes256-gcm96', 'ed25519'])
    proofs.push([key, await write(source, `hmac/${key}`, input)]);
  const withLongContext = (site: Site) =>
    Promise.all([
      write(site, 'encrypt/convergent', { plaintext, context: longContext }),
      write(site, 'encrypt/convergent-128', { plaintext, context: longContext }),
      write(site, 'sign/derived-signer', { input: plaintext, context: longContext }),
    ]);
  const longResults = await withLongContext(source);
  if (isOpenBao) await source.must('DELETE', 'transit/keys/deleted/soft-delete');
  // Vault would change the derivation of a key that was imported into Holdfast.
  const losesImportedFlag = exported?.origin === 'holdfast' && !isOpenBao;

  return {
    'keys and settings read the same': await sameReads(
      [
        ...paths,
        ...['wrapper', 'imported', 'imported-hmac', 'public', 'restored'].map((key) => `keys/${key}`),
        'wrapping_key',
        'export/encryption-key/open',
      ],
      losesImportedFlag ? ['imported_key', 'imported_key_allow_rotation'] : [],
    ),
    async 'no key becomes exportable or restored'(target) {
      assert.match(
        (await target.call('GET', 'transit/export/encryption-key/derived')).text,
        /not exportable/,
      );
      assert.equal((await read(target, 'keys/open')).restore_info, undefined);
    },
    ...(isOpenBao && {
      async 'a soft-deleted key is unusable until it is restored'(target: Site) {
        await refuses(target, 'encrypt/deleted', { plaintext }, /soft-deleted/);
        await write(target, 'keys/deleted/soft-delete-restore');
      },
    }),
    async 'ciphertexts, signatures and HMACs stay valid'(target) {
      for (const [key, ciphertext] of ciphertexts) await decrypts(target, key, ciphertext);
      assert.equal(await encrypt(target, 'convergent'), ciphertexts.get('convergent'));
      for (const [key, proof] of proofs)
        assert.ok((await write(target, `verify/${key}`, { ...input, ...proof })).valid, key);
    },
    async 'a context above 1 KiB derives the same keys'(target) {
      assert.deepEqual(await withLongContext(target), longResults);
    },
    async 'archived versions can return, and trimmed ones cannot'(target) {
      await refuses(target, 'decrypt/trimmed', { ciphertext: byVersion[3] }, /too old/);
      await refuses(target, 'keys/trimmed/config', { min_decryption_version: 1 }, /available/);
      await write(target, 'keys/trimmed/config', { min_decryption_version: 2 });
      for (const ciphertext of byVersion.slice(2)) await decrypts(target, 'trimmed', ciphertext);
    },
    async 'every key rotates, and its old version stays valid'(target) {
      for (const key of new Set([...ciphers, ...signers, 'hmac', 'convergent', 'imported']))
        assert.equal((await write(target, `keys/${key}/rotate`)).latest_version, 2, key);
      for (const key of [...ciphers, 'convergent', 'imported']) {
        await decrypts(target, key, ciphertexts.get(key));
        await decrypts(target, key, await encrypt(target, key));
      }
      await refuses(target, 'keys/imported-hmac/rotate', {}, /does not allow rotation/);
      await write(target, 'keys/trimmed/rotate');
      await write(target, 'keys/trimmed/config', { min_decryption_version: 5 });
      await write(target, 'keys/trimmed/trim', { min_available_version: 3 });
      await write(target, 'keys/trimmed/config', { min_decryption_version: 3 });
      for (const ciphertext of byVersion.slice(3)) await decrypts(target, 'trimmed', ciphertext);
    },
    async 'a key that was wrapped for the source can be imported'(target) {
      await write(target, 'keys/late/import', { ciphertext: wrapped });
      await decrypts(target, 'late', ciphertexts.get('open'));
    },
  };
};
export default transit;

/**
 * Transit responds as OpenBao does, except for a list of differences, each with its reason. Keys move between the two, and still
 * decrypt and verify everything.
 */
import assert from 'node:assert/strict';
import { constants, createCipheriv, publicEncrypt, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { BLAME, type Compared, compareResponses, type Server, startBoth } from './beside.ts';

const NAMES = 'the sentence says what a name may be';
const PASTED = 'spaces come along when people paste';
const VAULT = 'Vault does it so, and OpenBao gave it up';
const NOTHING = 'input that cannot be read leaves no key behind';
const COUNTED = 'Vault counts the mistakes in a batch';
const LOST = 'a batch with an item that failed is no success';
const PLAINER = 'the sentence names the cause instead of the program that read it';
const SINCE = 'Vault 0.3 is no news to anybody';
const MISPLACED = 'a key_version that would be ignored is refused';

const KEYS: readonly Compared[] = [
  'POST sys/mounts/transit {"type":"transit"}',
  'POST transit/keys/a {}',
  'GET transit/keys/a',
  'POST transit/keys/x {"type":"nope"}',
  'POST transit/keys/x {"key_size":32}',
  'POST transit/keys/x {"type":"hmac"}',
  'POST transit/keys/x {"type":"hmac","key_size":3}',
  'POST transit/keys/h {"type":"hmac","key_size":32}',
  'POST transit/keys/x {"convergent_encryption":true}',
  'POST transit/keys/x {"type":"rsa-2048","derived":true}',
  'POST transit/keys/x {"type":"ed25519","derived":true,"convergent_encryption":true}',
  'POST transit/keys/x {"auto_rotate_period":"5m"}',
  ['POST transit/keys/-a {}', NAMES],
  'POST transit/keys/a.b-c_d {"auto_rotate_period":"24h"}',
  'POST transit/keys/c {"derived":true,"convergent_encryption":true,"exportable":true,"allow_plaintext_backup":true}',
  'POST transit/keys/e {"type":"ecdsa-p256"}',
  'POST transit/keys/r {"type":"rsa-2048"}',
  'POST transit/keys/d {"type":"ed25519","derived":true}',
  'GET transit/keys/d?context=eA==',
  'GET transit/keys/d?context=!',
  'GET transit/keys/none',
  'POST transit/keys/soft {"exportable":true,"allow_plaintext_backup":true}',
  'DELETE transit/keys/soft/soft-delete',
  'GET transit/keys/soft',
  'POST transit/encrypt/soft {"plaintext":"aGk="}',
  'POST transit/hmac/soft {"input":"aGk="}',
  ['GET transit/export/encryption-key/soft', BLAME],
  ['GET transit/backup/soft', BLAME],
  ['POST transit/keys/soft/rotate {}', BLAME],
  'POST transit/keys/soft/config {"deletion_allowed":true}',
  'POST transit/keys/soft/soft-delete-restore {}',
  'POST transit/encrypt/soft {"plaintext":"aGk="}',
  'DELETE transit/keys/none/soft-delete',
  'POST transit/keys/none/soft-delete-restore {}',
  'DELETE transit/keys/soft',
  'DELETE transit/keys/none',
  'POST transit/keys/none/config {}',
  'POST transit/keys/none/rotate {}',
  'POST transit/keys/none/trim {}',
  'LIST transit/keys',
  'GET transit/export/encryption-key/a',
  'GET transit/export/encryption-key/c/9',
  'GET transit/export/encryption-key/c/x',
  'GET transit/export/signing-key/c',
  'GET transit/export/public-key/c',
  'GET transit/export/public-key/e',
  'GET transit/export/public-key/r',
  'GET transit/export/hmac-key/c?format=pem',
  'GET transit/export/x/c',
  'GET transit/backup/a',
  'GET transit/backup/none',
  'POST transit/restore {}',
  ['POST transit/restore {"backup":"aaaa"}', PLAINER],
  'GET transit/cache-config',
  'POST transit/cache-config {"size":5}',
  'POST transit/cache-config {"size":50}',
  'GET transit/config/keys',
  'GET transit/wrapping_key',
  'POST transit/keys/i/import {}',
  'POST transit/keys/i/import {"ciphertext":"aaaa"}',
  'POST transit/keys/i/import {"ciphertext":"!"}',
  'POST transit/keys/i/import {"ciphertext":"aaaa","type":"q"}',
  'POST transit/keys/i/import {"ciphertext":"aaaa","hash_function":"md5"}',
  'POST transit/keys/e/import {"ciphertext":"aaaa"}',
  'POST transit/keys/e/import_version {"ciphertext":"aaaa"}',
  'POST transit/keys/i/import {"public_key":"x","type":"ecdsa-p256"}',
  'POST transit/keys/e/csr {}',
  'POST transit/keys/a/csr {}',
  'POST transit/keys/e/csr {"csr":"x"}',
  'POST transit/keys/e/set-certificate {"certificate_chain":"x"}',
  'GET transit/byok-export/e/c',
  'GET transit/byok-export/r/none',
  'GET transit/byok-export/r/a',
];

const CIPHERTEXTS: readonly Compared[] = [
  'POST transit/encrypt/a {}',
  'POST transit/encrypt/a {"plaintext":""}',
  'POST transit/encrypt/a {"plaintext":"YQ"}',
  'POST transit/encrypt/a {"plaintext":"YQ==\\n"}',
  'POST transit/encrypt/a {"plaintext":"_-8="}',
  'POST transit/encrypt/a {"plaintext":"","key_version":9}',
  'POST transit/encrypt/a {"plaintext":"","key_version":-1}',
  'ct=data.ciphertext POST transit/encrypt/a {"plaintext":"eA==","associated_data":"eA=="}',
  'POST transit/decrypt/a {"ciphertext":"$ct"}',
  'POST transit/decrypt/a {"ciphertext":"$ct","associated_data":"eA=="}',
  'POST transit/decrypt/a {"ciphertext":"$ct","associated_data":"!"}',
  ['POST transit/decrypt/a {"ciphertext":" $ct","associated_data":"eA=="}', PASTED],
  'POST transit/decrypt/a {}',
  'POST transit/decrypt/a {"ciphertext":"x"}',
  'POST transit/decrypt/a {"ciphertext":"vault:v1"}',
  'POST transit/decrypt/a {"ciphertext":"vault:vx:aaaa"}',
  'POST transit/decrypt/a {"ciphertext":"vault:v7:aaaa"}',
  'POST transit/decrypt/a {"ciphertext":"vault:v1:aaaa"}',
  'POST transit/decrypt/a {"ciphertext":"vault:v1:!"}',
  'POST transit/decrypt/none {"ciphertext":"$ct"}',
  'POST transit/decrypt/e {"ciphertext":"$ct"}',
  'POST transit/encrypt/e {"plaintext":""}',
  'POST transit/encrypt/c {"plaintext":""}',
  'POST transit/encrypt/c {"plaintext":"","context":"eA=="}',
  ['POST transit/encrypt/c {"plaintext":"","context":"eA==","nonce":"MTIzNDU2Nzg5MDEy"}', VAULT],
  'POST transit/encrypt/new {"plaintext":""}',
  ['POST transit/encrypt/new2 {"plaintext":"","type":"rsa-2048"}', VAULT],
  'POST transit/encrypt/new3 {"plaintext":"","type":"ecdsa-p256"}',
  'POST transit/encrypt/new3 {"plaintext":"","convergent_encryption":true}',
  'POST transit/encrypt/new3 {"plaintext":"!"}',
  ['GET transit/keys/new3', NOTHING],
  'POST transit/encrypt/a {"batch_input":[]}',
  'POST transit/encrypt/a {"batch_input":[1]}',
  ['POST transit/encrypt/a {"batch_input":[{}]}', COUNTED],
  'POST transit/encrypt/a {"batch_input":[{"plaintext":"","reference":"r"},{"plaintext":"!"}]}',
  'POST transit/encrypt/a {"batch_input":[{"plaintext":""},{"plaintext":"!"}],"partial_failure_response_code":207}',
  'POST transit/encrypt/a {"batch_input":[{"plaintext":""},{"plaintext":"!"}],"partial_failure_response_code":999}',
  'POST transit/encrypt/a {"batch_input":[{"plaintext":"","context":"eA=="},{"plaintext":""}]}',
  'POST transit/decrypt/a {"batch_input":[{"ciphertext":"x"},{"ciphertext":""}]}',
  'POST transit/encrypt/r {"plaintext":"","associated_data":"eA=="}',
  ['POST transit/encrypt/r {"batch_input":[{"plaintext":"","associated_data":"eA=="}]}', LOST],
  'POST transit/decrypt/r {"ciphertext":"vault:v1:aaaa"}',
  'POST transit/rewrap/a {"ciphertext":"$ct"}',
  'POST transit/rewrap/a {"batch_input":[{"ciphertext":"x","reference":"z"}]}',
  'POST transit/datakey/wrapped/a {"bits":512}',
  'POST transit/datakey/wrapped/a {"bits":5}',
  'POST transit/datakey/x/a {}',
  'POST transit/datakey/wrapped/e {}',
];

const SIGNATURES: readonly Compared[] = [
  'mac=data.hmac POST transit/hmac/a {"input":"eA=="}',
  'POST transit/hmac/a/sha2-512 {"input":"eA=="}',
  ['POST transit/hmac/a {"input":"eA==","algorithm":"md5"}', PLAINER],
  'POST transit/hmac/a/none {"input":"eA=="}',
  'POST transit/hmac/a {}',
  'POST transit/hmac/a {"input":"eA==","key_version":7}',
  'POST transit/hmac/a {"batch_input":[{"input":"eA==","reference":"q"},{},{"input":"!"}]}',
  'POST transit/verify/a {"input":"eA==","hmac":"$mac"}',
  'POST transit/verify/a {"input":"eQ==","hmac":"$mac"}',
  'POST transit/verify/a {"input":"eQ==","hmac":"x"}',
  'POST transit/verify/a {"input":"eQ=="}',
  'POST transit/verify/a {"batch_input":[{"input":"eA==","hmac":"$mac"},{"input":"","hmac":"$mac"},{"input":"","hmac":"q"}]}',
  'POST transit/verify/a {"batch_input":[{"input":"eA==","hmac":"$mac"},{"input":"eA=="}]}',
  'POST transit/verify/a {"batch_input":[{"input":"eA==","hmac":"$mac"},{"input":"eA==","signature":"x"}]}',
  'POST transit/sign/a {"input":"eA=="}',
  'POST transit/sign/none {"input":"eA=="}',
  'signature=data.signature POST transit/sign/e {"input":"eA=="}',
  'jws=data.signature POST transit/sign/e {"input":"eA==","marshaling_algorithm":"jws"}',
  'POST transit/sign/e {}',
  'POST transit/sign/e/md5 {"input":"eA=="}',
  'POST transit/sign/e {"input":"eA==","algorithm":"md5"}',
  'POST transit/sign/e {"input":"eA==","hash_algorithm":"none"}',
  'POST transit/sign/e {"input":"eA==","key_version":4}',
  'POST transit/sign/e {"input":"","prehashed":true}',
  'POST transit/verify/e {"input":"eA==","signature":"$signature"}',
  'POST transit/verify/e {"input":"eA==","signature":"$jws"}',
  'POST transit/verify/e {"input":"eA==","signature":"$jws","marshaling_algorithm":"jws"}',
  'POST transit/verify/e {"input":"eA==","signature":"vault:v1:aaaa"}',
  'POST transit/verify/e {"input":"eA==","signature":"vault:v8:aaaa"}',
  'POST transit/sign/d {"input":"eA=="}',
  'POST transit/sign/d {"input":"eA==","context":"eA=="}',
  'POST transit/sign/d {"batch_input":[{"input":"eA==","context":"eA==","reference":"1"},{"input":"eA=="},{}]}',
  'signature=data.signature POST transit/sign/r {"input":"eA=="}',
  'POST transit/sign/r {"input":"eA==","signature_algorithm":"x"}',
  'POST transit/sign/r {"input":"eA==","salt_length":"x"}',
  'POST transit/sign/r {"input":"eA==","salt_length":"900"}',
  'POST transit/sign/r {"input":"eA==","prehashed":true}',
  'POST transit/sign/r {"input":"eA==","prehashed":true,"signature_algorithm":"pkcs1v15"}',
  'POST transit/verify/r {"input":"eA==","signature":"$signature"}',
  'POST transit/verify/r {"input":"eA==","signature":"$signature","salt_length":"hash"}',
  'POST transit/verify/r {"input":"eA==","signature":"$signature","signature_algorithm":"q"}',
  'POST transit/hash {"input":"eA=="}',
  'POST transit/hash {"input":"!"}',
  'POST transit/hash {}',
  'POST transit/random {"bytes":0}',
  'POST transit/random/8 {"format":"x"}',
];

const SETTINGS: readonly Compared[] = [
  'POST transit/keys/a/rotate {}',
  'POST transit/keys/a/config {"min_decryption_version":7}',
  'POST transit/keys/a/config {"min_encryption_version":1,"min_decryption_version":2}',
  ['POST transit/keys/a/config {"min_decryption_version":0}', SINCE],
  'POST transit/keys/a/config {"min_decryption_version":2,"min_encryption_version":2}',
  'POST transit/encrypt/a {"plaintext":"","key_version":1}',
  'POST transit/decrypt/a {"ciphertext":"$ct","associated_data":"eA=="}',
  'POST transit/hmac/a {"input":"eA==","key_version":1}',
  'POST transit/verify/a {"input":"eA==","hmac":"$mac"}',
  'POST transit/keys/a/trim {}',
  'POST transit/keys/a/trim {"min_available_version":3}',
  'POST transit/keys/a/trim {"min_available_version":2}',
  'POST transit/keys/a/trim {"min_available_version":1}',
  'POST transit/keys/a/config {"min_decryption_version":1}',
  'DELETE transit/keys/a',
  'POST transit/keys/a/config {"deletion_allowed":true}',
  'DELETE transit/keys/a',
  'GET transit/keys/a',
  'POST transit/config/keys {"disable_upsert":true}',
  'POST transit/encrypt/new9 {"plaintext":""}',
];

const XCHACHA = [
  'POST transit/keys/xc {"type":"xchacha20-poly1305"}',
  'POST transit/encrypt/xc2 {"type":"xchacha20-poly1305","plaintext":""}',
  'xc=data.ciphertext POST transit/encrypt/xc {"plaintext":"YQ==","associated_data":"Yg=="}',
  'POST transit/decrypt/xc {"ciphertext":"$xc","associated_data":"Yg=="}',
  'POST transit/decrypt/xc {"ciphertext":"$xc"}',
  'POST transit/decrypt/xc {"ciphertext":"vault:v1:AAAAAAAAAAAAAAAAAAAAAAAA"}',
];

const LOOSE_TYPES: readonly Compared[] = [
  'nil=data.ciphertext POST transit/encrypt/loose {"plaintext":null}',
  'POST transit/decrypt/loose {"ciphertext":"$nil"}',
  'POST transit/keys/signer {"type":"ed25519"}',
  'POST transit/keys/signer/rotate {}',
  ['POST transit/sign/signer {"batch_input":[{"input":"YQ==","key_version":"1","reference":7}]}', MISPLACED],
  [
    'POST transit/hmac/signer {"batch_input":[{"input":"YQ==","key_version":"1"},{"input":"","key_version":1}]}',
    MISPLACED,
  ],
  'POST transit/verify/signer {"batch_input":[{"input":"YQ==","hmac":"vault:v1:YQ==","key_version":"1"}]}',
];

test('keys, ciphertexts and signatures get the same responses as in OpenBao', (t) =>
  compareResponses(t, [...KEYS, ...CIPHERTEXTS, ...SIGNATURES, ...XCHACHA, ...LOOSE_TYPES, ...SETTINGS]));

const PASSING = [
  { type: 'aes128-gcm96' },
  { type: 'aes256-gcm96', derived: true },
  { type: 'chacha20-poly1305', derived: true, convergent_encryption: true },
  { type: 'xchacha20-poly1305' },
  { type: 'xchacha20-poly1305', derived: true, convergent_encryption: true },
  { type: 'ed25519' },
  { type: 'ed25519', derived: true },
  { type: 'ecdsa-p256' },
  { type: 'ecdsa-p384' },
  { type: 'ecdsa-p521' },
  { type: 'rsa-2048' },
  { type: 'rsa-4096' },
];

async function must(server: Server, method: string, path: string, body?: object): Promise<AnyJson> {
  const asked = { method, path: `transit/${path}`, body, token: server.rootToken, headers: {} };
  const { status, json } = await server.ask(asked);
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(json)}`);
  return json.data;
}

test('a key that is restored on the other server decrypts and verifies what the original produced', async (t) => {
  const servers = await startBoth(t);
  for (const server of servers) {
    await server.ask({
      method: 'POST',
      path: 'sys/mounts/transit',
      body: { type: 'transit' },
      token: server.rootToken,
      headers: {},
    });
  }
  const input = Buffer.from('data').toString('base64');
  const context = Buffer.from('context').toString('base64');
  for (const [from, to] of [servers, [...servers].reverse()] as [Server, Server][]) {
    for (const [i, options] of PASSING.entries()) {
      const name = `${servers.indexOf(from)}-${i}`;
      const what = `${name} ${JSON.stringify(options)}`;
      await must(from, 'POST', `keys/${name}`, {
        ...options,
        exportable: true,
        allow_plaintext_backup: true,
      });
      const uses: [string, object, object][] = [];
      const { hmac } = await must(from, 'POST', `hmac/${name}`, { input });
      uses.push(['verify', { input, hmac }, { valid: true }]);
      if (!/^e/.test(options.type)) {
        const { ciphertext } = await must(from, 'POST', `encrypt/${name}`, { plaintext: input, context });
        uses.push(['decrypt', { ciphertext, context }, { plaintext: input }]);
        if (options.convergent_encryption) {
          uses.push(['encrypt', { plaintext: input, context }, { ciphertext, key_version: 1 }]);
        }
      }
      for (const form of /^[er]/.test(options.type)
        ? [{}, { hash_algorithm: 'sha3-512' }, { prehashed: true }]
        : []) {
        const message = 'prehashed' in form ? Buffer.alloc(32, 7).toString('base64') : input;
        const body = { input: message, context, ...form };
        const { signature } = await must(from, 'POST', `sign/${name}`, body);
        uses.push(['verify', { ...body, signature }, { valid: true }]);
      }
      const { backup } = await must(from, 'GET', `backup/${name}`);
      await must(to, 'POST', 'restore', { backup });
      for (const [verb, body, expected] of uses) {
        assert.deepEqual(await must(to, 'POST', `${verb}/${name}`, body), expected, `${verb} ${what}`);
      }
    }
  }
});

/** Wraps a key as Vault's documentation describes. */
function wrapped(wrappingKey: string, key: Uint8Array): string {
  const aesKey = randomBytes(32);
  const cipher = createCipheriv('id-aes256-wrap-pad', aesKey, Buffer.from('a65959a6', 'hex'));
  const padding = constants.RSA_PKCS1_OAEP_PADDING;
  const encrypted = publicEncrypt({ key: wrappingKey, padding, oaepHash: 'sha256' }, aesKey);
  return Buffer.concat([encrypted, cipher.update(key), cipher.final()]).toString('base64');
}

test('a derived key that both servers imported decrypts on each what the other encrypted', async (t) => {
  const servers = await startBoth(t);
  const [one, other] = servers;
  const plaintext = Buffer.from('data').toString('base64');
  const context = Buffer.from('context').toString('base64');
  for (const server of servers) {
    const headers = {};
    const body = { type: 'transit' };
    await server.ask({ method: 'POST', path: 'sys/mounts/transit', body, token: server.rootToken, headers });
  }
  for (const type of ['aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305']) {
    const key = randomBytes(32);
    for (const server of servers) {
      const { public_key: wrappingKey } = await must(server, 'GET', 'wrapping_key');
      const ciphertext = wrapped(wrappingKey, key);
      await must(server, 'POST', `keys/${type}/import`, { type, derived: true, ciphertext });
    }
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      const { ciphertext } = await must(from, 'POST', `encrypt/${type}`, { plaintext, context });
      assert.deepEqual(await must(to, 'POST', `decrypt/${type}`, { ciphertext, context }), { plaintext });
    }
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBase64 } from '../../../base/bytes.ts';
import { openBox } from '../../../base/sealed-box.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { rootKeyId } from '../../../storage/barrier/root-keys.ts';
import { loadPair, storeKeyPair } from '../../link/enroll/credentials.ts';
import { requestRootKey, type SendRootKeyRequest, serveRootKeyRequest } from './exchange.ts';

const { crypto, entropy } = testEnv();
const rootKey = entropy.bytes(32);
const id = rootKeyId(crypto, rootKey);
const [enrolled, other] = [storeKeyPair(crypto.x25519Generate()), storeKeyPair(crypto.x25519Generate())];

const primary: SendRootKeyRequest = (request) =>
  serveRootKeyRequest(
    crypto,
    { heldRootKey: () => rootKey.slice() },
    request,
    async (key) => toBase64(key) === enrolled.publicKey,
  );

test('the stored package key does not open a recorded response', async () => {
  const received = await requestRootKey(crypto, enrolled, id, async (request) => {
    const answer = await primary(request);
    assert.equal(openBox(crypto, loadPair(enrolled), 'root key', answer.sealed), undefined);
    return answer;
  });
  assert.deepEqual(received, rootKey);
});

test('a connection yields no root key without the private package key', async () => {
  await assert.rejects(requestRootKey(crypto, other, id, primary), /without valid credentials/);
  await assert.rejects(
    requestRootKey(crypto, { ...other, publicKey: enrolled.publicKey }, id, primary),
    /did not send/,
  );
});

test('a key with another ID, and a malformed public key, are refused', async () => {
  await assert.rejects(requestRootKey(crypto, enrolled, 'another', primary), /did not send/);
  const cut: SendRootKeyRequest = (request) =>
    primary({ ...request, ephemeralKey: request.ephemeralKey.slice(1) });
  await assert.rejects(requestRootKey(crypto, enrolled, id, cut), /not an X25519 key/);
});

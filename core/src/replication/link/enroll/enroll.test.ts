import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { openBox, sealTo } from '../../../base/sealed-box.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { isRefusal } from '../../../base/testing/refusal.ts';
import { mapStore } from '../../../storage/engine/testing/map-store.ts';
import {
  activationPayload,
  addressOfJwt,
  isJwt,
  linkOfPayload,
  openActivation,
  sealActivation,
} from './activation.ts';
import { dialAddress } from './address.ts';
import { createNodeCa, createSecondaryLeaf, createSetCa } from './ca.ts';
import { generateKeyPair, loadKeyPair, parsePublicKey } from './public-key.ts';
import { checkSecondaryId, SecondaryRegistry } from './registry.ts';

const PAIR_KEY = 'own/test/public-key';
const registry = new SecondaryRegistry('own/test/secondaries/');
const env = testEnv();
const { crypto } = env;
/** The activation token that the Vault guide of 2018 shows. */
const GUIDE_JWT =
  'eyJhbGciOiJFUzUxMiIsInR5cCI6IkpXVCJ9.eyJhZGRyIjoiaHR0cDovLzEzLjU3LjIwLjQxOjgyMDAiLCJleHAiOjE1MjkzMzkzMzEsImlhdCI6MTUyOTMzNzUzMSwianRpIjoiZDZmMmMzZTItMTZjNS1mNTU0LWYxMzAtNzMzZDE0OWNiNTIzIiwidHlwZSI6IndyYXBwaW5nIn0.MIGI';

const isBad = isRefusal(400);

test('a sealed box opens only for its key and purpose, and only if unmodified', () => {
  const mine = crypto.x25519Generate();
  const other = crypto.x25519Generate();
  const box = sealTo(crypto, mine.publicKey, 'bootstrap', utf8('secret'));
  assert.deepEqual(openBox(crypto, mine, 'bootstrap', box), utf8('secret'));
  assert.equal(openBox(crypto, other, 'bootstrap', box), undefined);
  assert.equal(openBox(crypto, mine, 'activation', box), undefined);
  for (let i = 0; i < box.length; i++) {
    const changed = box.slice();
    changed[i] = (changed[i] as number) ^ 1;
    assert.equal(openBox(crypto, mine, 'bootstrap', changed), undefined, `byte ${i}`);
  }
  assert.equal(openBox(crypto, mine, 'bootstrap', box.slice(0, 20)), undefined);
});

test('an activation payload decodes to the link it was created from', async () => {
  const { authority, server } = await createSetCa(env, 'set');
  const client = await createSecondaryLeaf(env, authority, 'b');
  const payload = activationPayload(crypto, {
    mode: 'dr',
    id: 'b',
    setId: 'set',
    clusterAddress: 'https://a.example:8201',
    apiAddress: 'https://a.example:8200',
    authority: authority.certificate,
    server: server.certificate,
    client,
  });
  const pair = crypto.x25519Generate();
  const { setId, link } = linkOfPayload(crypto, JSON.parse(JSON.stringify(payload)), pair);
  assert.equal(setId, 'set');
  assert.equal(link.secondaryId, 'b');
  assert.equal(link.primaryAddress, 'a.example:8201');
  const token = sealActivation(crypto, pair.publicKey, payload);
  assert.equal(isJwt(token), false);
  assert.deepEqual(openActivation(crypto, pair, token), JSON.parse(JSON.stringify(payload)));
  assert.equal(openActivation(crypto, crypto.x25519Generate(), token), undefined);
  assert.equal(openActivation(crypto, undefined, token), undefined, 'a cluster without a key of its own');
  for (const none of ['', 'a word', token.slice(0, 40), `B${token}`]) {
    assert.throws(() => openActivation(crypto, undefined, none), /could not be parsed/, none);
  }
  for (const name of Object.keys(payload).filter((name) => !['mode', 'primary_api_addr'].includes(name))) {
    assert.throws(() => linkOfPayload(crypto, { ...payload, [name]: undefined }, pair), isBad, name);
    assert.throws(() => linkOfPayload(crypto, { ...payload, [name]: 7 }, pair), isBad, name);
  }
});

test('the address in a wrapping JWT is read without trusting the rest', () => {
  assert.equal(isJwt(GUIDE_JWT), true);
  assert.equal(addressOfJwt(GUIDE_JWT), 'http://13.57.20.41:8200');
  assert.equal(addressOfJwt('a.e30.b'), '');
  assert.throws(() => addressOfJwt('a.b.c'), isBad);
  assert.throws(() => addressOfJwt('a..c'), isBad);
});

test('an address consists of a host and a port only', () => {
  const rows: [string, string | undefined][] = [
    ['https://a.example:8201', 'a.example:8201'],
    ['a.example', 'a.example:8201'],
    ['10.0.0.1:9', '10.0.0.1:9'],
    ['https://[::1]:8201/', '[::1]:8201'],
    ['user@a:1', undefined],
    ['a:0', undefined],
    ['a:65536', undefined],
    ['https://a/b', undefined],
    ['a b', undefined],
    ['', undefined],
  ];
  for (const [text, expected] of rows) assert.equal(dialAddress(text), expected, text);
});

test('ids of secondaries are names, unique, and listed in order', async () => {
  const store = mapStore();
  const row = { pin: 'p', created: 0, expires: 1, usedBy: undefined };
  await store.transact(async (tx) => {
    await registry.add(tx, { ...row, id: 'b' });
    await registry.add(tx, { ...row, id: 'a.1-x' });
  });
  await assert.rejects(
    store.transact((tx) => registry.add(tx, { ...row, id: 'b' })),
    isBad,
  );
  await assert.rejects(
    store.transact((tx) => registry.remove(tx, 'c')),
    isBad,
  );
  await store.transact((tx) => registry.remove(tx, 'b'));
  assert.deepEqual(
    (await store.read((tx) => registry.list(tx))).map(({ id }) => id),
    ['a.1-x'],
  );
  for (const id of ['', 'a/b', '.a', 'a.', '-a', 'a b', 'x'.repeat(129), '\u0000']) {
    assert.throws(() => checkSecondaryId(id), isBad, JSON.stringify(id));
  }
});

test('a new key pair replaces the last, and its public half is recognised', async () => {
  const store = mapStore();
  assert.equal(await store.read((tx) => loadKeyPair(tx, PAIR_KEY)), undefined);
  await generateKeyPair(store, PAIR_KEY, crypto);
  const second = await generateKeyPair(store, PAIR_KEY, crypto);
  assert.deepEqual(parsePublicKey(second), (await store.read((tx) => loadKeyPair(tx, PAIR_KEY)))?.publicKey);
  for (const bad of ['', 'AAAA', `A${second}`, '!!']) assert.throws(() => parsePublicKey(bad), isBad, bad);
});

test('the validity of the certificates of links and nodes does not depend on the clock', async () => {
  const { authority, server } = await createSetCa(env, 'set');
  const all = [
    authority,
    server,
    await createSecondaryLeaf(env, authority, 'b'),
    (await createNodeCa(env)).identity,
  ];
  for (const { certificate } of all) {
    const { validFrom, validTo } = new X509Certificate(certificate);
    assert.match(`${validFrom} ${validTo}`, /1970.*9999/);
  }
});

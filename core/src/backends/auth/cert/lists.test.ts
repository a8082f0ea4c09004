import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBase64 } from '../../../base/bytes.ts';
import { UNPACED } from '../../../base/pace.ts';
import { certify, longRevocationList, revocationList } from '../../../base/x509/testing/authority.ts';
import { handlerFixture } from '../../../requests/kernel/testing/call.ts';
import { certNode } from '../../../testing/backends/cert.ts';
import { warmReads } from '../../../testing/reads.ts';
import { groupedSerials, isListed, putList, type Write } from './lists.ts';

const root = await certify('CN=Root', { authority: {} });
const web = await certify('CN=web', { issuer: root });

test('a login and a renewal read no more with other CRLs, and follow each change', async () => {
  const { env, ask, write, remove, login, readsOfLogin } = await certNode();
  await write('certs/web', { certificate: root.pem });
  const { auth } = await ask('auth/cert/login', web);
  const renew = () => ask('auth/token/renew-self', web, auth.client_token);
  const reads = async () => [await readsOfLogin(web), await warmReads(env, renew)];
  const before = await reads();
  // Each has serial numbers of every group.
  const crl = toBase64(longRevocationList(256));
  for (let n = 0; n < 5; n++) await write(`crls/other-${n}`, { crl });
  assert.deepEqual(await reads(), before);

  await write('crls/other-2', { crl: (await revocationList(root, [web])).pem });
  assert.match(await login(web), /^no chain matching/);
  assert.match(String((await renew()).errors), /no chain matching/);
  await remove('crls/other-2');
  assert.equal(await login(web), 'web');
  assert.equal((await renew()).errors, undefined);
});

test('serial numbers of any sign and length are found, and none by its low bits alone', async () => {
  const { store, instance } = handlerFixture();
  const listed = [0n, 1n, -1n, 128n, -129n, 2n ** 31n, 2n ** 32n - 2n, -(2n ** 40n) - 7n, 2n ** 150n + 5n];
  const write: Write = (work) => store.transact(async (tx) => work(await instance.view(tx)));
  const serials = await groupedSerials(listed.map(String), UNPACED);
  await putList(write, 'list', { nextUpdate: undefined, serials }, undefined);
  const has = (serial: bigint) => store.read((tx) => isListed(tx, instance, [serial]));
  for (const serial of listed)
    assert.deepEqual([await has(serial), await has(serial + 2n ** 160n)], [true, false], String(serial));
});

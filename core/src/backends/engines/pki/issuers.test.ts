import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EC, parsed, pkiWorld, serialsOn } from '../../../testing/backends/pki.ts';

test("an intermediate finds its key and its parent, and its revocation appears on that parent's CRL", async () => {
  const { write, read, csr, issue, refuses, root } = await pkiWorld();
  const signed = await write('root/sign-intermediate', {
    csr: await csr(),
    common_name: 'Sub CA',
    ttl: '9000h',
    max_path_length: 0,
  });
  assert.equal(signed.expiration, root.expiration);
  const [id] = (await write('intermediate/set-signed', { certificate: signed.certificate })).imported_issuers;
  const leaf = await issue({}, `issuer/${id}/issue/web`);
  assert.deepEqual(leaf.ca_chain, [signed.certificate, root.certificate]);
  assert.ok(parsed(leaf).checkIssued(parsed(signed)));
  await refuses(`issuer/${id}/sign-intermediate`, { csr: await csr() }, /max path length of zero/);
  await write(`issuer/${id}/revoke`);
  assert.deepEqual(serialsOn(await read('crl')), [signed.serial_number]);
  await refuses(`issuer/${id}/issue/web`, { common_name: 'a.example.com' }, /only had usage/);
  await refuses(`issuer/${id}`, { usage: 'issuing-certificates' }, /was revoked/);
});

test('roots that sign each other have each certificate once in their chain, and share the CRL of their twin', async () => {
  const { write, read, patch, issue, root } = await pkiWorld();
  const next = await write('root/rotate/internal', { ...EC, common_name: 'Next CA' });
  const { csr } = await write('intermediate/cross-sign', { common_name: 'Next CA', key_ref: next.key_id });
  const crossed = [
    await write('root/sign-intermediate', { csr }),
    await write('issuer/next/sign-self-issued', { certificate: root.certificate }),
  ];
  const { imported_issuers } = await write('issuers/import/cert', {
    pem_bundle: crossed.map((one) => one.certificate).join('\n'),
  });
  await write('root/replace');
  const leaf = await issue();
  assert.deepEqual(
    leaf.ca_chain,
    [next, crossed[0], root, crossed[1]].map((one) => one.certificate),
  );
  await write('revoke', { serial_number: leaf.serial_number });
  assert.deepEqual(serialsOn(await read(`issuer/${imported_issuers[0]}/crl/pem`)), [leaf.serial_number]);
  assert.deepEqual(serialsOn(await read('issuer/root/crl/der')), []);
  await patch('issuer/next', { manual_chain: 'self' });
  assert.equal((await read('cert/ca_chain')).ca_chain, next.certificate);
});

test('an issuer that is deleted and imported again lists the revocations from before and from between', async () => {
  const { write, read, remove, ask, issue, root } = await pkiWorld();
  const serials = [(await issue()).serial_number, (await issue()).serial_number];
  await write('revoke', { serial_number: serials[0] });
  await remove('root');
  assert.deepEqual(
    [(await ask('read', 'ca/pem')).status, (await ask('read', 'issuer/root/pem')).status],
    [204, 500],
  );
  await write('revoke', { serial_number: serials[1] });
  const imported = await write('issuers/import/bundle', { pem_bundle: root.certificate });
  assert.equal((await ask('read', `issuer/${imported.imported_issuers[0]}/crl`)).status, 404);
  await write('keys/import', { pem_bundle: root.private_key.replaceAll('\n', ' ') });
  assert.deepEqual(serialsOn(await read('crl/pem')), serials);
});

test('a bundle with a fault leaves nothing behind', async () => {
  const { issue, refuses, list, csr } = await pkiWorld();
  const { private_key, certificate } = await issue();
  for (const [rest, why] of [
    [certificate, /non-CA/],
    [certificate.slice(0, -30), /END line/],
    [await csr(), /request/],
    [private_key.replaceAll('EC PRIV', 'ENCRYPTED PRIV'), /decrypt it/],
  ]) {
    await refuses('config/ca', { pem_bundle: `${private_key}\n${rest}` }, why);
  }
  assert.deepEqual([(await list('keys')).length, (await list('issuers')).length], [2, 1]);
});

test('a root takes a named key, and becomes the default where the mount follows the latest', async () => {
  const { write, read, ask } = await pkiWorld();
  const key = await write('keys/generate/exported', { ...EC, key_name: 'mine' });
  await write('config/keys', { default: 'mine' });
  await write('config/issuers', { default: 'root', default_follows_latest_issuer: true });
  const made = await write('root/generate/existing', { common_name: 'New CA' });
  assert.deepEqual(
    [made.key_id, made.private_key, (await read('cert/ca')).certificate],
    [key.key_id, undefined, made.certificate],
  );
  assert.equal((await ask('delete', 'key/mine')).status, 400);
});

test('certificates name the URLs of their issuer, or else the filled templates of the mount', async () => {
  const { write, patch, issue, refuses, root } = await pkiWorld();
  await write('config/urls', {
    issuing_certificates: '{{cluster_aia_path}}/{{issuer_id}}',
    enable_templating: true,
  });
  await refuses('issue/web', { common_name: 'a.example.com' }, /aia_path/);
  await write('config/cluster', { aia_path: 'http://pki.example' });
  assert.equal(parsed(await issue()).infoAccess, `CA Issuers - URI:http://pki.example/${root.issuer_id}`);
  await patch('issuer/root', { ocsp_servers: 'http://ocsp.example' });
  assert.equal(parsed(await issue()).infoAccess, 'OCSP - URI:http://ocsp.example');
});

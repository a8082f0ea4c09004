/** What an issuer refuses to sign, because no client would accept it or because it would lack something. */
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { webcrypto } from 'node:crypto';
import { test } from 'node:test';
import * as x509 from '@peculiar/x509';
import { certify, chainPem, pkcs7Bundle, SERVER } from '../../../base/x509/testing/authority.ts';
import { EC, pkiWorld } from '../../../testing/backends/pki.ts';

const ANY_NAME = { ...EC, allow_any_name: true, enforce_hostnames: false, allowed_uri_sans: '*', ttl: '1h' };

async function csrOf(name: string, ...extensions: x509.Extension[]): Promise<string> {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const csr = await x509.Pkcs10CertificateRequestGenerator.create(
    { name, keys, signingAlgorithm, extensions },
    webcrypto,
  );
  return csr.toString('pem');
}

function basicConstraints({ certificate }: { certificate: string }) {
  const found = new x509.X509Certificate(certificate).getExtension(x509.BasicConstraintsExtension);
  return [found?.ca, found?.pathLength, found?.critical];
}

/** The default issuer is an intermediate "sub" below a root "top" with these limits. */
async function hierarchy(limits: object) {
  const world = await pkiWorld();
  const { write } = world;
  await write('root/generate/internal', {
    ...EC,
    common_name: 'Top CA',
    issuer_name: 'top',
    ttl: '800h',
    ...limits,
  });
  const { certificate } = await write('issuer/top/sign-intermediate', {
    csr: await world.csr(),
    common_name: 'Sub CA',
    ttl: '700h',
  });
  const [id] = (await write('intermediate/set-signed', { certificate })).imported_issuers;
  await write(`issuer/${id}`, { issuer_name: 'sub' });
  await write('config/issuers', { default: 'sub' });
  await write('roles/web', ANY_NAME);
  return world;
}

test('the name constraints of the whole chain hold on every path that signs', async () => {
  const { refuses, issue, write, list, patch } = await hierarchy({
    permitted_dns_domains: 'example.org',
    excluded_dns_domains: 'bad.example.org',
    permitted_ip_ranges: '10.0.0.0/8',
    permitted_email_addresses: 'example.org',
    permitted_uri_domains: 'example.org',
  });
  const common_name = 'www.example.org';
  await issue({
    common_name,
    alt_names: 'a@example.org',
    ip_sans: '10.0.0.1',
    uri_sans: 'spiffe://example.org/a',
  });
  await write('sign-verbatim', { csr: await csrOf(`CN=${common_name}`), ttl: '1h' });
  const stored = await list('certs');
  const outside = /not authorized to sign for this name/;
  for (const names of [
    { common_name: 'www.example.com' },
    { common_name: 'www.example.com', exclude_cn_from_sans: true },
    { alt_names: 'x.bad.example.org' },
    { alt_names: '*.example.org' },
    { alt_names: 'a@example.com' },
    { ip_sans: '11.0.0.1' },
    { uri_sans: 'spiffe://example.com/a' },
  ]) {
    await refuses('issue/web', { common_name, ...names }, outside);
  }
  const csr = await csrOf('CN=www.example.com');
  for (const path of ['sign/web', 'sign-verbatim', 'root/sign-intermediate', 'issuer/top/sign/web']) {
    await refuses(path, { csr, ttl: '1h' }, outside);
  }
  const foreign = await certify('CN=Foreign', { authority: {}, dns: ['example.com'] });
  await refuses('root/sign-self-issued', { certificate: foreign.pem }, outside);
  assert.deepEqual(await list('certs'), stored);
  await patch('issuer/sub', { disable_path_length_checks: true, disable_critical_extension_checks: true });
  await refuses('issue/web', { common_name: 'www.example.com' }, outside);
  await patch('issuer/sub', { disable_name_constraint_checks: true });
  await issue({ common_name: 'www.example.com' });
});

test('a path length stays below that of the issuer', async () => {
  const { refuses, write } = await hierarchy({ max_path_length: 3 });
  const asked = { csr: await csrOf('CN=Low CA', new x509.BasicConstraintsExtension(true, 0)), ttl: '1h' };
  for (const max_path_length of [5, 2, -1]) {
    await refuses('root/sign-intermediate', { ...asked, max_path_length }, /pathLenConstraint of 2/);
  }
  assert.deepEqual(basicConstraints(await write('root/sign-intermediate', asked)), [true, 1, true]);
  const copied = await write('root/sign-intermediate', { ...asked, use_csr_values: true });
  assert.deepEqual(basicConstraints(copied), [true, 0, true]);
});

test('the path length of a CA above an imported issuer counts too', async () => {
  const { refuses, write, issue, patch } = await pkiWorld();
  const top = await certify('CN=Top', { authority: { pathLength: 1 } });
  const sub = await certify('CN=Sub', { issuer: top, authority: {} });
  const low = await certify('CN=Low', { issuer: sub, authority: {} });
  const pem_bundle = sub.keyPem + low.keyPem + pkcs7Bundle(top, low, sub).pem;
  const [lowId, subId] = (await write('issuers/import/bundle', { pem_bundle })).imported_issuers;
  await issue({}, `issuer/${subId}/issue/web`);
  await refuses(`issuer/${subId}/sign-intermediate`, { csr: await csrOf('CN=X') }, /max path length of zero/);
  await refuses(`issuer/${subId}/sign-self-issued`, { certificate: top.pem }, /max path length of zero/);
  await refuses(`issuer/${lowId}/issue/web`, { common_name: 'a.example.com' }, /too many intermediates/);
  await patch(`issuer/${lowId}`, { disable_path_length_checks: true });
  await issue({}, `issuer/${lowId}/issue/web`);
});

test('a root signs itself again, and its successor of the same name', async () => {
  const { write, root, issue } = await pkiWorld();
  await write('root/sign-self-issued', { certificate: root.certificate });
  const next = await write('root/rotate/internal', {
    ...EC,
    common_name: 'Root CA',
    permitted_dns_domains: 'example.com',
    ttl: '800h',
  });
  const link = await write('root/sign-self-issued', { certificate: next.certificate });
  const [id] = (await write('issuers/import/cert', { pem_bundle: link.certificate })).imported_issuers;
  await issue({}, `issuer/${id}/issue/web`);
});

test('an extended key usage that the issuer lacks gets a warning', async () => {
  const { write, ask } = await pkiWorld();
  const servers = await certify('CN=Servers', { authority: {}, usages: [SERVER] });
  const [id] = (await write('config/ca', { pem_bundle: servers.keyPem + servers.pem })).imported_issuers;
  const { body } = await ask('update', `issuer/${id}/issue/web`, { body: { common_name: 'a.example.com' } });
  assert.match(body.warnings[0], /its issuer lacks: 1.3.6.1.5.5.7.3.2$/);
});

test('sign-verbatim keeps CA:FALSE, and signs an unknown critical extension only when told to', async () => {
  const { write, refuses, patch } = await pkiWorld();
  for (const critical of [true, false]) {
    const csr = await csrOf('CN=a', new x509.BasicConstraintsExtension(false, undefined, critical));
    assert.deepEqual(basicConstraints(await write('sign-verbatim', { csr })), [false, undefined, critical]);
  }
  const csr = await csrOf('CN=a', new x509.Extension('1.2.3.4', true, Uint8Array.of(5, 0)));
  await refuses('sign-verbatim', { csr }, /unhandled critical extension/);
  await patch('issuer/root', { disable_critical_extension_checks: true });
  await write('sign-verbatim', { csr });
});

test('a certificate that would lack something, or be of no use, is refused', async () => {
  const { write, refuses, issue, patch } = await pkiWorld();
  await write('roles/web', ANY_NAME);
  const common_name = 'a.example.com';
  const root = 'root/generate/internal';
  const csr = await csrOf('CN=a');
  const withName = await csrOf(
    'CN=a',
    new x509.SubjectAlternativeNameExtension([{ type: 'dn', value: 'CN=b' }]),
  );
  const mute = await csrOf('CN=a', new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature));
  for (const [path, body, why] of [
    ['issue/web', { alt_names: 'my_db.example.com' }, /my_db.example.com is not a valid DNS name/],
    [root, { ...EC, alt_names: 'a b' }, /not a valid DNS name/],
    ['intermediate/generate/internal', { ...EC, alt_names: 'a_b' }, /not a valid DNS name/],
    ['issue/web', { uri_sans: 'https://a.example:port/' }, /not a valid URI/],
    ['issue/web', { uri_sans: 'spiffe://a/%zz' }, /not a valid URI/],
    ['issue/web', { not_after: '2020-01-01T00:00:00Z' }, /notAfter before notBefore/],
    ['sign/web', { csr: withName }, /subject alternative name that is not a/],
    ['sign/web', { csr: csr + withName }, /more than one CERTIFICATE REQUEST/],
    ['sign-verbatim', { csr, ext_key_usage: 'ServerAuht' }, /unknown key usages: ServerAuht/],
    [root, { ...EC, key_usage: 'Signing' }, /unknown key usages/],
    [root, { ...EC, permitted_dns_domains: '*.example.com' }, /invalid value in permitted_dns_domains/],
    [root, { ...EC, excluded_uri_domains: 'https://example.com' }, /invalid value in excluded_uri_domains/],
    ['root/sign-intermediate', { csr: mute, use_csr_values: true }, /lacks CertSign/],
    ['revoke', { certificate: (await issue()).certificate + (await issue()).certificate }, /not one chain/],
    [
      'config/ca',
      {
        pem_bundle: chainPem(await certify('CN=a', { authority: {} }))
          .repeat(2)
          .slice(9),
      },
      /damaged/,
    ],
  ] as const) {
    await refuses(path, { common_name, ...body }, why);
  }
  await patch('roles/web', { allowed_ip_sans_cidr: '10.0.0.0/8' });
  const address = new x509.SubjectAlternativeNameExtension([{ type: 'ip', value: '11.0.0.1' }]);
  await refuses('sign/web', { csr: await csrOf('CN=a', address) }, /"11.0.0.1" is not allowed/);
});

test('an issuer neither revokes itself, nor cross-signs what is no root, nor signs CRLs without that usage', async () => {
  const { write, refuses, issue, root } = await pkiWorld();
  await refuses('revoke', { serial_number: root.serial_number }, /to its own CRL/);
  await refuses('root/sign-self-issued', { certificate: (await issue()).certificate }, /not a CA/);
  const sub = await certify('CN=Sub', { authority: {}, issuer: await certify('CN=Top', { authority: {} }) });
  await refuses('root/sign-self-issued', { certificate: sub.pem }, /not self-issued/);
  const { pem } = await certify('CN=Other', { authority: { mayNotSign: true } });
  const [id] = (await write('issuers/import/cert', { pem_bundle: pem })).imported_issuers;
  await refuses(`issuer/${id}`, { usage: 'crl-signing' }, /lacks the CRLSign/);
});

test('a short RSA key is neither generated nor certified', async () => {
  const { refuses } = await pkiWorld();
  await refuses('keys/generate/internal', { key_type: 'rsa', key_bits: 1024 }, /unsafe/);
  const signingAlgorithm = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' };
  const short = { ...signingAlgorithm, modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1) };
  const keys = await webcrypto.subtle.generateKey(short, true, ['sign', 'verify']);
  const csr = await x509.Pkcs10CertificateRequestGenerator.create(
    { name: 'CN=a', keys, signingAlgorithm },
    webcrypto,
  );
  await refuses('sign-verbatim', { csr: csr.toString('pem') }, /unsafe/);
});

// The library's container asks for this polyfill.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import * as x509 from '@peculiar/x509';
import { type Data, listed, transitWorld } from '../../../testing/backends/transit.ts';

const TYPES = ['ecdsa-p256', 'ecdsa-p384', 'ecdsa-p521', 'ed25519', 'rsa-2048'];

/** A certificate for the key of `request`, by a CA that signs nothing else. */
async function certified(request: string): Promise<{ leaf: string; issuer: string }> {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const dates = { notBefore: new Date(0), notAfter: new Date(4e12), signingAlgorithm: algorithm };
  const extensions = [new x509.BasicConstraintsExtension(true)];
  const authority = await x509.X509CertificateGenerator.createSelfSigned({
    name: 'CN=ca',
    keys,
    extensions,
    ...dates,
  });
  const csr = new x509.Pkcs10CertificateRequest(request);
  const leaf = await x509.X509CertificateGenerator.create({
    subject: csr.subject,
    issuer: authority.subject,
    publicKey: csr.publicKey,
    signingKey: keys.privateKey,
    ...dates,
  });
  return { leaf: leaf.toString('pem'), issuer: authority.toString('pem') };
}

test('a key of every kind signs its own certificate request', async () => {
  const { write } = await transitWorld();
  for (const type of TYPES) {
    await write(`keys/${type}`, { type });
    const { csr } = await write(`keys/${type}/csr`);
    assert.equal(await new x509.Pkcs10CertificateRequest(String(csr)).verify(), true, type);
  }
});

test('subject and names of a template come into the request', async () => {
  const { write } = await transitWorld();
  await write('keys/k', { type: 'ecdsa-p256' });
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const template = await x509.Pkcs10CertificateRequestGenerator.create({
    name: 'CN=app, O=Example',
    keys: await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']),
    signingAlgorithm: algorithm,
    extensions: [new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: 'app.example.com' }])],
  });
  const { csr } = await write('keys/k/csr', { csr: template.toString('pem') });
  const request = new x509.Pkcs10CertificateRequest(String(csr));
  assert.equal(await request.verify(), true);
  assert.equal(request.subject, 'CN=app, O=Example');
  assert.match(request.getExtension('2.5.29.17')?.toString('text') ?? '', /app\.example\.com/);
  assert.notDeepEqual(request.publicKey.rawData, template.publicKey.rawData);
});

test('a key keeps the certificates that are for it', async () => {
  const { read, write, refusal } = await transitWorld();
  await write('keys/k', { type: 'ecdsa-p256' });
  await write('keys/other', { type: 'ecdsa-p256' });
  const { csr } = await write('keys/k/csr');
  const { leaf, issuer } = await certified(String(csr));
  await write('keys/k/set-certificate', { certificate_chain: `${leaf}\n${issuer}` });
  const versions = (await read('keys/k'))['keys'] as Record<string, Data>;
  const chain = String(versions['1']?.['certificate_chain']);
  assert.equal(new X509Certificate(chain).raw.equals(new X509Certificate(leaf).raw), true);
  assert.deepEqual((await read('export/certificate-chain/k'))['keys'], { 1: chain });
  const mismatch =
    'failed to persist certificate chain: leaf certificate public key does not match the selected key version';
  const cases: [string, string, number, string][] = [
    ['other', leaf, 500, listed(mismatch)],
    ['k', 'x', 400, 'could not decode a PEM block in the certificate chain'],
    ['k', '', 400, 'provided certificate chain did not contain any valid PEM encoded certificate'],
    [
      'k',
      issuer,
      400,
      'failed to persist certificate chain: certificate in the first element is not a valid leaf certificate',
    ],
  ];
  for (const [name, certificate_chain, status, error] of cases) {
    assert.deepEqual(await refusal(`keys/${name}/set-certificate`, { certificate_chain }), [status, error]);
  }
});

import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { engineSource, sha256Hex } from '../../../../testing/convert/engine.ts';

/** Returns a source with a legacy CA bundle, and a certificate of that CA. */
async function legacySource(t: TestContext) {
  const engine = engineSource(t, 'pki');
  const { site } = await engine.convert();
  const root = await site.write('pki/root/generate/exported', { common_name: 'Root', key_type: 'ec' });
  await site.write('pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  const leaf = await site.write('pki/issue/any', { common_name: 'leaf' });
  const [certificate, serial] = [root.text('data.certificate'), leaf.text('data.serial_number')];
  const der = new X509Certificate(leaf.text('data.certificate')).raw;
  engine.put('config/ca_bundle', {
    certificate,
    private_key: root.text('data.private_key'),
    private_key_type: 'ec',
  });
  engine.put(`certs/${serial}`, der);
  return { ...engine, certificate, serial, der };
}

test('the CA of a bundle lists a revocation in the oldest format', async (t) => {
  const { put, convert, serial, der } = await legacySource(t);
  put(`revoked/${serial}`, { certificate_bytes: der.toString('base64'), revocation_time: 1_500_000_000 });
  const { site } = await convert();
  assert.equal((await site.read(`pki/cert/${serial}`)).at('data.revocation_time'), 1_500_000_000);
  const crl = Buffer.from(
    (await site.read('pki/issuer/default/crl')).text('data.crl').replace(/-----.*/g, ''),
    'base64',
  );
  assert.ok(crl.includes(serial.replaceAll(':', ''), 0, 'hex'));
});

test('a migrated bundle brings no deleted key back, and an issuer from before OCSP may sign it', async (t) => {
  const { put, convert, certificate } = await legacySource(t);
  put('config/legacyMigrationBundleLog', { hash: sha256Hex(certificate), migrationVersion: 2 });
  put('config/issuer/one', { name: 'old', certificate, usage: 4 });
  assert.partialDeepStrictEqual((await (await convert()).site.read('pki/issuer/old')).at('data'), {
    key_id: '',
    usage: 'crl-signing,ocsp-signing,read-only',
  });
});

test('an old role means what Vault reads, not what a write defaults to', async (t) => {
  const { put, convert } = engineSource(t, 'pki');
  put('role/old', {
    key_type: 'rsa',
    lease: '1h',
    lease_max: '9h',
    max_ttl: '7200',
    allowed_domains: 'a,b',
    allowed_base_domain: 'c',
    allow_base_domain: true,
    ou: 'x,y',
  });
  const role = await (await convert()).site.read('pki/roles/old');
  assert.partialDeepStrictEqual(role.at('data'), {
    ttl: 3600,
    max_ttl: 7200,
    key_bits: 2048,
    allowed_domains: ['a', 'b', 'c'],
    allow_bare_domains: true,
    ou: ['x', 'y'],
    generate_lease: true,
    allow_wildcard_certificates: true,
    allow_localhost: false,
    allow_ip_sans: false,
    use_csr_sans: false,
    server_flag: false,
    cn_validations: ['email', 'hostname'],
  });
  assert.deepEqual(role.at('data.key_usage'), []);
});

test('a role keeps the signature_bits of 0 that Vault stores under an ECDSA issuer', async (t) => {
  const { put, convert } = engineSource(t, 'pki');
  put('role/web', { key_type: 'rsa', signature_bits: 0 });
  assert.equal((await (await convert()).site.read('pki/roles/web')).at('data.signature_bits'), 0);
});

test('what could restrict and is unknown stops the restore', async (t) => {
  const { put, convert } = engineSource(t, 'pki');
  put('role/newer', { key_type: 'ec', denied_domains: ['a'] });
  put('cel/role/program', {});
  put('config/acme', { default_directory_policy: 'external-policy', eab_policy_name: 'not-required' });
  put('config/key/hsm', { private_key_type: 'ManagedPrivateKey' });
  assert.deepEqual((await convert()).blockers.map((line) => line.split(':')[0]).sort(), [
    'pki/cel/roles/program',
    'pki/config/acme',
    'pki/key/hsm',
    'pki/roles/newer',
  ]);
});

test('a revoked ACME account stays revoked, and keeps only its completed orders', async (t) => {
  const { put, at, convert } = engineSource(t, 'pki');
  const jwk = btoa(JSON.stringify(generateKeyPairSync('ed25519').publicKey.export({ format: 'jwk' })));
  const order = {
    expires: at(5),
    identifiers: [{ type: 'dns', value: 'a.example', original_value: '*.a.example' }],
  };
  put('acme/accounts/ann', { status: 'revoked', jwk, 'acme-directory': 'acme/' });
  put('acme/accounts/ann/orders/done', {
    ...order,
    status: 'valid',
    'cert-serial-number': '0a-0b',
    'cert-expiry': at(9),
  });
  put('acme/accounts/ann/orders/open', { ...order, status: 'pending' });
  const { site, notes } = await convert();
  const account = await site.read('pki/acme/mgmt/account/keyid/ann');
  assert.equal(account.at('data.status'), 'revoked');
  assert.deepEqual(account.rows('data.orders', 'order_id', 'status', 'cert_serial_number'), [
    'done valid 0a:0b',
  ]);
  assert.match(notes.join(), /unfinished orders/);
});

import { X509Certificate } from 'node:crypto';
import { stepMeter } from '../../../base/step-meter.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { test } from 'node:test';
import { Extension, Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import { sequence, writeObjectId } from '../../../base/x509/write-values.ts';
import { entityForAlias } from '../../../model/identity/testing/login.ts';
import type { Caller } from '../../../model/logical/context.ts';
import { HOUR_MS, parsed, pkiWorld, WEB } from '../../../testing/backends/pki.ts';
import { allowsName, roleOfCaller } from './allowed-names.ts';
import { defaultRole, type Role } from './role.ts';

test('each type of key comes in both forms, and fits a certificate that the issuer signed', async () => {
  const { write, issue, root } = await pkiWorld();
  for (const [key_type, key_bits, older] of [
    ['ec', 224, 'sec1'],
    ['ec', 256, 'sec1'],
    ['ec', 521, 'sec1'],
    ['ed25519', 0, 'pkcs8'],
    ['rsa', 0, 'pkcs1'],
  ] as const) {
    await write('roles/web', { ...WEB, key_type, key_bits });
    for (const [private_key_format, type] of [
      ['der', older],
      ['pkcs8', 'pkcs8'],
    ] as const) {
      const made = await issue({ private_key_format });
      const key = createPrivateKey(made.private_key);
      assert.equal(key.export({ type, format: 'pem' }), `${made.private_key}\n`);
      assert.ok(parsed(made).checkPrivateKey(key) && parsed(made).verify(parsed(root).publicKey));
    }
  }
});

test('a certificate has the names of its request and the subject of its role', async () => {
  const { patch, issue, root } = await pkiWorld();
  await patch('roles/web', {
    organization: 'Müller',
    country: 'DE',
    allowed_uri_sans: 'spiffe://a/*',
    allowed_user_ids: '*',
    allowed_other_sans: '*',
    client_flag: false,
    ext_key_usage_oids: '1.2.3',
  });
  const made = await issue({
    alt_names: ' bücher.example.com, me@a.example.com,',
    ip_sans: '::1,10.0.0.1',
    uri_sans: 'spiffe://a/b',
    user_ids: 'ann',
    other_sans: '1.3.6.1.4.1.311.20.2.3;utf8:ann@corp',
    format: 'pem_bundle',
  });
  assert.equal(parsed(made).subject, 'C=DE\nO=Müller\nCN=a.example.com\nUID=ann');
  assert.equal(
    parsed(made).subjectAltName,
    'othername:UPN:ann@corp, DNS:a.example.com, DNS:xn--bcher-kva.example.com, email:me@a.example.com, IP Address:0:0:0:0:0:0:0:1, IP Address:10.0.0.1, URI:spiffe://a/b',
  );
  assert.deepEqual(parsed(made).keyUsage, ['1.3.6.1.5.5.7.3.1', '1.2.3']);
  assert.equal(made.certificate, `${made.private_key}\n${parsed(made)}${root.certificate}`);
});

test('each switch of a role allows its own names and no others', () => {
  const names = [
    'k.com',
    'A.K.com',
    '*.k.com',
    'me@k.com',
    'ak.com',
    'a.*.k.com',
    'a b.k.com',
    'a.\u212a.com',
    'ftp1.org',
    'localhost',
    'a@b@k.com',
  ];
  const allowed = (more: Partial<Role>) =>
    names.filter((name) =>
      allowsName(
        { ...defaultRole(), allow_localhost: false, allowed_domains: ['k.com', 'ftp*.org'], ...more },
        name,
        stepMeter(),
      ),
    );
  assert.deepEqual(allowed({ allow_localhost: true }), ['localhost']);
  assert.deepEqual(allowed({ allow_bare_domains: true }), ['k.com', 'me@k.com']);
  assert.deepEqual(allowed({ allow_subdomains: true }), ['A.K.com', '*.k.com']);
  assert.deepEqual(
    allowed({ allow_subdomains: true, allow_wildcard_certificates: false, enforce_hostnames: false }),
    ['A.K.com', 'a b.k.com'],
  );
  assert.deepEqual(allowed({ allow_glob_domains: true }), ['ftp1.org']);
});

test('a template takes the identity of the caller, but no glob, no separator and no missing value', async () => {
  const { node } = await pkiWorld();
  const alias = 'identity.entity.aliases.auth_test_1';
  const role = {
    ...defaultRole(),
    allowed_domains: [`{{${alias}.name}}.org`, `{{${alias}.metadata.none}}.com`],
    allowed_uri_sans: [`spiffe://{{${alias}.name}}.org/*`],
    allowed_domains_template: true,
    allowed_uri_sans_template: true,
  };
  const allowedFor = (name: string) =>
    node.core.store.transact(async (tx) => {
      const token = await entityForAlias(tx, node.env, 'auth_test_1', name, {}, []);
      const filled = await roleOfCaller(role, {
        tx,
        request: testRequest({ operation: 'update', path: 'pki/issue/r' }),
        caller: { token } as unknown as Caller,
      });
      return [...filled.allowed_domains, ...filled.allowed_uri_sans];
    });
  assert.deepEqual(await allowedFor('blue'), ['blue.org', 'spiffe://blue.org/*']);
  assert.deepEqual(await allowedFor('a,b'), ['a,b.org', 'spiffe://a,b.org/*']);
  for (const name of ['*', 'a@evil.com/']) assert.deepEqual(await allowedFor(name), []);
});

test('a refused request names its cause and stores nothing', async () => {
  const { refuses, list } = await pkiWorld();
  for (const [body, why] of [
    [{ common_name: 'a\0@a.example.com' }, /common name/],
    [{ alt_names: 'b.org' }, /b.org not allowed/],
    [{ ip_sans: '1.2.3' }, /valid IP/],
    [{ uri_sans: 'a:b' }, /URI/],
    [{ other_sans: '1.2;UTF8:a' }, /OID 1.2 not/],
    [{ user_ids: 'a' }, /user_id a/],
    [{ serial_number: '1' }, /serial_number 1/],
    [{ ttl: -1 }, /negative/],
    [{ ttl: '9000h' }, /beyond the expiration/],
    [{ not_after: '2024-02-30T00:00:00Z' }, /not a time/],
    [{ alt_names: 'a,'.repeat(1001) }, /limit is 1000/],
    [{ cert_metadata: '?' }, /base64/],
  ] as const)
    await refuses('issue/web', { common_name: 'a.example.com', ...body }, why);
  assert.equal((await list('certs')).length, 1);
});

test('role and issuer limit the lifetime, and a body cannot choose the issuer', async () => {
  const { patch, write, issue, clock, root } = await pkiWorld();
  await write('issuers/generate/root/internal', {
    key_type: 'ed25519',
    common_name: 'Other CA',
    issuer_name: 'other',
  });
  assert.equal((await issue({ issuer_ref: 'other' })).issuing_ca, root.certificate);
  assert.equal(parsed(await issue({}, 'issuer/other/issue/web')).issuer, 'CN=Other CA');
  await patch('issuer/root', { leaf_not_after_behavior: 'truncate' });
  assert.equal((await issue({ ttl: '9000h' })).expiration, root.expiration);
  await patch('issuer/root', { leaf_not_after_behavior: 'permit' });
  assert.equal(
    parsed(await issue({ not_after: '9999-12-31T23:59:59Z' })).validTo,
    'Dec 31 23:59:59 9999 GMT',
  );
  await patch('roles/web', { max_ttl: '48h', not_before_duration: '1h' });
  const { validFromDate, validToDate } = parsed(await issue({ ttl: '72h' }));
  assert.deepEqual([+validFromDate, +validToDate], [clock.now() - HOUR_MS, clock.now() + 48 * HOUR_MS]);
});

test('a role checks a CSR, sign-verbatim copies it, and neither issues a CA', async () => {
  const world = await pkiWorld();
  const { write, refuses } = world;
  const csr = await world.csr({ organization: 'Mine', add_basic_constraints: true });
  const signed = parsed(await write('sign/web', { csr: `\ufeff${csr.replaceAll('\n', '\r\n  ')}` }));
  assert.deepEqual([signed.subject, signed.ca], ['CN=a.example.com', false]);
  for (const path of [
    'sign-verbatim',
    'sign-verbatim/web',
    'issuer/root/sign-verbatim',
    'issuer/root/sign-verbatim/web',
  ]) {
    await refuses(path, { csr }, /setting isCA=true/);
    const copy = parsed(
      await write(path, { csr: await world.csr({ organization: 'Mine' }), key_usage: 'CertSign' }),
    );
    assert.deepEqual(
      [copy.subject, copy.subjectAltName, copy.ca],
      ['O=Mine\nCN=a.example.com', 'DNS:a.example.com', false],
    );
  }
  await refuses(
    'issuer/root/sign/web',
    { csr: await world.csr({ alt_names: 'b.org' }) },
    /b.org not allowed/,
  );
  await refuses('sign/web', { csr: await world.csr({ key_bits: 224 }) }, /minimum of a 256-bit/);
  await refuses('sign/web', { csr: await world.csr({ key_type: 'ed25519' }) }, /keys of type ec/);
});

test('a CSR with any byte changed is refused', async () => {
  const { csr, ask } = await pkiWorld();
  const der = Buffer.from(await csr({ format: 'der' }), 'base64');
  const accepted: number[] = [];
  for (const [at, byte] of der.entries()) {
    const { status } = await ask('update', 'sign-verbatim', {
      body: { csr: Buffer.from(der.with(at, byte ^ 0x81)).toString('base64') },
    });
    if (status !== 400) accepted.push(at);
  }
  assert.deepEqual(accepted, []);
});

test('stored certificates are listed in pages, and found by every spelling of their number', async () => {
  const { issue, list, read } = await pkiWorld();
  const { serial_number: serial, certificate } = await issue({ cert_metadata: 'aGk=' });
  for (const spelled of [
    serial.toUpperCase(),
    serial.replaceAll(':', '-'),
    `00${serial.replaceAll(':', '')}`,
  ])
    assert.equal(await read(`cert/${spelled}/raw/pem`), certificate);
  const all = await list('certs');
  assert.deepEqual(
    [await list('certs', { limit: '1' }), await list('certs/detailed', { after: all[0] })],
    [[all[0]], [all[1]]],
  );
  assert.deepEqual(await list('cert-metadata'), [serial]);
  assert.equal((await read(`cert-metadata/${serial}`)).cert_metadata, 'aGk=');
});

test('sign-verbatim refuses a damaged extension, with which the certificate could not be revoked', async () => {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const csr = await Pkcs10CertificateRequestGenerator.create({
    name: 'CN=a',
    keys: await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']),
    signingAlgorithm: algorithm,
    extensions: [new Extension('2.5.29.15', true, Uint8Array.of(5, 0))],
  });
  await (await pkiWorld()).refuses('sign-verbatim', { csr: csr.toString() }, /could not be parsed/);
});

test('a certificate has each policy once, and object ids with arcs of any length', async () => {
  const { patch, issue } = await pkiWorld();
  const ids = [49n, 50n, 56n, 57n, 128n].map((bits) => `2.25.${2n ** bits - 1n}`);
  await patch('roles/web', { ext_key_usage_oids: ids, policy_identifiers: [...ids, ...ids] });
  const made = parsed(await issue());
  assert.deepEqual(made.keyUsage.slice(2), ids);
  const policies = sequence(...ids.map((id) => sequence(writeObjectId(id))));
  assert.ok(made.raw.includes(Buffer.from(policies)));
});

test('a role limits IP addresses to its ranges, in a request and in a CSR', async () => {
  const { patch, issue, refuses, csr } = await pkiWorld();
  await refuses('roles/web', { allowed_ip_sans_cidr: '10.0.0.0/33' }, /invalid CIDR/);
  await patch('roles/web', { allowed_ip_sans_cidr: '10.0.0.0/8,2001:db8::/32' });
  assert.match(
    parsed(await issue({ ip_sans: '10.1.2.3,2001:db8::1' })).subjectAltName ?? '',
    /10.1.2.3.*DB8/,
  );
  for (const ip_sans of ['10.0.0.1,11.0.0.1', '2001:db9::1']) {
    await refuses('issue/web', { common_name: 'a.example.com', ip_sans }, /not allowed in this role/);
    await refuses('sign/web', { csr: await csr({ ip_sans }) }, /not allowed in this role/);
  }
});

test('not_after_bound limits the end that a request chooses', async () => {
  const { patch, issue, refuses, csr, clock } = await pkiWorld();
  const after = (hours: number) => new Date(clock.now() + hours * HOUR_MS).toISOString();
  const refusesEnd = (body: object) =>
    refuses('issue/web', { common_name: 'a.example.com', ...body }, /not_after_bound is set/);
  for (const not_after_bound of ['never', '2030'])
    await refuses('roles/web', { not_after_bound }, /not_after_bound/);
  await patch('roles/web', { not_after_bound: 'forbid' });
  await issue({ ttl: '48h' });
  await refusesEnd({ not_after: after(1) });
  await refuses('sign-verbatim/web', { csr: await csr(), not_after: after(1) }, /forbid/);
  await patch('roles/web', { not_after_bound: 'ttl-limited' });
  await issue({ not_after: after(24) });
  await refusesEnd({ not_after: after(25) });
  await patch('roles/web', { not_after_bound: after(30) });
  await issue({ not_after: after(30) });
  await refusesEnd({ not_after: after(31) });
  await refusesEnd({ ttl: '31h' });
});

test('a role with the serial_number_source json ignores that attribute of a CSR', async () => {
  const world = await pkiWorld();
  const csr = await world.csr({ serial_number: '7' });
  await world.refuses('sign/web', { csr }, /serial_number 7/);
  await world.refuses('roles/web', { serial_number_source: 'csr' }, /serial_number_source/);
  await world.patch('roles/web', { serial_number_source: 'json' });
  assert.equal(parsed(await world.write('sign/web', { csr })).subject, 'CN=a.example.com');
});

test('a partial wildcard is an alternative name', async () => {
  const { write } = await pkiWorld();
  await write('roles/any', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  const { certificate } = await write('issue/any', {
    common_name: 'web*.example.com',
    alt_names: '*db.example.com',
  });
  assert.equal(
    new X509Certificate(String(certificate)).subjectAltName,
    'DNS:*db.example.com, DNS:web*.example.com',
  );
});

test('a role warns of a country that is not an ISO code', async () => {
  const { ask } = await pkiWorld();
  const answer = await ask('update', 'roles/abroad', { body: { country: 'DE,Germany' } });
  assert.deepEqual(JSON.stringify(answer).match(/have: \w+/g), ['have: Germany']);
});

test("a certificate from a drill's copy expires within five minutes, because the primary cannot revoke it", async () => {
  const { node, clock, issue, write, csr, root, refuses } = await pkiWorld();
  const ca = { common_name: 'Other CA', ttl: '24h' };
  const signAll = async () => [
    await issue(),
    await write('sign-verbatim', {
      csr: await csr(),
      not_after: new Date(clock.now() + HOUR_MS).toISOString(),
    }),
    await write('root/sign-intermediate', { ...ca, csr: await csr() }),
    await write('root/sign-self-issued', { certificate: root.certificate }),
  ];
  const minutesOf = (made: { certificate: string }) =>
    Math.ceil((parsed(made).validToDate.getTime() - clock.now()) / 60_000);
  assert.deepEqual((await signAll()).map(minutesOf), [1440, 60, 1440, 525_600]);
  Object.assign(node.env, { copiedAt: clock.now() });
  assert.deepEqual((await signAll()).map(minutesOf), [5, 5, 5, 5]);
  assert.equal(minutesOf(await issue({ ttl: '1m' })), 1);
  const late = new Date(clock.now() + 9000 * HOUR_MS).toISOString();
  await refuses('issue/web', { common_name: 'a.example.com', not_after: late }, /beyond the expiration/);
});

test('a role refuses alternative names beside those that it lists', async () => {
  const { patch, refuses } = await pkiWorld();
  const lists = { allowed_uri_sans: 'spiffe://a/*', allowed_other_sans: '1.2.3;utf8:ann' };
  await patch('roles/web', { ...lists, allow_ip_sans: false });
  for (const [names, why] of [
    [{ uri_sans: 'spiffe://b/a' }, /not valid for this role/],
    [{ other_sans: '1.2.3;utf8:bob' }, /bob not allowed for OID/],
    [{ ip_sans: '10.0.0.1' }, /^IP Subject Alternative Names are not allowed/],
  ] as const)
    await refuses('issue/web', { common_name: 'a.example.com', ...names }, why);
});

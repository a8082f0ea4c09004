import assert from 'node:assert/strict';
import { test } from 'node:test';
import { certify } from '../../../base/x509/testing/authority.ts';
import { certNode } from '../../../testing/backends/cert.ts';

const root = await certify('CN=Root', { authority: {} });
const web = await certify('CN=web.example,OU=ops,O=Ops', {
  issuer: root,
  dns: ['a.web.example'],
  emails: ['a@web.example'],
  uris: ['spiffe://example/ns/web'],
});

test('a login reads no more with other roles of its CA that allow other names', async () => {
  const { write, login, readsOfLogin } = await certNode();
  const certificate = root.pem;
  await write('certs/a', { certificate, allowed_common_names: 'nobody' });
  await write('certs/z', { certificate, allowed_common_names: 'web.example' });
  const reads = await readsOfLogin(web);
  for (let n = 0; n < 5; n++) {
    await write(`certs/cn-${n}`, { certificate, allowed_common_names: `web${n}.example` });
    await write(`certs/prefix-${n}`, { certificate, allowed_names: `db${n}-*.example` });
    await write(`certs/suffix-${n}`, { certificate, allowed_dns_sans: `*.db${n}.example` });
    await write(`certs/uri-${n}`, {
      certificate,
      allowed_common_names: '*.example',
      allowed_uri_sans: `spiffe://example/*/db${n}`,
    });
  }
  assert.equal(await readsOfLogin(web), reads);
  assert.equal(await login(web), 'z');
});

test('a role is found by each kind of name and pattern, and a refusal still tells that the CA is known', async () => {
  const { write, remove, login } = await certNode();
  await write('certs/a', { certificate: root.pem, allowed_common_names: 'nobody' });
  for (const allowed of [
    {},
    { allowed_common_names: '*' },
    { allowed_common_names: '*b.ex*' },
    { allowed_common_names: 'other,web.example*' },
    { allowed_names: 'other*,*.web.example' },
    { allowed_dns_sans: 'a.*.example' },
    { allowed_email_sans: '*a@web.example' },
    { allowed_uri_sans: 'spiffe://example/*' },
    { allowed_organizations: 'Ops' },
    { allowed_organizational_units: 'ops' },
  ]) {
    await write('certs/z', { certificate: root.pem, ...allowed });
    assert.equal(await login(web), 'z', JSON.stringify(allowed));
    await remove('certs/z');
    assert.match(await login(web), /^no chain matching all constraints/);
  }
});

test('a certificate with more names than are looked up finds its role', async () => {
  const { write, login } = await certNode();
  const dns = Array.from({ length: 200 }, (_, n) => `h${n}.example`);
  await write('certs/a', { certificate: root.pem, allowed_common_names: 'nobody' });
  await write('certs/z', { certificate: root.pem, allowed_dns_sans: 'h199.example' });
  assert.equal(await login(await certify('CN=many', { issuer: root, dns })), 'z');
});
